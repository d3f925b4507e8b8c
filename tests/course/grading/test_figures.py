"""The paper's figures, played with a solution on every server."""

import pytest
from helpers.solutions import solutions

from raftcore.course.grading import EXERCISES
from raftcore.course.grading.figures import first_wrong_play
from raftcore.course.grading.solution import Solution


def test_a_commit_by_counting_old_entries_changes_the_end_of_figure_8() -> None:
    exercise = EXERCISES["06"]
    wrong = Solution(exercise, dict(solutions("06", "WRONG"))["counts old terms"])
    assert first_wrong_play(exercise, wrong) == (
        "Figure 8 (§5.4.2) ends with S1 as leader of term 4 with the log 1 2 4 and commitIndex 2. "
        "In Raft it ends as leader of term 4 with the log 1 2 4 and commitIndex 0."
    )


@pytest.mark.slow
def test_all_right_solutions_play_the_figures() -> None:
    for number, exercise in EXERCISES.items():
        for _, function in solutions(number, "RIGHT"):
            assert first_wrong_play(exercise, Solution(exercise, function)) == ""
