"""Log replication and commitment, as the paper describes them.

test_replication.py tests single rules.
"""

import pytest
from helpers.raft_network import RaftNetwork, network_led_by_s1
from hypothesis import given
from hypothesis import strategies as st

from raftcore.consensus.node_io import ProposalBatch, Saved
from raftcore.consensus.replication import backtrack
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
)
from raftcore.vocabulary.reasons import Reason

# ---- a leader and its followers


terms = st.lists(st.integers(1, 4), max_size=8).map(sorted)


@given(terms, terms, st.integers(0, 8), st.integers(1, 9))
def test_logs_with_equal_term_at_an_index_are_equal_up_to_it(
    mine: list[int], leaders: list[int], prev: int, count: int
) -> None:
    """§5.3, Log Matching."""
    prev = min(prev, len(leaders))
    network = RaftNetwork(3, logs={"S1": " ".join(map(str, mine))}, term=4)
    entries = tuple(log_of(" ".join(map(str, leaders)))[prev : prev + count])
    # One term's entries come from one leader, so logs of the same terms up to a place are the same
    # up to there.
    agrees = mine[:prev] == leaders[:prev]
    holds_prev = prev == 0 or (prev <= len(mine) and mine[prev - 1] == leaders[prev - 1])
    if holds_prev and not agrees:
        return
    answer = network.request(
        "S1", AppendEntries(4, "S2", prev, leaders[prev - 1] if prev else 0, entries, 0)
    )

    assert isinstance(answer, AppendEntriesReply)
    assert answer.success is holds_prev
    now = [entry.term for entry in network.state("S1").log.entries]
    if not answer.success:
        assert now == mine
        return
    end = prev + len(entries)
    assert answer.match_index == end
    assert now[:end] == leaders[:end]
    assert now == mine or (now[:end] == leaders[:end] and now[end:] in ([], mine[end:]))


def test_entries_are_acknowledged_only_after_they_are_saved() -> None:
    """Figure 2: updated on stable storage before responding to RPCs."""
    network = RaftNetwork(3)
    ready = network.nodes["S1"].step(
        AppendEntries(1, "S2", 0, 0, (Entry(1, Set("x", "1")),), 0), 0.0
    )

    assert ready.save
    assert ready.send, "the same Ready holds both, and its order is the order of obedience"
    assert ready.apply == ()


# ---- conflict hints: the follower's log, the refused position, the hint, and the leader's next
# attempt

LEADER = "1 1 1 4 4 5 5 6 6 6"
HINTS = [
    ("1 1 1 4", (10, 6), (0, 5), 5),  # too short: the first that is absent
    ("", (10, 6), (0, 1), 1),
    # a term that the leader has: after its own last entry of it
    ("1 1 1 4 4 4 4", (7, 5), (4, 4), 6),
    ("1 1 1 2 2 2 3 3 3 3 3", (10, 6), (3, 7), 7),  # a term that the leader lacks: skip all of it
    ("1 1 1 2 2 2 3 3 3 3 3", (6, 5), (2, 4), 4),
    ("1 1 1 1 1 1", (5, 4), (1, 1), 4),
]


@pytest.mark.parametrize("follower, asked, hint, next_index", HINTS)
def test_refusal_names_the_conflicting_term_and_its_first_index(
    follower: str, asked: tuple[int, int], hint: tuple[int, int], next_index: int
) -> None:
    """§5.3, end: one refusal for each term, not for each entry."""
    network = RaftNetwork(3, logs={"S1": follower}, term=7)
    answer = network.request("S1", AppendEntries(8, "S2", *asked, (), 0))

    assert isinstance(answer, AppendEntriesReply)
    assert (answer.success, answer.prev_log_index) == (False, asked[0])
    assert (answer.conflict_term, answer.conflict_index) == hint
    assert answer.reason is (
        Reason.LOG_GAP if asked[0] > len(follower.split()) else Reason.LOG_CONFLICT
    )
    leader = RaftNetwork(3, logs={"S2": LEADER}, term=8).state("S2")
    assert backtrack(leader, answer) == next_index


# ---- commitment


@pytest.mark.parametrize(
    "leader_commit, entries, commit", [(5, "", 1), (5, "2", 2), (1, "2 2", 1), (3, "2 2", 3)]
)
def test_follower_commits_at_most_up_to_the_last_new_entry(
    leader_commit: int, entries: str, commit: int
) -> None:
    """§5.3, Figure 2 step 5: min(leaderCommit, index of last new entry); later entries may come
    from another leader.
    """
    network = RaftNetwork(3, logs={"S1": "1 1 1 1"}, term=1)
    new = tuple(Entry(int(term), Set("x", "new")) for term in entries.split())
    network.request("S1", AppendEntries(2, "S2", 1, 1, new, leader_commit))

    assert network.commit("S1") == len(network.applied["S1"]) == commit


def test_followers_can_form_a_majority_before_the_leader_has_saved() -> None:
    """Thesis 10.2.1: the leader's own copy counts once it is saved."""
    network = network_led_by_s1(5)
    # its disk is still busy
    network.nodes["S1"].step(ClientRequest("C1", 1, Set("x", "1")), network.now_ms)
    for name, commit in (("S2", 1), ("S3", 1), ("S4", 2)):
        network.step("S1", AppendEntriesReply(1, name, True, 2))
        assert network.commit("S1") == commit
    network.step("S1", Saved())

    assert network.commit("S1") == 2


def test_requests_in_a_batch_are_saved_and_sent_together() -> None:
    """Thesis 10.2.2."""
    network = network_led_by_s1()
    network.take_messages()
    asks = tuple(ClientRequest("C1", number, Set("x", str(number))) for number in (1, 2, 3))
    ready = network.step("S1", ProposalBatch(asks))

    assert len(ready.save) == 1
    assert [
        len(message.entries) for _, message in ready.send if isinstance(message, AppendEntries)
    ] == [3, 3]


# ---- clients


@pytest.mark.parametrize("leader", ["S1", None])
def test_follower_refuses_a_command_and_names_the_leader(leader: str | None) -> None:
    """§8."""
    network = network_led_by_s1() if leader else RaftNetwork(3)
    answer = network.request("S2", ClientRequest("C1", 1, Set("x", "1")))

    assert answer == ClientReply(
        "C1", 1, "S2", ok=False, leader_id=leader, reason=Reason.NOT_LEADER
    )
    assert network.commit("S2") == len(network.state("S2").log.entries)
