"""A public module keeps a renamed name working."""

import sys
from types import ModuleType

import pytest

from raftcore.vocabulary.public import public_module


def test_an_old_name_warns_at_the_users_line_and_is_not_listed(monkeypatch: pytest.MonkeyPatch):
    module = ModuleType("renamed")
    vars(module).update(__all__=["New"], New=object())
    monkeypatch.setitem(sys.modules, "renamed", module)
    public_module("renamed", deprecated={"Old": "New"})

    with pytest.warns(DeprecationWarning, match="renamed.New") as caught:
        assert module.Old is module.New
    assert [warning.filename for warning in caught] == [__file__]
    assert "Old" not in dir(module)
