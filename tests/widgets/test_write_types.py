"""The types of the JavaScript are those of the Python."""

from widgets.js.write_types import TYPES, types_text


def test_the_committed_types_are_current():
    assert TYPES.read_text(encoding="utf-8") == types_text(), (
        "run: python -m widgets.js.write_types"
    )
