"""The types and constants of the JavaScript are those of the Python."""

import re
from collections import Counter

import pytest

from widgets.js.generate import ROOT, TYPES, constant_text, generated_files, types_text


def test_the_generated_files_are_current():
    paths = [TYPES, *ROOT.glob("widgets/**/constants.js")]
    texts = {path: path.read_text(encoding="utf-8") for path in paths}
    assert texts == generated_files(), "run: make tidy"


@pytest.mark.parametrize("template", ["to {index:,}", "to {index!r}", "to {}", "to {log.end}"])
def test_a_field_that_only_python_can_fill_is_refused(template: str):
    with pytest.raises(ValueError, match="LOG_END"):
        constant_text("LOG_END", template)


def test_the_words_of_a_template_are_not_read_as_code():
    assert r"`\`a\` \\ \${b} ${fields.c}`" in constant_text("TEXT", r"`a` \ ${{b}} {c}")


def test_no_two_types_have_one_name():
    """TypeScript would merge them, and accept the fields of either in both."""
    names = re.findall(r"^(?:interface|type) (\w+)", types_text(), re.MULTILINE)
    assert "StoresState" in names
    assert [name for name, count in Counter(names).items() if count > 1] == []
