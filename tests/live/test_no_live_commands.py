"""A live cluster refuses custom commands and invariants."""

from typing import Any

import pytest

from raftcore import ConfigError, Rulebook
from raftcore.live import LiveCluster
from tests.helpers.transfers import money_is_kept, transfer


@pytest.mark.parametrize("given", [{"commands": [transfer]}, {"invariants": [money_is_kept]}])
def test_a_live_cluster_refuses_them(given: dict[str, Any]) -> None:
    with pytest.raises(ConfigError, match=next(iter(given))):
        LiveCluster(**given)
    with pytest.raises(ConfigError, match="simulated"):
        LiveCluster(rules=Rulebook.of(None, **given))
