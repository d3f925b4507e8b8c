"""The folders from which and in which the site is built."""

from pathlib import Path

ROOT = Path(__file__).parents[2]
SITE = ROOT / "build" / "site"
WORK = ROOT / "build" / "site-work"
"""For downloads and intermediate files."""
