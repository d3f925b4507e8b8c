"""The types of the JavaScript are those of the Python."""

import re
from collections import Counter

from widgets.js.write_types import TYPES, types_text


def test_the_committed_types_are_current():
    assert TYPES.read_text(encoding="utf-8") == types_text(), (
        "run: python -m widgets.js.write_types"
    )


def test_no_two_types_have_one_name():
    """TypeScript would merge them, and accept the fields of either in both."""
    names = re.findall(r"^(?:interface|type) (\w+)", types_text(), re.MULTILINE)
    assert "StoresState" in names
    assert [name for name, count in Counter(names).items() if count > 1] == []
