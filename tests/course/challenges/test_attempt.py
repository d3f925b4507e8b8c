"""An attempt is judged as the run grows, and each moment keeps its own judgement."""

import pytest
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster
from raftcore.course import ChallengeSpec, verify
from raftcore.course.challenges import CHALLENGES
from raftcore.course.challenges.attempt import Attempt
from raftcore.course.challenges.challenge import LIMIT_MS, Judge, Start
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import LOG_TOO_SHORT, Event, Halted

CHALLENGE = CHALLENGES["Two leaders"]


def test_each_event_is_read_once() -> None:
    seen: list[Event] = []

    def judge(start: ClusterView) -> Judge:
        while True:
            event, view = yield "it goes on"
            assert view.at_ms == event.at_ms
            seen.append(event)

    run = CHALLENGE.start(3)
    start = Start(replace(CHALLENGE, judge=judge), run)
    attempt = Attempt(start, run)
    for _ in range(5):
        run.run_for(100)
        attempt.judgement_at(len(run.trace))
        attempt.judgement_at(len(run.trace) // 2)
    assert seen == run.trace[start.position :]
    assert len(attempt._judgements) == 1  # what did not change is not kept again


def test_a_run_that_does_not_count_is_compared_once() -> None:
    start, other = Start(CHALLENGE, CHALLENGE.start(3)), Cluster(5, 4)
    other.run_for(2_000)
    attempt = Attempt(start, other)
    texts = {attempt.judgement_at(start.position + more).text for more in range(1, 9)}
    [text] = texts
    assert "different seed" in text
    assert len(attempt._judgements) == 2


def test_a_challenge_ends_after_a_minute() -> None:
    run = CHALLENGE.start(3)
    start = Start(CHALLENGE, run)
    run.run_for(LIMIT_MS + 100)
    late = Attempt(start, run).judgement_at(len(run.trace))
    assert late.over
    assert "60 simulated seconds" in late.text


def with_two_writes(seed: int) -> Cluster:
    cluster = Cluster(size=3, seed=seed)
    cluster.client("C1").set("x", 1)
    cluster.client("C1").set("paid", "yes")
    cluster.run_for(100)
    return cluster


def test_a_store_between_two_entries_of_one_step_solves_nothing() -> None:
    def lacks_a_write(view: ClusterView) -> bool:
        return any(set(leader.encoded_store) == {"x"} for leader in view.leaders)

    spec = ChallengeSpec(start=with_two_writes, goal="Lose a write.", solved=lacks_a_write)
    run = with_two_writes(1)
    for name in run.server_ids:
        run.crash(name)
        run.restart(name)
    run.run_until_converged()
    assert not verify(run, spec)


def test_a_state_between_two_actions_at_one_time_counts() -> None:
    spec = ChallengeSpec(
        start=with_two_writes, goal="Crash S1.", solved=lambda view: not view.servers["S1"].alive
    )
    run = with_two_writes(1)
    run.crash("S1")
    run.restart("S1")
    judgement = verify(run, spec)
    assert (judgement.solved, judgement.actions) == (True, 1)


@pytest.mark.parametrize("delay_ms", [(10, 20), (10, 10)])
def test_a_judge_sees_only_states_between_steps(delay_ms: tuple[int, int]) -> None:
    seen: list[ClusterView] = []

    def judge(start: ClusterView) -> Judge:
        while True:
            _, view = yield "it goes on"
            seen.append(view)

    run = Cluster(size=3, seed=1, config=PRODUCTION.replace(delay_ms=delay_ms))
    attempt = Attempt(Start(ChallengeSpec(start=with_two_writes, goal="", judge=judge), run), run)
    run.start_workload()
    run.run_for(10)
    for act in (run.pause, run.resume, run.crash, run.restart, run.isolate):
        act("S1")
        run.run_for(200)
    replay = Cluster.from_scenario(run.scenario)
    shown = [replay.view]
    while len(replay.trace) < len(run.trace):
        replay.step()
        shown.append(replay.view)
    for position in range(len(run.trace) + 1):
        attempt.judgement_at(position)
    assert seen[-1] == run.trace.view()
    assert all(view in shown for view in seen)


def test_a_halt_after_lost_entries_is_not_a_refusal_to_start() -> None:
    challenge = CHALLENGES["Damaged disk"]
    start = Start(challenge, challenge.start(1))
    judge = start.new_judge()
    status = next(judge)
    halt = Halted(start.at_ms, "S1", f"{LOG_TOO_SHORT}: it ends at index 1")
    assert judge.send((halt, start.view)) == status
