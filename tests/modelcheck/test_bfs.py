"""Exhaustive search: correct rules hold within small bounds, and the shortest path to each planted
bug is found.
"""

import re
from random import Random

import pytest
from helpers.samples import sample
from msgspec.structs import replace

from raftcore import PRODUCTION, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks import state_invariants as checks_state_invariants
from raftcore.checks.monitor import check_trace
from raftcore.consensus import election, replication
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, ControlError, RuleError, UnknownOutcomeError
from raftcore.modelcheck import Bounds, ModelPath, explore, server_state_checks
from raftcore.modelcheck import bfs as module
from raftcore.modelcheck.bounds import UNTIMED
from raftcore.modelcheck.canonical import canonicalize
from raftcore.server import Server
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.events import Synced
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)

ALL_KINDS = Bounds(terms=4, commands=3, heartbeats=4, crashes=3, losses=3, duplications=3)


SMALL = {
    "one term": Bounds(terms=1, commands=1),
    "crashes": Bounds(terms=1, commands=2, crashes=1),
    "duplications": Bounds(terms=1, commands=0, duplications=2),
    "losses and heartbeats": Bounds(terms=1, commands=0, losses=1, heartbeats=1),
    "two servers": Bounds(size=2, terms=3, commands=1),
    "one server": Bounds(size=1, terms=2, commands=2, crashes=2),
    "slow disks": Bounds(terms=1, commands=0, crashes=1, slow_disks=True),
    "two servers with slow disks": Bounds(size=2, terms=2, commands=1, crashes=1, slow_disks=True),
    "one server with a slow disk": Bounds(size=1, terms=2, commands=2, crashes=2, slow_disks=True),
}


@pytest.mark.slow
@pytest.mark.parametrize("bounds", SMALL.values(), ids=SMALL)
def test_raft_holds_in_every_state_within_small_bounds(bounds: Bounds) -> None:
    explored = explore(bounds)
    assert explored.passed, explored
    assert explored.reached == ("a leader is elected", "an entry commits")


def commit_what_is_appended(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    reply = replication.answer_append_entries(me, request)
    me.commit_to(me.log.last_index)
    return reply


ANY_TERM = Bounds(rules=PLANTED_BUGS["10"].rules, commands=0)
SLOW = Bounds(terms=1, commands=0, crashes=1, slow_disks=True)
TOO_EARLY = {
    "a vote is given unsaved": (
        replace(SLOW, rules=PLANTED_BUGS["2"].rules),
        "Term And Vote Are Durable",
        3,
    ),
    "acknowledged unsaved": (
        replace(SLOW, rules=PLANTED_BUGS["13"].rules, crashes=0),
        "Term And Vote Are Durable",
        7,
    ),
}
TWO_WRITES = replace(SLOW, rules=PLANTED_BUGS["4"].rules)

STATE_INVARIANTS = {invariant.name for invariant in checks_state_invariants.STATE_INVARIANTS}

WRONG = {
    "votes of any term count": (ANY_TERM, "Election Safety", 7),
    "old terms are counted": (
        Bounds(rules=PLANTED_BUGS["1"].rules, commands=0, heartbeats=1),
        "Commit Only Own Term",
        10,
    ),
    "stepping down frees the vote": (
        Bounds(rules=PLANTED_BUGS["3"].rules, commands=0),
        "Vote Once",
        5,
    ),
    "every append truncates": (
        Bounds(rules=PLANTED_BUGS["5"].rules, terms=1, commands=0, heartbeats=1),
        "Match Index Is Replicated",
        7,
    ),
    "the stale tail stays": (Bounds(rules=PLANTED_BUGS["6"].rules), "Terms Ordered", 8),
    "own end committed": (
        Bounds(rules=PLANTED_BUGS["7"].rules, terms=2, commands=0, heartbeats=1),
        "State Machine Safety",
        10,
    ),
    "a follower commits too early": (
        Bounds(rules=Rules(answer_append_entries=commit_what_is_appended), terms=1, commands=0),
        "Commit Only Own Term",
        4,
    ),
    **TOO_EARLY,
    "term and vote in two writes": (
        replace(TWO_WRITES, slow_disks=False),
        "Term And Vote Are Durable",
        2,
    ),
    "term and vote in two slow writes": (TWO_WRITES, "Term And Vote Are Durable", 4),
}


@pytest.mark.slow
@pytest.mark.parametrize("bounds, property_, length", WRONG.values(), ids=WRONG)
def test_shortest_path_to_each_planted_bug(bounds: Bounds, property_: str, length: int) -> None:
    explored = explore(bounds)
    assert explored.violation
    assert explored.violation.property == property_
    assert len(explored.path) == length
    seen = {found.property for found in check_trace(explored.model_path().trace, bounds.config)}
    assert property_ in seen or property_ in STATE_INVARIANTS
    assert not explored.passed
    assert not explored.complete


@pytest.mark.slow
@pytest.mark.parametrize("bounds", [bounds for bounds, _, _ in TOO_EARLY.values()], ids=TOO_EARLY)
def test_no_reply_is_too_early_if_disks_sync_at_once(bounds: Bounds) -> None:
    assert explore(replace(bounds, slow_disks=False)).passed


@pytest.mark.slow
def test_search_from_a_path_finds_a_distant_violation() -> None:
    model_path = ModelPath(Bounds(terms=3, rules=PLANTED_BUGS["11"].rules))
    for choice in (
        "S1 times out",
        "deliver RequestVote(",
        "deliver RequestVoteReply(",
        "C1 asks S1",
        "S2 times out",
    ):
        choose(model_path, choice)
    choose(model_path, "deliver RequestVote(term 2, last entry 0 of term 0) S2 -> S3")
    explored = explore(model_path)
    assert explored.violation
    assert explored.violation.property == "Leader Completeness"
    assert explored.path[:6] == explored.start == model_path.path
    assert len(explored.path) == 13
    assert explored.model_path().violation == explored.violation


@pytest.mark.slow
def test_search_is_deterministic_and_from_a_path_visits_only_its_successors() -> None:
    model_path = ModelPath(Bounds(terms=1))
    whole = explore(model_path)
    assert replace(whole, seconds=1.0) == replace(explore(model_path.bounds), seconds=1.0)
    model_path.choose(0)
    rest = explore(model_path)
    assert rest.passed
    assert rest.distinct_states < whole.distinct_states
    assert rest.depth == whole.depth - 1
    assert re.search("^All invariants hold.*given path", str(rest))
    assert rest.model_path().path == model_path.path


def test_search_from_a_violation_ends_at_once() -> None:
    explored = explore(ANY_TERM)
    again = explore(explored.model_path())
    assert again.violation == explored.violation
    assert again.path == again.start == explored.path
    assert not again.complete


def test_path_repeats_the_violation_and_the_trace_checks_agree() -> None:
    explored = explore(ANY_TERM)
    model_path = ModelPath(ANY_TERM, explored.path)
    assert model_path.violation == explored.violation
    assert explored.violation
    assert explored.violation.property in {
        found.property for found in check_trace(model_path.trace, model_path.config)
    }
    assert explored.violation.at_ms == model_path.now_ms
    assert explored.violation.servers == ("S1", "S2")
    assert explored.model_path().trace.to_bytes() == model_path.trace.to_bytes()

    model_path.back()
    assert model_path.violation is None
    assert explored.violation.property not in {
        found.property for found in check_trace(model_path.trace, model_path.config)
    }


@pytest.mark.slow
def test_symmetry_reduction_leaves_fewer_states(monkeypatch: pytest.MonkeyPatch) -> None:
    bounds = Bounds(terms=1, commands=1)
    fewer, soon = explore(bounds), explore(ANY_TERM)
    monkeypatch.setattr(
        module.Symmetry,
        "representative",
        lambda _, servers, messages, ghost_state: (*servers, ghost_state, *sorted(messages)),
    )
    all_of_them, also_soon = explore(bounds), explore(ANY_TERM)
    assert 5 * fewer.distinct_states < all_of_them.distinct_states < 6 * fewer.distinct_states
    assert fewer.depth == all_of_them.depth
    assert len(soon.path) == len(also_soon.path)


def test_ghost_state_is_part_of_the_state(monkeypatch: pytest.MonkeyPatch) -> None:
    """A rule that forgets its vote returns to an earlier state; only the ghost state remembers the
    vote.

    State invariants are off, since they are violated at the first vote.
    """
    monkeypatch.setattr(server_state_checks, "check_own_state", lambda _: None)

    def forget_the_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
        reply = election.answer_request_vote(me, request)
        me.voted_for = None
        return reply

    explored = explore(
        Bounds(terms=1, commands=0, rules=Rules(answer_request_vote=forget_the_vote))
    )
    assert explored.violation
    assert explored.violation.property == "Vote Once"


def test_bounds_that_are_too_small_do_not_pass() -> None:
    explored = explore(Bounds(terms=0))
    assert explored.complete
    assert explored.violation is None
    assert not explored.passed
    assert explored.missed == ("a leader is elected", "an entry commits")
    assert re.search(r"never happened: .*elected, .*commits\.", str(explored))


def test_rule_that_is_never_called_does_not_pass() -> None:
    def nonsense(*_: object) -> None:
        raise AssertionError

    explored = explore(
        Bounds(
            terms=1,
            rules=Rules(
                answer_pre_vote=nonsense, answer_request_vote=obedient, answer_read=nonsense
            ),
        )
    )
    assert explored.complete
    assert explored.violation is None
    assert not explored.passed
    assert explored.reached == (
        "a leader is elected",
        "an entry commits",
        "answer_request_vote is called",
    )
    assert explored.missed == ("answer_pre_vote is called", "answer_read is called")
    assert "never happened: answer_pre_vote is called, answer_read is called." in str(explored)


def obedient(me: NodeState, request: RequestVote) -> RequestVoteReply:
    return election.answer_request_vote(me, request)


def test_search_that_reaches_its_limit_is_incomplete() -> None:
    explored = explore(Bounds(), limit=500)
    assert not explored.complete
    assert not explored.passed
    assert 500 <= explored.distinct_states < 600
    assert "the search is incomplete" in str(explored)


# ---- model paths


def test_steps_are_chosen_and_taken_back() -> None:
    model_path = ModelPath(Bounds(losses=1, duplications=1, crashes=1))
    assert model_path.enabled == (
        "S1 times out",
        "S1 crashes",
        "S2 times out",
        "S2 crashes",
        "S3 times out",
        "S3 crashes",
    )
    model_path.choose(0)
    request = "RequestVote(term 1, last entry 0 of term 0) S1 -> S2"
    assert [
        f"{kind} {request}" in model_path.enabled for kind in ("deliver", "lose", "duplicate")
    ] == [True] * 3
    model_path.choose(model_path.enabled.index(f"deliver {request}"))
    model_path.choose(
        model_path.enabled.index("deliver RequestVoteReply(term 1, granted) S2 -> S1")
    )
    assert model_path.view.leaders[0].id == "S1"
    assert "C1 asks S1 for SET x 1" in model_path.enabled

    model_path.back()
    assert model_path.view.leaders == ()
    assert len(model_path.path) == 2
    again = ModelPath(model_path.bounds, model_path.path)
    assert again.enabled == model_path.enabled
    assert again.trace.to_bytes() == model_path.trace.to_bytes()


def test_step_in_which_a_rule_fails_is_not_taken() -> None:
    model_path = ModelPath(Bounds(rules=Rules(answer_request_vote=lambda _me, _request: None)))
    model_path.choose(0)
    before = model_path.enabled, model_path.path, model_path.descriptions
    with pytest.raises(RuleError):
        model_path.choose(3)
    assert (model_path.enabled, model_path.path, model_path.descriptions) == before


def test_trace_has_a_command_from_request_to_reply() -> None:
    model_path = ModelPath(Bounds(terms=1, commands=1))
    for choice in (
        "S1 times out",
        "deliver RequestVote(",
        "deliver RequestVoteReply(",
        "C1 asks S1",
    ):
        choose(model_path, choice)
    assert model_path.view.pending["C1"].command == model_path.view.servers["S1"].log[2].command
    while not model_path.view.completed:
        choose(model_path, "deliver AppendEntries")
    assert model_path.view.completed[0].ok
    assert model_path.view.servers["S1"].encoded_store["x"] == "1"


def choose(model_path: ModelPath, beginning: str) -> None:
    model_path.choose(
        next(index for index, words in enumerate(model_path.enabled) if words.startswith(beginning))
    )


def test_crash_loses_what_a_slow_disk_has_not_synced() -> None:
    model_path = ModelPath(SLOW)
    model_path.choose(0)
    assert model_path.enabled[:2] == ("S1's disk syncs", "S1 crashes")
    assert model_path.view.servers["S1"].current_term == 1
    assert not model_path.view.messages
    choose(model_path, "S1 crashes")
    choose(model_path, "S1 restarts")
    assert model_path.view.servers["S1"].current_term == 0

    for _ in range(2):
        model_path.back()
    choose(model_path, "S1's disk syncs")
    assert Synced(model_path.now_ms, "S1", 1, "S1", 0) in model_path.trace
    assert len(model_path.view.messages) == 2
    choose(model_path, "S1 crashes")
    choose(model_path, "S1 restarts")
    assert model_path.view.servers["S1"].current_term == 1


def test_server_receives_nothing_while_its_disk_syncs() -> None:
    model_path = ModelPath(SLOW)
    choose(model_path, "S1 times out")
    choose(model_path, "S1's disk syncs")
    choose(model_path, "S2 times out")
    about_s2 = [
        words for words in model_path.enabled if words.startswith("S2") or words.endswith("-> S2")
    ]
    assert about_s2 == ["S2's disk syncs", "S2 crashes"]
    choose(model_path, "S2's disk syncs")
    assert "deliver RequestVote(term 1, last entry 0 of term 0) S1 -> S2" in model_path.enabled


def test_trace_has_the_entries_that_a_restart_recovers() -> None:
    """S1 appends an entry that a crash loses, and overwrites a synced entry, which a crash brings
    back.
    """
    model_path = ModelPath(Bounds(terms=2, commands=1, crashes=2, slow_disks=True))
    elect = (
        "{0} times out",
        "{0}'s disk",
        "deliver RequestVote(term {1}",
        "{2}'s disk",
        "deliver RequestVoteReply(term {1}",
        "{0}'s disk",
    )
    for words in elect:
        choose(model_path, words.format("S1", 1, "S2"))
    choose(model_path, "C1 asks S1")
    assert model_path.view.servers["S1"].log.last_index == 2
    choose(model_path, "S1 crashes")
    choose(model_path, "S1 restarts")
    assert model_path.view.servers["S1"].log.last_index == 1
    choose(model_path, "S1's disk")

    for words in (
        "S2 times out",
        "S2's disk",
        "deliver RequestVote(term 2, last entry 0 of term 0) S2 -> S3",
        "S3's disk",
    ):
        choose(model_path, words)
    for words in (
        "deliver RequestVoteReply(term 2",
        "S2's disk",
        "deliver AppendEntries(term 2, entries up to 1 after 0) S2 -> S1",
    ):
        choose(model_path, words)
    assert model_path.view.servers["S1"].log[1].term == 2
    choose(model_path, "S1 crashes")
    choose(model_path, "S1 restarts")
    assert model_path.view.servers["S1"].log[1].term == 1
    assert not check_trace(model_path.trace, model_path.config)


def test_server_that_refuses_its_disk_stays_down() -> None:
    model_path = ModelPath(
        Bounds(terms=1, crashes=1, slow_disks=True, rules=PLANTED_BUGS["15"].rules),
        [0, 0, 5, 1, 5, 0, 0, 0, 5, 1, 5, 2, 4, 5, 1, 5, 4, 4, 3],
    )
    choose(model_path, "S3 restarts")
    assert re.search("2 entries are committed.*log ends", str(model_path.view.servers["S3"].halted))
    assert "S3 restarts" in model_path.enabled


@pytest.mark.slow
@pytest.mark.parametrize("slow_disks", [False, True])
@pytest.mark.parametrize("seed", sample(range(20), every=4))
def test_trace_checks_hold_on_random_paths(seed: int, slow_disks: bool) -> None:
    random, model_path = Random(seed), ModelPath(replace(ALL_KINDS, slow_disks=slow_disks))
    while len(model_path.path) < 150 and model_path.enabled:
        model_path.choose(random.randrange(len(model_path.enabled)))
    assert not check_trace(model_path.trace, model_path.config)
    assert model_path.view.at_ms == model_path.now_ms == 10.0 * len(model_path.path)
    assert [event.at_ms for event in model_path.trace] == sorted(
        event.at_ms for event in model_path.trace
    )


# ---- invalid arguments


@pytest.mark.parametrize(
    "make, sentence",
    [
        (lambda: Bounds(size=0), "servers from 1 to 9"),
        (lambda: Bounds(terms=-1), "terms=-1 .*0 or more"),
        (lambda: Bounds(crashes=True), "crashes=True must be a whole number"),
        (lambda: Bounds(rules=None), "rules .*all servers"),
        (lambda: Bounds(rules={"S1": Rules()}), "all servers, .*, not a dict$"),
        (
            lambda: Bounds(rules=Rulebook(by_server={"S2": Rules()})),
            "same rules.*S2",
        ),
        (lambda: Bounds(slow_disks=1), "slow_disks=1 must be True or False"),
        (lambda: Bounds(config=PRODUCTION), "pre_vote must be False.*time"),
        (
            lambda: Bounds(config=replace(UNTIMED, snapshot_every=5)),
            "models do not include snapshots",
        ),
        (lambda: explore("a model"), "must be Bounds"),
        (lambda: explore(Bounds(), limit=0), "limit=0 .*1 or more"),
        (lambda: ModelPath(Bounds(), [99]), r"no step 99 after \[\].* 3\b"),
        (lambda: ModelPath(Bounds(), ["x"]), "no step 'x'"),
    ],
)
def test_invalid_arguments_are_refused(make, sentence: str) -> None:
    with pytest.raises(ConfigError, match=sentence):
        make()


def test_empty_path_has_no_step_to_take_back() -> None:
    with pytest.raises(ControlError, match=r"no step .*back"):
        ModelPath(Bounds()).back()


def test_unknown_type_has_no_canonical_form() -> None:
    with pytest.raises(TypeError, match="cannot be compared"):
        canonicalize(object())


class HasUnknownState(Server):
    """A server with a field that has no canonical form."""

    def start(self) -> None:
        self.unknown = object()
        super().start()


def test_fields_of_a_server_subclass_are_part_of_its_state() -> None:
    with pytest.raises(TypeError, match="cannot be compared"):
        explore(Bounds(rules=Rulebook(server=HasUnknownState)))


def test_a_result_is_true_only_if_the_search_has_passed() -> None:
    assert explore(Bounds(size=2, terms=1, commands=0))
    assert not explore(Bounds(rules=PLANTED_BUGS["3"].rules, commands=0))
    with pytest.raises(UnknownOutcomeError, match="incomplete"):
        bool(explore(Bounds(), limit=10))
