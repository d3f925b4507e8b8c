"""After an interrupt or an exception, a run equals its scenario or refuses to continue."""

import gc
import signal
from collections.abc import Callable
from contextlib import suppress
from random import Random

import pytest
from helpers.interrupt_at_line import at_line, fail, handler, interrupt, lines_of
from helpers.needs import needs_posix
from helpers.replayed import is_repeatable
from helpers.samples import sample

from raftcore import Cluster, Rules
from raftcore.errors import ControlError, IncompleteStepError, RuleError
from raftcore.vocabulary.basic_types import Role

MOMENTS = 30
"""Lines at which each method is interrupted, spread over all that it executes."""


def has_leader(cluster: Cluster) -> bool:
    return cluster.leader is not None


def act_in_many_ways(cluster: Cluster) -> None:
    cluster.partition({"S1", "S2"}, {"S3"})
    with suppress(ControlError):  # a change may be under way, from before an interrupt
        cluster.add_server()
    cluster.cut("S1", "S2")
    cluster.heal()


WAYS: dict[str, Callable[[Cluster], object]] = {
    "run_for": lambda cluster: cluster.run_for(400),
    "run_to": lambda cluster: cluster.run_to(cluster.now_ms + 400),
    "step": lambda cluster: [cluster.step() for _ in range(40)],
    "run_until": lambda cluster: cluster.run_until(
        lambda: has_leader(cluster) and cluster.now_ms > 900
    ),
    "a client": lambda cluster: cluster.client("C1").set("x", 1),
    "actions": act_in_many_ways,
    "a fork": lambda cluster: cluster.fork().run_for(100),
    "violations": lambda cluster: (cluster.run_for(200), cluster.violations),
    "a recording": lambda cluster: (cluster.run_for(200), cluster.recording.events),
}


def made() -> Cluster:
    cluster = Cluster(3, 4)
    cluster.run_for(500)
    return cluster


def all_moments(way: Callable[[Cluster], object]) -> list[int]:
    """The lines at which to interrupt, the same in every run of the test."""
    cluster = made()
    lines = lines_of(lambda: way(cluster))
    return sorted(Random(lines).sample(range(1, lines), min(MOMENTS, lines - 1)))


def moments(way: Callable[[Cluster], object]) -> list[int]:
    return sample(all_moments(way), every=5, start=2)


def is_begun_by(cluster: Cluster, whole: Cluster) -> bool:
    return whole.trace.to_bytes().startswith(cluster.trace.to_bytes())


@pytest.mark.slow
@pytest.mark.parametrize("way", WAYS.values(), ids=WAYS)
def test_an_interrupted_run_equals_its_scenario(way: Callable[[Cluster], object]):
    before = signal.getsignal(signal.SIGINT)
    for line in moments(way):
        cluster = made()
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            way(cluster)
        assert signal.getsignal(signal.SIGINT) is before
        cluster.run_for(50)
        way(cluster)
        assert is_repeatable(cluster), f"interrupted at line {line}"
        assert len(cluster.recording.events) == len(cluster.trace)


@pytest.mark.slow
@pytest.mark.parametrize("way", WAYS.values(), ids=WAYS)
def test_after_an_exception_a_run_refuses_to_continue_or_equals_its_scenario(
    way: Callable[[Cluster], object],
):
    def is_refused_after(line: int) -> bool:
        cluster = made()
        restored = handler(signal.SIGINT, signal.default_int_handler)  # any line may fail
        with restored, pytest.raises(MemoryError), at_line(line, fail):
            way(cluster)
        try:
            cluster.run_for(50)
            way(cluster)
        except IncompleteStepError:
            assert is_begun_by(cluster, cluster.fork()), f"broken off at line {line}"
            return True
        assert is_repeatable(cluster), f"broken off at line {line}"
        assert len(cluster.recording.events) == len(cluster.trace)
        return False

    refusals = [is_refused_after(line) for line in moments(way)]
    if not any(refusals) and way is not WAYS["a fork"]:
        # The sample changes with every line of the product, and may miss the simulation's steps.
        assert any(is_refused_after(line) for line in all_moments(way))


@needs_posix("SIGALRM")
def test_timer_interrupts_change_no_run():
    # an interrupt is lost where Python can't raise, as in a callback of the garbage collector
    rang: list[int] = []

    def boom(*_: object) -> None:
        rang.append(seed)
        interrupt()

    before = signal.signal(signal.SIGALRM, boom)
    gc.disable()
    try:
        for seed in range(30):
            cluster = Cluster(5, seed)
            with suppress(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.002 + seed / 5_000)
                while seed not in rang:
                    cluster.run_for(500)
            cluster.run_for(500)
            assert is_repeatable(cluster)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)
        gc.enable()


def test_an_interrupt_ends_a_run_after_the_current_call():
    seen: list[float] = []

    def answer(me, request):
        seen.append(request.term)
        if len(seen) == 1:
            interrupt()
        return Rules().answer_request_vote(me, request)

    cluster = Cluster(3, 4, rules=Rules(answer_request_vote=answer))
    with pytest.raises(KeyboardInterrupt):
        cluster.run_for(10_000)
    assert len(seen) == 1
    cluster.run_for(1_000)
    assert cluster.leader


# ---- a run that was broken off


def mistaken(me, request):
    if request.term == 1:
        raise ZeroDivisionError("a student's mistake")
    return Rules().answer_request_vote(me, request)


@pytest.fixture
def broken() -> Cluster:
    cluster = Cluster(3, 4, rules=Rules(answer_request_vote=mistaken))
    with pytest.raises(RuleError, match="ZeroDivisionError"):
        cluster.run_for(1_000)
    return cluster


def test_a_broken_run_refuses_to_continue_and_says_why(broken: Cluster, subtests: pytest.Subtests):
    before, actions = broken.trace.to_bytes(), broken.scenario.actions
    sentence = (
        r"interrupted .* ms \(RuleError: .* ZeroDivisionError: a student's mistake \(line "
        r".*\)\).* fork\(at_ms=\d+\)"
    )
    calls = {
        "run_for(1)": lambda: broken.run_for(1),
        "run_for(0)": lambda: broken.run_for(0),
        "run_to": lambda: broken.run_to(broken.now_ms),
        "step": broken.step,
        "run_until": lambda: broken.run_until(has_leader),
        "set": lambda: broken.client("C1").set("x", 1),
        "submit": lambda: broken.submit("SET x 1"),
        "crash": lambda: broken.crash("S1"),
        "heal": broken.heal,
        "create_server": broken.create_server,
    }
    for case, go_on in calls.items():
        with subtests.test(case), pytest.raises(IncompleteStepError, match=sentence):
            go_on()
    assert (broken.trace.to_bytes(), broken.scenario.actions) == (before, actions)


def test_a_broken_run_can_be_viewed_and_forked_at_an_earlier_time(broken: Cluster):
    assert broken.view.at_ms == broken.now_ms
    assert any(server.role is Role.CANDIDATE for server in broken.view.servers.values())
    assert broken.violations == ()
    assert len(broken.recording.events) == len(broken.trace)
    assert "run_to" in broken.as_code() or "run_for" in broken.as_code()
    fork = broken.fork(at_ms=int(broken.now_ms) - 1)
    assert fork.trace.to_bytes() == broken.trace.to_bytes()[: len(fork.trace.to_bytes())]
    with pytest.raises(RuleError, match="ZeroDivisionError"):
        fork.run_for(10)


def test_a_refused_action_does_not_break_a_run():
    cluster = Cluster(3, 4)
    cluster.crash("S1")
    with pytest.raises(ControlError):
        cluster.crash("S1")
    cluster.run_for(1_000)
    assert is_repeatable(cluster)


def test_a_rule_that_returns_a_wrong_type_breaks_the_run():
    cluster = Cluster(3, 4, rules=Rules(answer_request_vote=lambda _me, _ask: None))
    with pytest.raises(RuleError):
        cluster.run_for(1_000)
    with pytest.raises(IncompleteStepError, match="RuleError: the rule answer_request_vote"):
        cluster.run_for(1)


def test_a_rule_can_not_run_its_own_cluster():
    held: list[Cluster] = []

    def answer(me, request):
        held[0].run_for(1)

    held.append(Cluster(3, 4, rules=Rules(answer_request_vote=answer)))
    with pytest.raises(RuleError, match="a step is still running"):
        held[0].run_for(1_000)
