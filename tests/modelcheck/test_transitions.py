"""Transitions of servers with custom rules."""

import pytest

from raftcore import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.modelcheck import Bounds, explore
from raftcore.vocabulary.messages import AppendEntriesReply


def test_an_invalid_state_is_blamed_on_the_rule() -> None:
    def too_far(me: NodeState, reply: AppendEntriesReply) -> None:
        Rules().handle_append_entries_reply(me, reply)
        for progress in me.progress.values():
            progress.match_index = progress.next_index + 5

    with pytest.raises(
        RuleError,
        match=r"handle_append_entries_reply \(too_far\) left an invalid state behind: IndexError",
    ) as caught:
        explore(
            Bounds(size=3, terms=1, commands=1, rules=Rules(handle_append_entries_reply=too_far)),
            limit=500,
        )
    assert len(caught.traceback) <= 4
    assert str(caught.value).endswith(
        f"(defined in line {too_far.__code__.co_firstlineno} of {__file__})"
    )
