"""The wheel and the source archive, as `make dist` builds them."""

from pathlib import Path
from string import Template

from raftcore import __version__
from tools.dist import build

__all__ = ["build", "offer_in"]

PLACE = "<!-- The site puts its downloads here. -->"


def offer_in(readme: str) -> str:
    """The README with the links and their commands, which work only on the site."""
    assert PLACE in readme, f"README.md needs the line {PLACE}"
    offer = Template(Path(__file__).with_suffix(".md").read_text(encoding="utf-8"))
    return readme.replace(PLACE, offer.substitute(name=f"raft_lab-{__version__}"))
