"""The lease policy, and what invariants, `history`, the lab, fuzzing and the EDN export say."""

from collections.abc import Callable
from pathlib import Path

import pytest
from helpers.histories import read_edn
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.leases import LeasePolicy
from raftcore.checks.linearizability import Verdict, check, history
from raftcore.checks.violation import Violation
from raftcore.cluster.api.cluster import AnyRules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.fuzz import Counterexample
from raftcore.fuzz.runner import replay
from raftcore.recording import Recording
from raftcore.user_code.rulebook import CORRECT
from raftcore.vocabulary.actions import SetTimers, TimeOut
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.events import (
    Acted,
    ClockRateChanged,
    Completed,
    ConfigChanged,
    Created,
    TimerSet,
)
from widgets.play.frame import Frame
from widgets.play.run_checker import RunChecker
from widgets.views.checks.checks_panel import ChecksPanel

LEASES = Config(
    election_timeout_ms=(300.0, 315.0),
    heartbeat_ms=20.0,
    delay_ms=(0.1, 0.1),
    sync_ms=0.0,
    reads=ReadMode.LEASE,
    client_sessions=False,
    client_retry_ms=60.0,
    max_clock_drift=0.1,
    check_quorum=True,
    leader_guard=True,
)


def stale_lease_read(slow: float, fast: float) -> Cluster:
    """An isolated leader with a slow clock answers a read after another leader has committed a
    write.
    """
    cluster = Cluster(3, 8, LEASES)
    cluster.run_for(3_000)
    old = cluster.leader
    others = [name for name in cluster.server_ids if name != old]
    cluster.set_clock_rate(old, slow)
    for name in others:
        cluster.set_clock_rate(name, fast)
    cluster.run_for(1_000)
    cluster.isolate(old)
    run_until_view(
        cluster, lambda view: any(leader.id != old for leader in view.leaders), limit_ms=400
    )
    new = next(leader.id for leader in cluster.view.leaders if leader.id != old)
    cluster.submit("SET x 2", client="C1", through=new)
    cluster.run_for(1.5)
    cluster.submit(Get("x"), client="C2", through=old)
    cluster.run_for(2)
    return cluster


def verdicts(cluster: Cluster, folder: Path, rules: AnyRules = None) -> dict[str, bool]:
    """Whether the run is correct, according to each part of the lab that checks runs."""
    cluster.recording.to_edn(folder / "run.edn")
    cluster.recording.save(folder / "run.parquet")
    loaded = Recording.load(folder / "run.parquet")
    return {
        "violations": not cluster.violations,
        "recorded violations": not len(loaded.violations),
        "history": check(history(cluster)).verdict is Verdict.LINEARIZABLE,
        "recorded history": check(history(loaded)).verdict is Verdict.LINEARIZABLE,
        "EDN": check(read_edn(folder / "run.edn")).verdict is Verdict.LINEARIZABLE,
        "lab": not RunChecker(cluster).report_at(len(cluster.trace), paused=True).violations,
        "lab of the recording": not RunChecker(loaded)
        .report_at(len(cluster.trace), paused=True)
        .violations,
        "hunt": replay(cluster.scenario, rules, "Linearizability", cluster.now_ms) is None,
    }


@pytest.mark.parametrize("slow, fast", [(0.7736, 1.0), (1 / 1.1, 1.1)])
def test_a_stale_read_with_a_wrong_clock_is_not_linearizable_but_no_fault_of_raft(
    slow: float, fast: float, tmp_path: Path
) -> None:
    cluster = stale_lease_read(slow, fast)
    read = history(cluster)[-1]
    assert (read.command, read.value, read.stale) == (Get("x"), None, True)
    said = verdicts(cluster, tmp_path)
    passing_parts = {part for part, is_correct in said.items() if is_correct}
    assert passing_parts == {"violations", "recorded violations", "hunt"}


@pytest.mark.slow
@pytest.mark.parametrize("number", ["27a", "27b", "27c", "27d", "28", "38"])
def test_every_part_finds_a_wrong_lease_while_clocks_are_within_the_drift(
    number: str, tmp_path: Path
) -> None:
    bug = PLANTED_BUGS[number]
    cluster = bug.reproduce()
    said = verdicts(cluster, tmp_path, bug.rules)
    assert said == dict.fromkeys(said, False)


def test_reads_before_a_clock_was_changed_are_still_checked(tmp_path: Path) -> None:
    bug = PLANTED_BUGS["27a"]
    cluster = bug.reproduce()
    cluster.set_clock_rate("S1", 0.1)
    cluster.run_for(500)
    said = verdicts(cluster, tmp_path, bug.rules)
    assert said == dict.fromkeys(said, False)


# ---- when leases are guaranteed


class Clocks:
    """The clocks and timers of three servers.

    hold: whether leases were guaranteed during the last for_ms.
    """

    def __init__(self, config: Config = LEASES) -> None:
        self.leases = LeasePolicy(("S1", "S2", "S3"), config)
        self.now_ms = 0.0

    def rate(self, server: str, rate: float) -> None:
        self.leases.absorb(ClockRateChanged(self.now_ms, server, rate))

    def create(self, server: str) -> None:
        self.leases.absorb(Created(self.now_ms, server))

    def set_timer(self, server: str) -> None:
        self.leases.absorb(TimerSet(self.now_ms, server, self.now_ms + 1_000))

    def time_out(self, server: str) -> None:
        self.leases.absorb(Acted(self.now_ms, TimeOut(self.now_ms, server)))

    def let_run(self, server: str, remaining_ms: float) -> None:
        self.leases.absorb(Acted(self.now_ms, SetTimers(self.now_ms, {server: remaining_ms})))

    def change_timeouts(self, shortest_ms: float) -> None:
        self.leases.absorb(
            ConfigChanged(
                self.now_ms, replace(PRODUCTION, election_timeout_ms=(shortest_ms, 9_000.0))
            )
        )

    def hold(self, for_ms: float = 0.0) -> bool:
        return self.leases.held_since(self.now_ms - for_ms)


LEASE_MS = 300 / 1.1


@pytest.mark.parametrize(
    "happens, holds",
    [
        (lambda run: run.rate("S1", 1), True),
        (lambda run: run.rate("S1", 1.1), True),
        (lambda run: run.rate("S1", 1 / 1.1), True),
        (lambda run: run.rate("S1", 1.2), False),
        (lambda run: (run.rate("S1", 1.06), run.rate("S2", 1 / 1.06)), False),
        (lambda run: (run.rate("S1", 1.06), run.rate("S1", 1), run.rate("S2", 0.95)), True),
        (lambda run: (run.rate("S1", 1.2), run.rate("S1", 1)), False),
        (
            lambda run: (*(run.rate(name, 1.1) for name in ("S1", "S2", "S3")), run.create("S4")),
            True,
        ),
        (
            lambda run: (
                *(run.rate(name, rate) for rate in (1.1, 1.2) for name in ("S1", "S2", "S3")),
                run.create("S4"),
            ),
            False,
        ),
        (lambda run: run.time_out("S1"), False),
    ],
    ids=[
        "true",
        "faster",
        "slower",
        "too fast",
        "two apart",
        "one after the other",
        "for a while",
        "new",
        "new and too slow",
        "jump",
    ],
)
def test_leases_hold_while_clocks_are_within_the_drift(
    happens: Callable[[Clocks], object], holds: bool
) -> None:
    clocks = Clocks()
    happens(clocks)
    assert clocks.hold() is holds


@pytest.mark.parametrize(
    "waited_ms, rate, holds",
    [(299, 1.0, False), (300, 1.0, True), (299, 1.1, True), (300, 0.95, False)],
)
def test_a_forced_timeout_after_the_shortest_election_timeout_is_harmless(
    waited_ms: float, rate: float, holds: bool
) -> None:
    clocks = Clocks()
    clocks.rate("S1", rate)
    clocks.set_timer("S1")
    clocks.now_ms += waited_ms
    clocks.set_timer("S2")
    clocks.time_out("S1")
    assert clocks.hold() is holds


@pytest.mark.parametrize(
    "remaining_ms, holds", [(0, False), (199, False), (200, True), (900, True)]
)
def test_a_timer_that_was_set_counts_as_a_forced_timeout_at_its_end(
    remaining_ms: float, holds: bool
) -> None:
    clocks = Clocks()
    clocks.set_timer("S1")
    clocks.now_ms += 100
    clocks.let_run("S1", remaining_ms)
    assert clocks.hold() is holds


@pytest.mark.parametrize(
    "trouble",
    [
        lambda run: run.time_out("S1"),
        lambda run: run.let_run("S1", 20),
        lambda run: (run.rate("S1", 2), run.rate("S1", 1)),
    ],
    ids=["jump", "timer", "rate"],
)
@pytest.mark.parametrize("rate", [1.0, 1 / 1.1])
def test_leases_hold_again_after_all_earlier_ones_have_expired(
    trouble: Callable[[Clocks], object], rate: float
) -> None:
    clocks = Clocks()
    clocks.rate("S2", rate)
    trouble(clocks)
    clocks.now_ms += LEASE_MS / rate - 1
    assert not clocks.hold()
    clocks.now_ms += 2
    assert clocks.hold()
    assert not clocks.hold(for_ms=2)


def test_a_forced_timeout_makes_no_wrong_clock_right() -> None:
    clocks = Clocks()
    clocks.rate("S1", 2)
    clocks.time_out("S2")
    clocks.now_ms += 10_000
    assert not clocks.hold()


def test_leases_hold_again_at_the_end_of_the_last_one() -> None:
    clocks = Clocks(replace(PRODUCTION, election_timeout_ms=(300, 600), max_clock_drift=0))
    clocks.time_out("S1")
    clocks.now_ms = 300
    assert clocks.hold()
    assert not clocks.hold(for_ms=1)


def test_a_slower_clock_delays_the_time_when_leases_hold_again() -> None:
    clocks = Clocks()
    clocks.time_out("S1")
    clocks.now_ms += LEASE_MS - 100
    clocks.rate("S3", 1 / 1.1)
    clocks.now_ms += 109
    assert not clocks.hold()
    clocks.now_ms += 2
    assert clocks.hold()


@pytest.mark.parametrize("shortest_ms", [100, 300, 900])
def test_other_timeouts_keep_leases_valid_and_change_their_length(shortest_ms: float) -> None:
    clocks = Clocks()
    clocks.change_timeouts(shortest_ms)
    assert clocks.hold()
    clocks.set_timer("S1")
    clocks.now_ms += shortest_ms - 1
    clocks.time_out("S1")
    assert not clocks.hold()
    clocks.now_ms += shortest_ms / 1.1 - 1
    assert not clocks.hold()
    clocks.now_ms += 2
    assert clocks.hold()


def test_longer_timeouts_delay_the_time_when_leases_hold_again() -> None:
    clocks = Clocks()
    clocks.time_out("S1")
    clocks.now_ms += LEASE_MS - 100
    clocks.change_timeouts(600)
    clocks.now_ms += 199
    assert not clocks.hold()
    clocks.now_ms += 2
    assert clocks.hold()


# ---- the checks panel


def pause_at(cluster: Cluster, position: int) -> dict:
    checked = RunChecker(cluster).report_at(position, paused=True)
    return ChecksPanel().view_state(
        Frame(view=cluster.trace.view_after(position), check_report=checked)
    )


def test_the_lab_reports_a_stale_lease_read_and_why_raft_allows_it() -> None:
    cluster = stale_lease_read(0.5, 1.0)
    old = next(event.server for event in cluster.trace if isinstance(event, ClockRateChanged))
    other = next(name for name in cluster.server_ids if name != old)
    picture = pause_at(cluster, len(cluster.trace))
    assert picture["history"]["state"] == "broken"
    (violation,) = picture["broken"]
    assert violation["sentence"] == Mentions("C2 GET x … contradicts earlier … no … x")
    said = picture["unchecked"]
    assert said["title"] == Mentions("not guarantee 1 lease read")
    assert said["sentence"] == Mentions(
        f"clock … {old} … rate 0.5 … {other} … rate 1 … differ … max_clock_drift=0.1"
    )
    answer = violation["events"][-1]
    assert isinstance(cluster.trace[answer["position"]], Completed)
    assert pause_at(cluster, answer["position"])["unchecked"] is None


def test_a_playing_lab_counts_the_lease_reads_that_raft_does_not_guarantee() -> None:
    cluster = stale_lease_read(0.5, 1.0)
    said = RunChecker(cluster).report_at(len(cluster.trace), paused=False).unsafe_lease_reads
    assert said
    assert said.reads == 1


def test_checked_reads_and_stale_reads_are_not_reported() -> None:
    cluster = stale_lease_read(1.0, 1.0)
    cluster.submit(Get("x", ReadMode.STALE), client="C3")
    cluster.run_for(50)
    assert pause_at(cluster, len(cluster.trace))["unchecked"] is None


def test_a_forced_election_is_the_reason() -> None:
    clocks = Clocks()
    assert clocks.leases.violated_because == ""
    clocks.set_timer("S2")
    clocks.now_ms += 120
    clocks.time_out("S2")
    assert clocks.leases.violated_because == Mentions(
        "S2 … forced … 120 ms … timer … set … shortest … 300 ms"
    )


# ---- fuzzing


def test_a_generated_test_follows_the_policy() -> None:
    cluster = stale_lease_read(0.7736, 1.0)
    broken = Violation("Linearizability", cluster.now_ms, "", (), ())
    names: dict[str, Callable[[], None]] = {}
    exec(
        Counterexample(
            8, cluster.scenario, broken, len(cluster.scenario.actions), CORRECT
        ).as_test(),
        names,
    )
    names["test_the_run_with_seed_8"]()


@pytest.mark.parametrize("at_ms, guaranteed", [(249.0, False), (250.0, True)])
def test_timer_that_could_have_run_out_by_itself_breaks_no_lease(
    at_ms: float, guaranteed: bool
) -> None:
    policy = LeasePolicy(("S1",), PRODUCTION)
    policy.absorb(TimerSet(100.0, "S1", 300.0))
    policy.absorb(Acted(at_ms, TimeOut(at_ms, "S1")))
    assert policy.held_since(at_ms) is guaranteed
