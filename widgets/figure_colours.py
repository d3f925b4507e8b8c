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

_QUIET_TEXT = ':is([class$="tick"] > *, [class$="title"]:not(.gtitle))'


def _rule(element: str, paint: str, colour: str, name: str) -> str:
    """A rule that replaces this colour with the theme's colour of this name, if it may."""
    red, green, blue = bytes.fromhex(colour.removeprefix("#"))
    selector = f'.main-svg {element}[style*="{paint}: rgb({red}, {green}, {blue})"]'
    return f"{selector} {{ {paint}: var(--rl-figure-{name}, {colour}) !important; }}\n"


# A figure with a background of its own keeps its colours. If a selector tested the `style` of an
# ancestor instead, the browser would restyle the children of each shape that a lab moves.
THEME_STYLE = f"""
:is(.rl-live-plot, .jp-OutputArea) .svg-container:has(> .main-svg[style*="{CLEAR}"]) {{
  --rl-figure-ink: var(--rl-ink);
  --rl-figure-soft: var(--rl-soft);
  --rl-figure-alarm: var(--rl-alarm);
  --rl-figure-panel: var(--rl-panel);
}}
""" + "".join(
    [
        _rule("", "fill", INK, "ink"),
        _rule("", "stroke", INK, "ink"),
        _rule("", "fill", SOFT, "soft"),
        _rule("", "stroke", SOFT, "soft"),
        _rule("text", "fill", RED, "alarm"),
        _rule("", "fill", PAPER, "panel"),
        # These have no colour of their own, so that `font_color` changes them too.
        _rule(_QUIET_TEXT, "fill", INK, "soft"),
    ]
)
