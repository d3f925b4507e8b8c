"""The scripts and style sheets of the views."""

from pathlib import Path


def read_assets(*names: str) -> str:
    """The text of these files below widgets/, joined.

    The kernel sends this text to the browser, which therefore needs no network.
    """
    return "\n".join((Path(__file__).parent / name).read_text(encoding="utf-8") for name in names)
