"""The moment and the runs that a lab shows."""

from random import Random

import pytest
from helpers.frame_list import FrameList
from helpers.playheads import forked, recorded

from raftcore import Cluster, Rules
from raftcore.errors import ConfigError, ControlError, RuleError
from widgets.play.branch import Branch, moment_after, moment_before
from widgets.play.frame import Frame, LabState
from widgets.play.frame_source import MAX_EVENTS, FrameSource
from widgets.play.playhead import CATCH_UP_MS, Playhead


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(2_000)
    return cluster


# ---- moments


def test_the_playhead_follows_the_end_until_it_is_moved_and_again_when_it_is_moved_behind_the_end(
    cluster: Cluster,
):
    head = Playhead(cluster)
    cluster.run_for(10)
    assert head.shown_ms == 2_010
    head.go_to(500)
    cluster.run_for(10)
    assert head.shown_ms == 500
    head.go_to(5_000)
    cluster.run_for(10)
    assert head.shown_ms == cluster.now_ms == 2_030


@pytest.mark.parametrize("at_ms", [-1, float("nan"), "now", None])
def test_an_invalid_time_is_refused_and_the_moment_stays(cluster: Cluster, at_ms: object):
    head = Playhead(cluster)
    head.go_to(500)
    with pytest.raises(ConfigError, match="not a time"):
        head.go_to(at_ms)  # type: ignore[arg-type]  # wrong on purpose
    assert head.shown_ms == 500


@pytest.mark.parametrize("position", [-1, 10**9, "3", None, True])
def test_an_invalid_position_is_refused(cluster: Cluster, position: object):
    with pytest.raises(ConfigError, match="no event"):
        Playhead(cluster).go_to_event(position)


def test_the_moment_of_an_event_includes_all_events_of_the_same_time(cluster: Cluster):
    head = Playhead(cluster)
    for position in (0, 17, len(cluster.trace) // 2):
        head.go_to_event(position)
        at_ms = cluster.trace[position].at_ms
        assert head.shown_ms == at_ms
        assert cluster.trace.position_at(head.shown_ms) > position


def test_steps_visit_every_event_time_and_change_nothing(cluster: Cluster):
    before, now_ms = cluster.trace.to_bytes(), cluster.now_ms
    instants = sorted({event.at_ms for event in cluster.trace})
    head = Playhead(cluster)
    there = []
    while head.shown_ms > 0:
        head.step_back()
        there.append(head.shown_ms)
    assert there == [*reversed(instants[:-1])]

    again = []
    while head.shown_ms < instants[-1]:
        head.step_forward()
        again.append(head.shown_ms)
    assert again == instants[1:]
    assert (cluster.trace.to_bytes(), cluster.now_ms) == (before, now_ms)


def eventful_run(seed: int) -> Cluster:
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    leader = cluster.run_until_elected()
    cluster.submit("SET x 1")
    cluster.run_for(random.uniform(0, 150))
    cluster.crash(leader)
    cluster.run_to(1_000)
    return cluster


def stops_forward(head: Playhead) -> list[float]:
    head.go_to(0)
    stops = [0.0]
    while head.next_notable():
        stops.append(head.shown_ms)
    return stops


@pytest.mark.parametrize("is_comparing", [False, True])
@pytest.mark.parametrize("seed", range(3))
def test_stepping_back_visits_the_stops_of_stepping_forward_in_reverse(
    seed: int, is_comparing: bool
):
    runs = [eventful_run(seed + 10 * side).recording for side in range(1 + is_comparing)]
    own_stops = {at_ms for run in runs for at_ms in stops_forward(Playhead(run))}
    head = Playhead(runs[0])
    head.compare(runs[-1])
    stops = stops_forward(head)
    assert stops == sorted(own_stops)
    assert len(stops) > 10
    for stop_ms in reversed(stops[:-1]):
        head.previous_notable()
        assert head.shown_ms == stop_ms


def test_no_moment_is_before_the_beginning_or_after_the_end(cluster: Cluster):
    assert (moment_before(cluster, 0), moment_before(Cluster(), 0)) == (0, 0)
    assert moment_after(cluster, cluster.now_ms) == cluster.now_ms


def test_time_in_the_past_replays_the_run_and_at_the_end_continues_it(cluster: Cluster):
    head, before = Playhead(cluster), len(cluster.trace)
    head.go_to(1_990)
    assert head.advance(5)
    assert (head.shown_ms, cluster.now_ms, len(cluster.trace)) == (1_995, 2_000, before)
    assert head.advance(5)
    assert (head.shown_ms, cluster.now_ms, len(cluster.trace)) == (2_000, 2_000, before)
    assert head.advance(100)
    assert head.shown_ms == cluster.now_ms == 2_100


def test_a_step_at_the_end_executes_the_next_event(cluster: Cluster):
    head, before = Playhead(cluster), len(cluster.trace)
    head.step_forward()
    assert len(cluster.trace) > before
    assert head.shown_ms == cluster.now_ms


def test_a_recording_stops_at_its_end(cluster: Cluster):
    run = recorded(cluster)
    head = Playhead(run)  # type: ignore[arg-type]  # Recorded is typed loosely
    assert head.shown_ms == 0
    head.go_to_end()
    cluster.run_for(500)  # the trace grows, the recording does not
    assert not head.advance(10)
    with pytest.raises(ControlError, match="the recording ends here"):
        head.step_forward()
    assert head.shown_ms == 2_000
    assert head.view == cluster.trace.view_at(2_000)
    head.step_back()
    head.step_forward()
    assert head.shown_ms <= 2_000


# ---- forks


def test_a_fork_continues_from_the_moment_shown_and_its_parent_does_not_change(cluster: Cluster):
    before = cluster.trace.to_bytes()
    head = Playhead(cluster)
    head.go_to(700)
    fork = forked(head)
    assert (fork.now_ms, head.shown_ms, head.is_comparing) == (700, 700, True)
    parent = head.runs[0]
    assert (head.run, cluster.trace) == (cluster, fork.trace)
    assert head.compared.branch.run.trace is parent.trace
    head.advance(100)
    assert (fork.now_ms, head.moments[1].at_ms) == (800, 800)
    assert parent.trace.to_bytes() == before


def test_a_fork_of_a_recording_is_a_cluster_with_the_same_past(cluster: Cluster):
    head = Playhead(recorded(cluster))  # type: ignore[arg-type]  # Recorded is typed loosely
    head.go_to(700)
    fork = forked(head)
    past = cluster.trace[: cluster.trace.position_at(700)]
    assert fork.trace[: len(past)] == past
    assert head.accepts_actions(head.main)
    assert not head.accepts_actions(head.compared)


def test_a_shorter_compared_run_is_shown_at_its_end_and_catches_up(cluster: Cluster):
    head = Playhead(cluster)
    head.go_to(700)
    fork = forked(head)
    head.select(1)
    head.go_to_end()
    assert (head.shown_ms, head.moments[1].at_ms) == (2_000, 700)
    head.advance(20)
    assert fork.now_ms == 700 + CATCH_UP_MS  # at most this at once, since the lock is held
    for _ in range(10):
        head.advance(20)
    assert fork.now_ms == cluster.now_ms == 2_220


def test_selecting_a_run_keeps_the_moment_and_compares_it_with_the_run_before(cluster: Cluster):
    head = Playhead(cluster)
    head.go_to(900)
    forked(head)
    head.go_to(400)
    forked(head)
    assert [(one.number, one.parent and one.parent.number, one.at_ms) for one in head.branches] == [
        (1, None, 0),
        (2, 1, 900),
        (3, 2, 400),
    ]
    head.select(1)
    assert (head.main.branch.number, head.compared.branch.number, head.shown_ms) == (1, 3, 400)
    head.select(2)
    assert (head.main.branch.number, head.compared.branch.number) == (2, 1)
    head.stop_comparing()
    assert [moment.branch for moment in head.moments] == [head.main.branch]
    with pytest.raises(ConfigError, match="no run 9"):
        head.select(9)


# ---- frames


def frames_of(source: FrameSource) -> list[Frame]:
    observer = FrameList()
    source.observers.append(observer)
    return observer.frames


def test_a_frame_has_the_new_events_and_after_a_discontinuity_the_latest_ones(cluster: Cluster):
    source = FrameSource(Branch(1, cluster))
    frames = frames_of(source)
    trace = cluster.trace
    for at_ms in (1_000, 1_020, 400, 500):
        source.publish(source.moment_at(at_ms), LabState(), lambda act: act())
    positions = [trace.position_at(at_ms) for at_ms in (1_000, 1_020, 400, 500)]
    assert [frame.position for frame in frames] == positions
    assert [frame.discontinuity for frame in frames] == [1, 1, 2, 2]
    begins = [0, positions[0], 0, positions[2]]
    assert [frame.events for frame in frames] == [
        tuple(trace[begin:end]) for begin, end in zip(begins, positions, strict=True)
    ]
    assert all(frame.past for frame in frames)


def test_the_events_of_a_frame_are_bounded():
    cluster = Cluster(size=5, seed=2)
    while len(cluster.trace) <= 2 * MAX_EVENTS:
        cluster.run_for(1_000)
    source = FrameSource(Branch(1, cluster))
    frames = frames_of(source)
    for at_ms in (0, cluster.now_ms):
        source.publish(source.moment_at(at_ms), LabState(), lambda act: act())
    assert frames[1].events == tuple(cluster.trace[-MAX_EVENTS:])
    assert (frames[1].discontinuity, frames[1].past) == (2, False)


def test_a_compared_run_that_a_rule_has_ended_does_not_stop_the_selected_one(cluster: Cluster):
    def broken(_me: object, _request: object):
        raise LookupError

    ended = Cluster(size=3, seed=2, rules=Rules(answer_request_vote=broken))
    with pytest.raises(RuleError):
        ended.run_for(2_000)
    head = Playhead(cluster)
    head.compare(ended)
    assert head.advance(100)
    assert [moment.at_ms for moment in head.moments] == [2_100, ended.now_ms]
