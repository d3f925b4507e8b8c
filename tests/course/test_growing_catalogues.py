"""A student's questions and points stay the same when a catalogue grows."""

import pytest
from msgspec.structs import replace

from raftcore.bugs import PLANTED_BUGS
from raftcore.course import QUESTIONS
from raftcore.course.grading.exercise import PLAIN, PLAIN_FAULTS
from raftcore.course.grading.grading_run import GradingRun
from raftcore.fuzz.runs.focus import FOCUSES
from raftcore.trace.identity import run_digest
from raftcore.vocabulary.commands import VERBS


def test_a_new_planted_bug_changes_no_question(monkeypatch):
    def scenarios():
        questions = [question for question in QUESTIONS.values() if question.lab == 10]
        return [question.start(seed).scenario for question in questions for seed in range(20)]

    before = scenarios()
    for number in range(100, 120):
        monkeypatch.setitem(
            PLANTED_BUGS, str(number), replace(PLANTED_BUGS["25"], number=str(number))
        )
    assert scenarios() == before


@pytest.mark.parametrize("catalogue", [FOCUSES, VERBS], ids=["focus", "verb"])
def test_an_addition_to_the_hunt_changes_no_run_of_the_grader(monkeypatch, catalogue):
    def digest(seed):
        run = GradingRun(seed, faults=PLAIN_FAULTS, config=PLAIN, checks=False)
        run.run()
        return run_digest(run.cluster.trace)

    before = list(map(digest, range(6)))
    for number, value in enumerate(list(catalogue.values())):
        monkeypatch.setitem(catalogue, f"new {number}", value)
    assert list(map(digest, range(6))) == before
