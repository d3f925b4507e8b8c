"""Each package has one group and status, in ARCHITECTURE.md and in help(raftcore) alike."""

import re
from pkgutil import iter_modules

from helpers.paths import ROOT

import raftcore

TEXT = (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8").replace("`", "")
GROUPS = re.findall(r"(?m)^\| (.+) \| (.+) \| (core|optional.*|private) \|$", TEXT)


def test_each_package_is_in_one_group():
    listed = [name for _, names, _ in GROUPS for name in names.split(", ")]
    found = {module.name for module in iter_modules(raftcore.__path__)} - {"__main__"}
    assert sorted(listed) == sorted([*found, "widgets"])


def test_the_docstring_of_raftcore_has_the_same_groups():
    assert re.findall(r"(?m)^- (.+) \((.+)\): (.+)$", raftcore.__doc__) == [
        (group, status, names) for group, names, status in GROUPS if names != "widgets"
    ]
