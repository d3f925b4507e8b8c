"""Custom rules beside reference rules: the first call that differs is reported, and the run is the
same as without the reference.
"""

import time
from collections.abc import Callable
from typing import Any

import pytest
from helpers.figure_2_rules import FIGURE_2, FIGURE_2_CONFIG
from helpers.mentions import Mentions
from helpers.samples import sample
from helpers.seeds import seeds
from helpers.waiting import LIMIT_S
from msgspec.structs import force_setattr, replace

from raftcore import PRODUCTION, Cluster, ReadMode, Rules
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.consensus import election, replication
from raftcore.consensus.extensions import transfer
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.facts.departures import RuleDeparture
from raftcore.facts.rule_effects import NEW_ENTRIES, NewEntries
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.server import Server
from raftcore.user_code.rulebook import Rulebook
from raftcore.user_code.rules import state_copy
from raftcore.user_code.rules.comparison import REFERENCE_RULE
from raftcore.user_code.rules.departure_text import difference_table, in_code_names
from raftcore.user_code.rules.state_copy import copy_state
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)

BOOKS = [(bug, Rulebook.of(bug.rules)) for bug in PLANTED_BUGS.values()]
WRONG_RULES = [
    bug
    for bug, book in BOOKS
    if book.everywhere.custom and book.server is Server and bug.number != "39"
]
"""39 is left out: its rule does the same as the reference, but leaves a list that later forgets
items.
"""


def compared(**rules: Callable[..., Any]) -> Rulebook:
    return Rulebook(everywhere=Rules(**rules), reference=Rules())


@pytest.mark.slow
@pytest.mark.parametrize("bug", WRONG_RULES, ids=lambda bug: f"{bug.number} {bug.name}")
def test_a_wrong_rule_is_reported_and_the_run_stays_the_same(bug: PlantedBug) -> None:
    book = Rulebook.of(bug.rules)
    cluster = replace(bug, rules=replace(book, reference=Rules())).reproduce()
    difference = cluster.rule_difference
    assert difference is not None
    assert any(f"the rule {name} " in difference.sentence for name in book.everywhere.custom)
    assert difference.sentence.startswith(f"on {difference.servers[0]}, ")
    assert " at 0x" not in difference.sentence
    assert cluster.trace.to_bytes() == bug.reproduce().trace.to_bytes()
    before = [violation for violation in cluster.violations if violation.at_ms < difference.at_ms]
    assert difference in cluster.violations
    assert [violation.property for violation in before] == ["Committed Is Durable"] * (
        bug.number == "37"
    ), "the disk of 37 loses a log first"


def forget_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    me.voted_for = None
    return election.answer_request_vote(me, request)


def test_the_first_difference_is_one_sentence_with_rule_server_time_and_both_outcomes() -> None:
    cluster = Cluster(
        3, seed=7, config=FIGURE_2_CONFIG, rules=compared(answer_request_vote=forget_vote)
    )
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    told = str(cluster.rule_difference)
    assert told.startswith(f"{REFERENCE_RULE}, at ")
    assert told == Mentions(
        "on S1 … answer_request_vote (forget_vote) granted S2 … term 1 … Raft refuses … given"
    )
    assert told.count("\n") == 0


@pytest.mark.slow
@pytest.mark.parametrize("name", FIGURE_2)
def test_a_correct_rule_written_in_another_way_is_not_reported(name: str) -> None:
    config = replace(FIGURE_2_CONFIG, reads=ReadMode.LOG)
    for seed in sample(seeds(3, weekly=6), every=3):
        run = RandomRun(seed, compared(**{name: FIGURE_2[name]}), None, 3, config)
        run.run_faults()
        assert run.cluster.rule_difference is None


@pytest.mark.slow
def test_copied_rules_are_not_reported_with_everything_switched_on() -> None:
    def answer(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        return replication.answer_append_entries(me, request)

    def absorb(me: NodeState, reply: AppendEntriesReply) -> None:
        replication.handle_append_entries_reply(me, reply)

    for seed in range(6):
        run = RandomRun(
            seed, compared(answer_append_entries=answer, handle_append_entries_reply=absorb)
        )
        run.run_faults()
        assert run.cluster.rule_difference is None


def test_a_log_that_is_rewritten_from_the_start_is_reported() -> None:
    """It ends with the same entries, but a crash half-way through may leave fewer on the disk than
    were acknowledged.
    """

    def rewrite(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        reply = replication.answer_append_entries(me, request)
        if request.entries and reply.success and me.log.last_index > 3:
            me.log.replace_from(1, me.log.after(0, me.log.last_index))
        return reply

    cluster = Cluster(3, seed=7, rules=compared(answer_append_entries=rewrite))
    for value in "1234":
        cluster.client("C1").set("x", value)
    assert str(cluster.rule_difference) == Mentions("wrote … index 1 … Raft … index 4")


def test_a_lease_that_becomes_valid_again_after_a_transfer_is_reported() -> None:
    """The target may still receive its TimeoutNow."""

    def forget_transfer(me: NodeState) -> None:
        transfer.advance_transfer(me)
        if me.leader_state and me.leader_state.transfer is None:
            me.leader_state.transferred = False

    cluster = Cluster(
        3, seed=7, rules=compared(advance_transfer=forget_transfer), config=PRODUCTION
    )
    leader = cluster.run_until_elected()
    target = "S1" if leader != "S1" else "S2"
    cluster.run_for(100)
    cluster.set_link(leader, target, delay_ms=(1_000, 1_000))
    cluster.transfer_leadership(target)
    cluster.run_for(400)
    assert "left me.leader_state.transferred = False; Raft leaves True" in str(
        cluster.rule_difference
    )


# ---- rules that misbehave


def test_a_rule_that_raises_or_does_not_return_is_reported_and_ends_the_run(
    subtests: pytest.Subtests,
) -> None:
    def broken(me: NodeState, request: RequestVote) -> RequestVoteReply:
        raise LookupError(request.candidate_id)

    def endless(me: NodeState, request: RequestVote) -> RequestVoteReply:
        while True:
            time.monotonic()

    for rule, timeout_s, said in (
        (broken, LIMIT_S, "raised LookupError"),
        (endless, 0.1, "has not returned for"),
    ):
        with subtests.test(rule.__name__):
            cluster = Cluster(
                3, seed=7, rules=replace(compared(answer_request_vote=rule), timeout_s=timeout_s)
            )
            with pytest.raises(RuleError, match=said):
                cluster.run_for(2_000)
            difference = str(cluster.rule_difference)
            assert said in difference
            assert difference == Mentions("reference … no error")
            assert difference.count("the rule ") == 1


def test_a_rule_that_changes_its_arguments_does_not_change_what_its_reference_sees() -> None:
    def raise_term(me: NodeState, request: RequestVote) -> RequestVoteReply:
        force_setattr(request, "last_log_term", 99)
        return election.answer_request_vote(me, request)

    cluster = Cluster(
        3, seed=7, config=FIGURE_2_CONFIG, rules=compared(answer_request_vote=raise_term)
    )
    cluster.client("C1").set("x", 1)
    leader = cluster.leader
    cluster.isolate("S3" if leader != "S3" else "S2")
    cluster.client("C1").set("x", 2)
    cluster.heal()
    cluster.time_out("S3" if leader != "S3" else "S2")
    cluster.run_for(100)
    assert str(cluster.rule_difference) == Mentions("granted S3 … term 2 … Raft refuses")


def test_a_reference_may_be_a_custom_rule_too_and_one_that_raises_is_named() -> None:
    rules = Rules(answer_append_entries=FIGURE_2["answer_append_entries"])
    config = replace(FIGURE_2_CONFIG, reads=ReadMode.LOG)
    cluster = Cluster(3, seed=7, config=config, rules=Rulebook(everywhere=rules, reference=rules))
    cluster.client("C1").set("x", 1)
    assert cluster.rule_difference is None

    def broken(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        raise LookupError

    reference = Rules(answer_append_entries=broken)
    cluster = Cluster(
        3, seed=7, config=config, rules=Rulebook(everywhere=rules, reference=reference)
    )
    cluster.client("C1").set("x", 1)
    assert str(cluster.rule_difference) == Mentions(
        "no error … reference … answer_append_entries (broken) raised LookupError"
    )


def test_a_rule_that_is_swapped_in_later_is_compared_too() -> None:
    cluster = Cluster(3, seed=7, config=FIGURE_2_CONFIG, rules=Rulebook(reference=Rules()))
    cluster.swap_rules(Rules(answer_request_vote=forget_vote))
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    assert "answer_request_vote (forget_vote)" in str(cluster.rule_difference)
    assert cluster.fork().rule_difference == cluster.rule_difference


# ---- hunts, and the copy of the state


def test_a_hunt_finds_and_shrinks_the_difference() -> None:
    found = hunt(compared(answer_request_vote=forget_vote), seeds=20, cores=1, on_progress=silent)
    assert found is not None
    assert found.violation.property == REFERENCE_RULE
    assert "differs from Raft's" in found.violation.headline()
    assert found.cluster().rule_difference == found.violation
    assert (
        "Rulebook(everywhere=Rules(answer_request_vote=forget_vote), reference=Rules())"
        in found.as_code()
    )
    names: dict[str, Any] = {}
    exec(found.as_code(), names)
    assert names["cluster"].violations[0] == found.violation


def test_the_copy_of_a_state_shares_the_entries_of_a_long_log(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    cluster = Cluster(3, seed=7)
    cluster.client("C1").set("x", 1)
    me = cluster._world.servers["S1"].node.state
    before = list(me.log.entries)
    assert copy_state(me).log.entries[::-1] == before[::-1], (
        "students' functions may use the entries as a list"
    )
    monkeypatch.setattr(state_copy, "LONG_LOG", 1)
    copied = copy_state(me)
    # it stands in for the list
    assert copied.log.entries._shared_entries is me.log.entries  # type: ignore[attr-defined]
    copied.log.replace_from(2, ())
    copied.log.compact(1)
    copied.votes.add("S9")
    assert me.log.entries == before
    assert "S9" not in me.votes


def test_different_entries_are_named_with_their_place_in_the_log():
    expected = {NEW_ENTRIES: NewEntries(7, (Entry(2), Entry(3)))}
    actual = {NEW_ENTRIES: NewEntries(7, (Entry(2),))}
    departure = RuleDeparture(None, expected, actual)
    sentence = in_code_names(departure, NEW_ENTRIES)
    assert sentence == Mentions("terms 2 after index 7 … Raft … terms 2 3")
    [row] = difference_table(departure)
    assert "entries" in repr(row)
