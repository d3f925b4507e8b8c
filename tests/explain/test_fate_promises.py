"""What the lab says about entries and elections comes true, in random runs with all faults.

The claims are collected at every moment, and compared with all that happens later. For a longer
search, set FATE_RUNS to the number of runs.
"""

import os
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from random import Random

import pytest
from helpers.figure_8 import play_figure_8_to_c, play_from_c_to_d
from helpers.seeds import seeds

from raftcore import Cluster, by_hand
from raftcore.checks import Fate, can_win, committed_as, entry_fate, fate_text
from raftcore.errors import ConditionNotReached
from raftcore.explain.connectivity import has_enough_support
from raftcore.fuzz.runs.guided_run import run_type_of
from raftcore.trace.fold import apply_event
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.quorum import is_quorum

RUNS = int(os.environ.get("FATE_RUNS", "50"))
SEEDS = seeds(RUNS, weekly=3 * RUNS)
BATCH = 50

FateRule = Callable[[ClusterView, ServerId, Index], Fate | None]
WinRule = Callable[[ClusterView], tuple[ServerId, ...] | None]

CHANGES_FATES = (
    ev.Started,
    ev.EntriesAppended,
    ev.Synced,
    ev.ProgressChanged,
    ev.Committed,
    ev.Applied,
    ev.Restarted,
)


class BrokenPromise(AssertionError):
    pass


def require(condition: object, promise: str, view: ClusterView) -> None:
    if not condition:
        raise BrokenPromise(f"at {view.at_ms} ms: {promise}")


def holds(server: ServerView, index: Index, term: Term) -> bool:
    log = server.log
    return log.base_index < index <= log.last_index and log.term_at(index) == term


class Promises:
    """The claims of one run so far. `seen` counts the claims that were put to the test."""

    def __init__(self, fate_of: FateRule, winners_of: WinRule) -> None:
        self.fate_of = fate_of
        self.winners_of = winners_of
        self.seen: Counter[str] = Counter()
        self.safe: dict[tuple[Index, Term], Term] = {}
        """For each safe entry, the latest term that had a leader when it was first called safe."""
        self.doomed: set[tuple[Index, Term]] = set()
        self.committed: dict[Index, Entry] = {}
        self.skipped: set[Index] = set()
        self.winners: set[tuple[ServerId, ...]] = set()
        """All claims since the last action or election."""
        self.leader_term = 0

    def check(self, cluster: Cluster) -> None:
        view = cluster.trace.view_after(0)
        fates_may_differ = False
        for event in cluster.trace:
            if event.at_ms > view.at_ms:  # a moment is complete
                self._collect_winners(view)
                if fates_may_differ:
                    self._collect_fates(view)
                fates_may_differ = False
            view = apply_event(view, event)
            if view.entry_history is None:  # the promises end with Raft's assumptions
                self.seen["runs with a bad disk"] += 1
                return
            self._compare(view, event)
            fates_may_differ |= isinstance(event, CHANGES_FATES)

    def _compare(self, view: ClusterView, event: ev.Event) -> None:
        match event:
            case ev.RoleChanged() if event.role is LEADER:
                self._elected(view, view.servers[event.server])
            case ev.Committed():
                log = view.servers[event.server].log
                for index in range(len(self.committed) + 1, event.index + 1):
                    self.committed[index] = log[index]
                    is_doomed = (index, log[index].term) in self.doomed
                    require(not is_doomed, f"entry {index} is never committed", view)
            case ev.Applied(repeated=True):
                self.skipped.add(event.index)
            case ev.Acted() if not isinstance(event.action, Submit):
                self.winners.clear()
            case ev.Halted():
                self.winners.clear()

    def _elected(self, view: ClusterView, leader: ServerView) -> None:
        for (index, term), since_term in self.safe.items():
            if leader.current_term > since_term and index > leader.log.base_index:
                self.seen["safe, and a later leader"] += index not in self.committed
                require(holds(leader, index, term), f"every later leader has entry {index}", view)
        for winners in self.winners:
            self.seen["elections"] += 1
            require(leader.id in winners, f"only {winners} can win, not {leader.id}", view)
        self.winners.clear()
        self.leader_term = max(self.leader_term, leader.current_term)

    def _collect_winners(self, view: ClusterView) -> None:
        winners = self.winners_of(view)
        if winners is not None:
            self.winners.add(winners)

    def _collect_fates(self, view: ClusterView) -> None:
        for server, index in recent_entries(view):
            key = index, server.log.term_at(index)
            fate = self.fate_of(view, server.id, index)
            if fate is Fate.WILL_BE_OVERWRITTEN:
                self.seen["will be overwritten"] += key not in self.doomed
                self.doomed.add(key)
                require(key not in self.safe, f"entry {index} stays safe", view)
            elif fate in (Fate.SAFE, Fate.COMMITTED, Fate.SKIPPED):
                self.safe.setdefault(key, self.leader_term)
                require(key not in self.doomed, f"entry {index} will be overwritten", view)
            if self.fate_of is entry_fate:
                self._check_facts(view, server, index, fate)

    def _check_facts(
        self, view: ClusterView, server: ServerView, index: Index, fate: Fate | None
    ) -> None:
        entry = server.log[index]
        is_committed = self.committed.get(index) == entry
        is_called_committed = fate in (Fate.COMMITTED, Fate.SKIPPED)
        require(is_called_committed == is_committed, f"entry {index} is {fate}", view)
        is_skipped = is_committed and index in self.skipped
        require((fate is Fate.SKIPPED) == is_skipped, f"entry {index} is {fate}", view)
        if fate in (Fate.SKIPPED, Fate.WILL_BE_OVERWRITTEN):
            require(len(fate_text(view, server.id, index)) <= 115, "a short text", view)
            if effect := committed_as(view, server.id, index):
                self.seen[f"{fate}, with a copy"] += 1
                other = self.committed[effect]
                is_same = (
                    other.client_id == entry.client_id
                    and other.sequence_num == entry.sequence_num
                    and other.command == entry.command
                )
                require(is_same and effect not in self.skipped, f"it took effect as {effect}", view)


def recent_entries(view: ClusterView) -> Iterator[tuple[ServerView, Index]]:
    """The last entry that each server has applied, and those after it, each with one holder.

    Of a long tail, only the entries at its two ends.
    """
    found: set[tuple[Index, Term]] = set()
    for server in view.servers.values():
        known = server.last_applied if server.alive else server.lost_commit_index
        tail = range(max(server.log.base_index + 1, known), server.log.last_index + 1)
        for index in sorted({*tail[:3], *tail[-3:]}):
            key = index, server.log.term_at(index)
            if key not in found:
                found.add(key)
                yield server, index


def random_run(seed: int) -> Cluster:
    """A run of a hunt, followed by the crash of its leader and time for an election."""
    run = run_type_of(seed)(seed, checks=False)
    with suppress(ConditionNotReached):
        run.run()
    cluster = run.cluster
    if leader := cluster.view.latest_leader:
        cluster.crash(leader.id)
    cluster.run_for(2 * cluster.config.election_timeout_ms[1])
    return cluster


def check_runs(
    seeds: range, fate_of: FateRule = entry_fate, winners_of: WinRule = can_win
) -> Counter[str]:
    seen: Counter[str] = Counter()
    for seed in seeds:
        promises = Promises(fate_of, winners_of)
        try:
            promises.check(random_run(seed))
        except BrokenPromise as broken:
            broken.add_note(f"in random_run({seed})")
            raise
        seen += promises.seen
    return seen


def test_the_promises_hold_in_a_few_runs() -> None:
    assert check_runs(range(5))["elections"]


@pytest.mark.slow
@pytest.mark.parametrize("first_seed", SEEDS[::BATCH])
def test_the_promises_hold(first_seed: int) -> None:
    seen = check_runs(range(first_seed, first_seed + BATCH))
    print(dict(seen))
    assert seen["elections"]
    assert seen["will be overwritten"]


# ---- logs that were given


def random_logs(random: Random) -> dict[ServerId, str]:
    """Any logs that `Cluster` accepts, even if no elections could have led to them."""
    written: list[list[Term]] = [[]]
    for term in range(1, random.randint(3, 7)):
        before = random.choice(written)
        written += [[*before, term], [*before, term, term]]
    names = [f"S{number + 1}" for number in range(random.choice([1, 2, 3, 3, 4, 5, 5, 7]))]
    return {name: " ".join(map(str, random.choice(written))) for name in names}


def possible_first_leaders(logs: dict[ServerId, str]) -> Iterator[ServerView]:
    """Each server that commits its log if it is the first to time out."""
    for name in logs:
        cluster = by_hand(logs)
        cluster.time_out(name)
        cluster.run_for(300)
        if cluster.view.servers[name].commit_index:
            yield cluster.view.servers[name]


def run_with_brief_leaders(logs: dict[ServerId, str], random: Random) -> Cluster:
    """Leaders lose power while they repair the logs one entry at a time, as in Figure 8."""
    cluster = by_hand(logs, entries_per_message=1)
    for name in random.choices(list(logs), k=8):
        cluster.time_out(name)
        cluster.run_for(random.uniform(2, 8) * cluster.config.delay_ms[1])
        cluster.crash(name)
        cluster.restart(name)
        cluster.run_for(20)
    return cluster


def test_a_given_entry_is_open_exactly_if_the_election_decides_its_fate() -> None:
    seen: set[Fate | None] = set()
    for seed in SEEDS:
        logs = random_logs(Random(seed))
        view = by_hand(logs).view
        leaders = list(possible_first_leaders(logs))
        for server, index in recent_entries(view):
            term = server.log.term_at(index)
            kept = {holds(leader, index, term) for leader in leaders}
            fate = entry_fate(view, server.id, index)
            seen.add(fate)
            where = f"entry {index} of {server.id} in {logs}"
            if all(holds(other, index, term) for other in view.servers.values()):
                assert fate is Fate.SAFE, where
            elif kept == {True}:
                assert fate in (Fate.SAFE, None), where
            elif kept == {False}:
                assert fate in (Fate.WILL_BE_OVERWRITTEN, None), where
            else:
                assert fate is Fate.OPEN, where
    assert seen == {Fate.SAFE, Fate.OPEN, Fate.WILL_BE_OVERWRITTEN, None}


def test_the_promises_hold_from_random_logs() -> None:
    seen: Counter[str] = Counter()
    for seed in SEEDS[: len(SEEDS) // 3]:
        random = Random(seed)
        promises = Promises(entry_fate, can_win)
        promises.check(run_with_brief_leaders(random_logs(random), random))
        seen += promises.seen
    print(dict(seen))
    assert seen["safe, and a later leader"]
    assert seen["will be overwritten"]


# ---- the test finds wrong rules


def safe_on_a_majority(view: ClusterView, server: ServerId, index: Index) -> Fate:
    term = view.servers[server].log.term_at(index)
    holders = {
        other.id
        for other in view.servers.values()
        if holds(other, index, term) and other.synced_index >= index
    }
    return Fate.SAFE if is_quorum(view.servers[server].configuration, holders) else Fate.OPEN


def winners_by_present_logs(view: ClusterView) -> tuple[ServerId, ...] | None:
    if view.leaders:
        return None
    return tuple(server.id for server in view.servers.values() if has_enough_support(view, server))


def test_figure_8_breaks_the_promise_that_an_entry_on_a_majority_is_safe() -> None:
    cluster = play_figure_8_to_c()
    play_from_c_to_d(cluster)
    Promises(entry_fate, can_win).check(cluster)
    with pytest.raises(BrokenPromise, match="every later leader has entry 2"):
        Promises(safe_on_a_majority, can_win).check(cluster)


@pytest.mark.slow
def test_random_runs_break_the_promise_that_an_entry_on_a_majority_is_safe() -> None:
    with pytest.raises(BrokenPromise, match="every later leader has"):
        check_runs(range(300), fate_of=safe_on_a_majority)


@pytest.mark.slow
def test_random_runs_break_a_promise_that_ignores_messages_in_flight() -> None:
    with pytest.raises(BrokenPromise, match="can win"):
        check_runs(range(300), winners_of=winners_by_present_logs)
