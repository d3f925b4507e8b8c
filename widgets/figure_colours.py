"""The colours of plotly figures, and the style sheet that gives them those of the theme.

A figure does not know the theme, so it is transparent, and its colours are readable on light and
dark pages. Where a lab's styles are loaded, `THEME_STYLE` recognises these colours by their values
and replaces them. A colour that the user has chosen stays.
"""

from widgets.palette import DARK, LIGHT, MID, SLATE, mixed, translucent

INK = mixed(MID, 85, LIGHT.ink)
SOFT = mixed(MID, 86, LIGHT.ink)
RED = mixed(LIGHT.bad, 85, DARK.bad)
PAPER = mixed(LIGHT.panel, 99, SLATE)
"""Text on a shape that is filled with `INK`."""

CLEAR = "rgba(0, 0, 0, 0)"
SHADE = translucent(SLATE, 10)
GRID = translucent(SLATE, 18)
FAINT = translucent(SLATE, 36)

# A figure has several SVGs, of which the first has its background.
_CLEAR_SVG = f'.main-svg[style*="{CLEAR}"]'
_FIGURE = f":is(.rl-live-plot, .jp-OutputArea) :is({_CLEAR_SVG}, {_CLEAR_SVG} ~ svg)"
_QUIET_TEXT = ':is([class$="tick"] > *, [class$="title"]:not(.gtitle), .annotation-text)'


def _rule(element: str, paint: str, colour: str, variable: str) -> str:
    red, green, blue = bytes.fromhex(colour.removeprefix("#"))
    selector = f'{_FIGURE} {element}[style*="{paint}: rgb({red}, {green}, {blue})"]'
    return f"{selector} {{ {paint}: var({variable}) !important; }}\n"


THEME_STYLE = "".join(
    [
        _rule("", "fill", INK, "--rl-ink"),
        _rule("", "stroke", INK, "--rl-ink"),
        _rule("", "fill", SOFT, "--rl-soft"),
        _rule("text", "fill", RED, "--rl-alarm"),
        _rule("", "fill", PAPER, "--rl-panel"),
        # These have no colour of their own, so that `font_color` changes them too.
        _rule(_QUIET_TEXT, "fill", INK, "--rl-soft"),
        f'{_FIGURE} .annotation-text [style*="bold"] {{ fill: var(--rl-ink); }}\n',
    ]
)
