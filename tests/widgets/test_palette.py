"""The colours of terms and servers: neighbouring ones must differ clearly, and text on them must be
readable.
"""

import re
from itertools import combinations, pairwise, product
from math import atan2, degrees
from pathlib import Path

import pytest

import widgets
from raftcore.formats.scenario import SMALL_CLUSTER
from widgets.palette import (
    DARK,
    LIGHT,
    LINE_COLOURS,
    ON_DEEP,
    TERMS,
    term_colour,
    term_deep,
    term_line_colour,
)

MIN_DISTANCE = 40.0  # in CIELAB
MIN_CONTRAST = 4.5  # WCAG 2, level AA
ALL_TERMS = range(len(TERMS) + 1)

in_both_themes = pytest.mark.parametrize("theme", [LIGHT, DARK], ids=["light", "dark"])


def light(colour: str) -> list[float]:
    """Linear red, green and blue."""
    parts = [int(colour[place : place + 2], 16) / 255 for place in (1, 3, 5)]
    return [part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]


def lab(colour: str) -> tuple[float, float, float]:
    """CIELAB coordinates, whose distance is the difference that an eye sees."""
    red, green, blue = light(colour)
    x = (0.4124 * red + 0.3576 * green + 0.1805 * blue) / 0.9505
    y = 0.2126 * red + 0.7152 * green + 0.0722 * blue
    z = (0.0193 * red + 0.1192 * green + 0.9505 * blue) / 1.089
    fx, fy, fz = (
        part ** (1 / 3) if part > 0.008856 else 7.787 * part + 16 / 116 for part in (x, y, z)
    )
    return 116 * fy - 16, 500 * (fx - fy), 200 * (fy - fz)


def distance(one: str, other: str) -> float:
    return sum((a - b) ** 2 for a, b in zip(lab(one), lab(other), strict=True)) ** 0.5


def contrast(one: str, other: str) -> float:
    brighter, darker = sorted(
        (
            0.2126 * red + 0.7152 * green + 0.0722 * blue
            for red, green, blue in map(light, (one, other))
        ),
        reverse=True,
    )
    return (brighter + 0.05) / (darker + 0.05)


def test_neighbouring_terms_have_clearly_different_colours():
    cycle = [*TERMS, TERMS[0]]
    assert [pair for pair in pairwise(cycle) if distance(*pair) < MIN_DISTANCE] == []


@in_both_themes
def test_each_colour_of_text_is_readable_on_each_grey_area(theme):
    texts = [theme.ink, theme.soft, theme.alarm, theme.good, theme.colour("--rl-link")]
    pairs = product(texts, [theme.panel, theme.desk, theme.shade, theme.colour("--rl-page")])
    assert [pair for pair in pairs if contrast(*pair) < MIN_CONTRAST] == []


@in_both_themes
@pytest.mark.parametrize("term", ALL_TERMS)
def test_text_is_readable_on_the_colours_of_a_term(theme, term):
    pairs = [
        *product([theme.ink, theme.term_ink(term)], [theme.term_tint(term), theme.panel]),
        (ON_DEEP, term_deep(term)),
    ]
    assert [pair for pair in pairs if contrast(*pair) < MIN_CONTRAST] == []


@in_both_themes
def test_the_line_of_each_term_is_visible(theme):
    assert [term for term in ALL_TERMS if contrast(term_line_colour(term), theme.panel) < 3] == []


def test_a_picture_can_tell_all_colours_of_the_light_theme_apart():
    """It replaces them by their values in the dark theme, and must leave the others alone."""
    colours = [*LIGHT.all_colours(), ON_DEEP]
    assert len(set(colours)) == len(colours)
    assert not set(colours) & {*TERMS, *map(term_deep, ALL_TERMS), *LINE_COLOURS}


@in_both_themes
def test_the_tints_of_the_first_six_terms_differ(theme):
    tints = [theme.term_tint(term) for term in range(1, 7)]
    assert [pair for pair in combinations(tints, 2) if distance(*pair) < MIN_DISTANCE / 4] == []


def hue(colour: str) -> float:
    _, a, b = lab(colour)
    return degrees(atan2(b, a))


def test_no_term_has_a_hue_between_pink_and_orange():
    """Red marks the entries that will be overwritten. Its hue is about 35 degrees."""
    assert [colour for colour in TERMS if -35 < hue(colour) < 70] == []


def test_each_term_is_visible_in_the_dark_theme():
    assert [colour for colour in TERMS if contrast(colour, "#111111") < 3] == []


def test_twelve_terms_in_a_row_have_different_colours():
    fills = [term_colour(term) for term in range(1, 13)]
    assert [pair for pair in combinations(fills, 2) if distance(*pair) < MIN_DISTANCE / 2] == []


def test_each_server_has_a_colour_that_no_other_server_and_no_term_has():
    assert len(LINE_COLOURS) == SMALL_CLUSTER
    pairs = [*combinations(LINE_COLOURS, 2), *product(LINE_COLOURS, TERMS)]
    assert [pair for pair in pairs if distance(*pair) < MIN_DISTANCE / 2] == []


@pytest.mark.parametrize("background", ["#ffffff", "#111111"])
def test_the_lines_of_servers_are_visible_in_both_themes(background):
    assert [colour for colour in LINE_COLOURS if contrast(colour, background) < 3] == []


COLOUR_LITERAL = re.compile(
    r"""\#[0-9a-fA-F]{6}(?:[0-9a-fA-F]{2})?\b
    | [ "']\#[0-9a-fA-F]{3,4}[;"']
    | \b(?:rgba?|hsla?|oklch|oklab)\((?!0,\ 0,\ 0,\ 0\))\d  # transparent is no colour
    | (?:color|background|fill|stroke)"?[:=]\ ?"?(?:white|black|gr[ae]y|red|green|blue)\b
    | "(?:white|black)"
    """,
    re.VERBOSE,
)


def test_only_the_palette_and_its_style_sheet_have_colour_literals():
    root = Path(widgets.__file__).parent
    sources = [path for kind in ("py", "js", "css") for path in root.rglob(f"*.{kind}")]
    literals = {
        path.relative_to(root).as_posix(): found
        for path in sources
        if path.parent.name != "dist"
        if (found := COLOUR_LITERAL.findall(path.read_text(encoding="utf-8")))
    }
    assert literals.keys() == {"palette.py", "js/colours.css"}, literals
