"""Styles that work in Chromium, in which the other tests run, but not in every browser."""

import re
from pathlib import Path

import widgets


def test_text_decoration_has_one_value_since_webkit_ignores_it_with_several():
    sheets = Path(widgets.__file__).parent.rglob("*.css")
    styles = "\n".join(path.read_text(encoding="utf-8") for path in sheets)
    values = re.findall(r"text-decoration: (.*);", styles)
    assert "line-through" in values
    assert [value for value in values if " " in value] == []
