"""A model solution that is changed in one place loses only the criteria that this place serves."""

from collections.abc import Iterator

import pytest
from helpers.samples import sample
from solutions.exercises import compiled, sources
from solutions.exercises.places import LOOP_PLACES, PLACES, Place

from raftcore.course import EXERCISES
from raftcore.course.grading.grade import Comparison
from raftcore.course.grading.solution import Solution

MIN_SHARE = 0.95
"""Some changes must cost more: for example, a function that never acts gets no points at all."""


def all_places() -> Iterator[tuple[str, str, Place]]:
    """Each place, after the number of its exercise and the text of its solution."""
    for number, places in PLACES.items():
        source = next(text for name, text in sources(number, "RIGHT") if name.startswith("as in"))
        for place in places:
            yield number, source, place
    loop = dict(sources("06", "RIGHT"))["with a loop over the indexes"]
    for place in LOOP_PLACES:
        yield "06", loop, place


def lost_criteria(number: str, source: str) -> list[str]:
    exercise = EXERCISES[number]
    solution = Solution(exercise, compiled("changed solution", source, exercise.rule))
    return [result.name for result in Comparison(exercise, solution).results() if not result.points]


@pytest.mark.slow
def test_nearly_all_changes_lose_only_the_criteria_of_their_place() -> None:
    all_changes = [
        (number, source, place, mistake)
        for number, source, place in all_places()
        for mistake in place.mistakes
    ]
    changes = sample(all_changes, every=5)
    unfair_losses = []
    for number, source, place, mistake in changes:
        names = lost_criteria(number, place.source_with(source, mistake))
        if not all(name.startswith(tuple(place.criteria)) for name in names):
            unfair_losses.append(f"{number}: {mistake} for {place.text} loses {names}")
    assert 1 - len(unfair_losses) / len(changes) >= MIN_SHARE, "\n".join(unfair_losses)
