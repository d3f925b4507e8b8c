"""An attempt is judged as the run grows, and each moment keeps its own judgement."""

from msgspec.structs import replace

from raftcore import Cluster
from raftcore.course.challenges import CHALLENGES
from raftcore.course.challenges.attempt import Attempt
from raftcore.course.challenges.challenge import LIMIT_MS, Judge, Start
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import Event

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
