"""Symmetry reduction, and the detection of rules that depend on server names."""

import re

import pytest
from msgspec.structs import replace

from raftcore import Rules
from raftcore.consensus import election, replication
from raftcore.consensus.node_io import DeadlineReached
from raftcore.consensus.state import NodeState
from raftcore.modelcheck import Bounds, explore
from raftcore.modelcheck.canonical import Interner
from raftcore.modelcheck.symmetry import SymmetricTransitions, SymmetryBroken
from raftcore.server import Server
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.events import Committed
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason

SMALL = Bounds(terms=1, commands=1)


@pytest.mark.parametrize("name", SMALL.server_ids)
def test_bug_of_a_single_server_is_found(name: str) -> None:
    def commit_alone(me: NodeState) -> None:
        if me.id == name:
            me.commit_to(me.synced_index)
        else:
            replication.advance_commit_index(me)

    explored = explore(replace(SMALL, rules=Rules(advance_commit_index=commit_alone)))
    assert explored.violation
    assert explored.violation.property == "Committed Is Durable"
    assert explored.violation.servers == (name,)
    assert len(explored.path) == 3
    assert explored.model_path().violation == explored.violation
    assert "does not respond to" in explored.asymmetry
    assert f"No symmetry reduction: {explored.asymmetry}." in str(explored)


def test_asymmetric_rule_is_searched_without_reduction() -> None:
    def prefer_later_names(me: NodeState, request: RequestVote) -> RequestVoteReply:
        return (
            election.answer_request_vote(me, request)
            if request.candidate_id > me.id
            else election.refuse_vote(me, Reason.LOG_BEHIND)
        )

    explored = explore(
        replace(SMALL, commands=0, rules=Rules(answer_request_vote=prefer_later_names))
    )
    assert explored.passed
    assert re.search(r"^S1 .*RequestVote\(term 1, .*\) from S2 as S2 responds", explored.asymmetry)


@pytest.mark.slow
@pytest.mark.parametrize("slow_disks", [False, True])
def test_servers_with_the_same_rules_are_symmetric(slow_disks: bool) -> None:
    explored = explore(
        replace(SMALL, commands=0, heartbeats=1, crashes=1, slow_disks=slow_disks), limit=5_000
    )
    assert explored.asymmetry == ""
    assert "symmetry" not in str(explored)


class StartsInAnotherTerm(Server):
    """S3 starts in term 1."""

    def start(self) -> None:
        self.node.state.current_term = 1 if self.id == "S3" else 0
        super().start()


def deny(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Refuse as S3. The state does not show it, only the reply."""
    reply = replication.answer_append_entries(me, request)
    return replace(reply, success=reply.success and me.id != "S3")


def emit_commit_twice(me: NodeState) -> None:
    """Emit Committed twice as S3. The state does not show it, only the events."""
    committed = me.commit_index
    replication.advance_commit_index(me)
    if me.id == "S3" and me.commit_index > committed:
        me.emit(Committed(me.now_ms, me.id, me.commit_index))


@pytest.mark.slow
@pytest.mark.parametrize(
    "rules, about",
    [
        (Rulebook(server=StartsInAnotherTerm), "its first start"),
        (Rules(answer_append_entries=deny), "AppendEntries("),
        (Rules(advance_commit_index=emit_commit_twice), "AppendEntriesReply("),
    ],
    ids=["state", "packet", "event"],
)
def test_asymmetry_is_detected(rules: Rules | Rulebook, about: str) -> None:
    assert f"responds to {about}" in explore(replace(SMALL, rules=rules)).asymmetry


def test_permutations_of_several_swaps_are_compared() -> None:
    """No single swap leads from S2, which hears from S1, to S1, which hears from S3."""

    def refuse_one(me: NodeState, request: RequestVote) -> RequestVoteReply:
        if (me.id, request.candidate_id) == ("S1", "S3"):
            return election.refuse_vote(me, Reason.LOG_BEHIND)
        return election.answer_request_vote(me, request)

    transitions = SymmetricTransitions(
        Bounds(rules=Rules(answer_request_vote=refuse_one)), Interner()
    )
    request = transitions.transition(transitions.first_starts[0].after_id, DeadlineReached()).sent[
        0
    ]
    with pytest.raises(
        SymmetryBroken, match=r"^S1 does not respond to .* from S3 as S1 responds to .* from S2$"
    ):
        transitions.transition(transitions.first_starts[1].after_id, request)
