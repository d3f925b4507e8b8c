"""The colours of terms and servers: neighbouring ones must differ clearly, and text on them must be
readable.
"""

from itertools import combinations, pairwise, product
from math import atan2, degrees

import pytest

from raftcore.vocabulary.scenario import SMALL_CLUSTER
from widgets.palette import LINE_COLOURS, NO_TERM, TERMS, TINT_PERCENT, term_colour

MIN_DISTANCE = 40.0  # in CIELAB
MIN_CONTRAST = 4.5  # WCAG 2, level AA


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


def tint(colour: str, background: str) -> str:
    channels = zip(bytes.fromhex(colour[1:]), bytes.fromhex(background[1:]), strict=True)
    return "#" + bytes(back + (own - back) * TINT_PERCENT // 100 for own, back in channels).hex()


def test_neighbouring_terms_have_clearly_different_colours():
    cycle = [*TERMS, TERMS[0]]
    assert [pair for pair in pairwise(cycle) if distance(*pair) < MIN_DISTANCE] == []


@pytest.mark.parametrize("background,ink", [("#ffffff", "#1f2933"), ("#111111", "#e4e7eb")])
def test_ordinary_text_on_each_tint_has_enough_contrast(background, ink):
    for colour in (NO_TERM, *TERMS):
        assert contrast(tint(colour, background), ink) >= MIN_CONTRAST


@pytest.mark.parametrize("background", ["#ffffff", "#111111"])
def test_the_tints_of_the_first_six_terms_differ(background):
    tints = [tint(colour, background) for colour in TERMS[:6]]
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
