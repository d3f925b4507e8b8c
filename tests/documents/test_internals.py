"""The table of other projects' internals in internals.md names files and tests that exist."""

import re

from helpers.paths import ROOT


def test_each_internal_names_its_files_and_a_test():
    text = (ROOT / "docs/develop/internals.md").read_text(encoding="utf-8")
    section = text.partition("## Internals of other projects")[2].partition("\n## ")[0]
    _heading, _rule, *rows = re.findall(r"(?m)^\| .* \| (.*) \| (.*) \|$", section)
    assert rows
    for places, test in rows:
        assert all((ROOT / place.strip("`")).exists() for place in places.split(", ")), places
        name, file = re.findall(r"`(.+?)`", test)
        assert f"def {name}(" in (ROOT / file).read_text(encoding="utf-8"), test
