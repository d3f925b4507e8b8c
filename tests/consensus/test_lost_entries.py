"""A node notices that its log ends before entries that it has committed or applied."""

import pytest
from helpers import node_states
from helpers.mentions import Mentions

from raftcore.consensus.lost_entries import describe_loss


@pytest.mark.parametrize("field", ["commit_index", "last_applied"])
def test_an_entry_is_lost_only_if_an_index_is_past_the_end_of_the_log(field: str) -> None:
    me = node_states.follower()
    setattr(me, field, 3)
    assert describe_loss(me) == ""
    setattr(me, field, 4)
    assert describe_loss(me) == Mentions("index 3 … 4")
