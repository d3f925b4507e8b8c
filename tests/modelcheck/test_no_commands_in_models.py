"""A model refuses custom commands and invariants, and points to `hunt`."""

from typing import Any

import pytest

from raftcore import ConfigError, Rulebook
from raftcore.modelcheck import Bounds
from tests.helpers.transfers import money_is_kept, transfer


@pytest.mark.parametrize("given", [{"commands": [transfer]}, {"invariants": [money_is_kept]}])
def test_bounds_refuse_them(given: dict[str, Any]) -> None:
    with pytest.raises(ConfigError, match=next(iter(given))):
        Bounds(**given)
    with pytest.raises(ConfigError, match="hunt"):
        Bounds(rules=Rulebook.of(None, **given))
