"""Single calls of guarded rules, on states made by hand."""

import pytest
from helpers.mentions import Mentions
from helpers.node_states import THREE, candidate, leader

from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.user_code.rules.guard import guarded
from raftcore.user_code.rules.type_checks import type_check
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry, RequestVoteReply

INVALID = Entry(2, client_id="nobody")
"""Shows whether an entry is checked."""


def decrement(me: NodeState, reply: AppendEntriesReply) -> None:
    me.progress[reply.follower_id].next_index -= 1


def send_invalid(me: NodeState, target: str) -> None:
    me.send(target, AppendEntries(2, "S1", 2, 1, (INVALID,), 2))


def refused(next_index: int, match_index: int) -> Progress:
    """S3's progress after the rule `decrement` has handled a refusal."""
    me, rules = leader(), guarded(Rules(handle_append_entries_reply=decrement))
    me.progress["S3"] = Progress(next_index, match_index)
    rules.handle_append_entries_reply(me, AppendEntriesReply(2, "S3", False))
    return me.progress["S3"]


@pytest.mark.parametrize("next_index, match_index", [(2, 0), (4, 3), (4, 2)])
def test_next_index_stays_as_the_rule_wrote_it(next_index: int, match_index: int) -> None:
    assert refused(next_index, match_index).next_index == next_index - 1


def test_a_next_index_before_the_first_entry_is_reported() -> None:
    with pytest.raises(RuleError, match=r"its next_index is 0 .* above match_index"):
        refused(1, 0)


def test_sent_entries_are_checked() -> None:
    with pytest.raises(RuleError, match="its client_id is 'nobody'"):
        guarded(Rules(start_append_entries=send_invalid)).start_append_entries(leader(), "S3")


def test_entries_that_were_in_the_log_before_are_not_checked_again() -> None:
    me = leader()
    me.log = Log([INVALID, INVALID], 2, 1, THREE)
    guarded(Rules(start_append_entries=send_invalid)).start_append_entries(me, "S3")
    assert [message.entries for _, message in me.outbox] == [(INVALID,)]


def test_an_invalid_vote_is_reported_although_a_change_of_role_has_removed_it() -> None:
    def count(me: NodeState, reply: RequestVoteReply) -> None:
        me.votes.update((reply.voter_id, 3))
        me.become_leader()

    with pytest.raises(RuleError, match=r"produced VoteCounted.* is 3.* str"):
        guarded(Rules(handle_request_vote_reply=count)).handle_request_vote_reply(
            candidate(), RequestVoteReply(2, "S2", True)
        )


def test_only_a_sequence_number_may_be_negative() -> None:
    assert type_check(Entry)(Entry(1, sequence_num=-1)) is None
    assert str(type_check(Entry)(Entry(1, session_id=-1))) == Mentions(
        "session_id is -1 … negative"
    )
