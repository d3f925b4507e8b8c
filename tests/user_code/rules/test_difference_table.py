"""A mistake in any exercise is a table of short values, which differ in every row."""

import re

import pytest
from solutions.exercises import COMMON_MISTAKES, solutions

from raftcore import FIGURE_2, AppendEntriesReply, Cluster, Rules
from raftcore.checks.violation import RuleDifference
from raftcore.course.grading import EXERCISES
from raftcore.course.grading.recorded_calls import case_of, recorded_calls
from raftcore.course.grading.solution import Solution
from raftcore.facts.departures import differing_effects
from raftcore.user_code.rulebook import Rulebook
from raftcore.user_code.rules.departure_text import difference_table, given_values

PYTHON_REPR = re.compile(r"\w\(|\w=|[{<]|[\[(]'")


@pytest.mark.slow
@pytest.mark.parametrize("number", EXERCISES)
def test_every_wrong_call_has_rows_that_differ_and_hold_no_repr(number: str) -> None:
    exercise = EXERCISES[number]
    calls = {case_of(exercise, call): call for call in recorded_calls(exercise)}.values()
    mistakes = [
        Solution(exercise, function)
        for kind in ("WRONG", "SLIPS", "CONSTANT")
        for name, function in solutions(number, kind)
        if name not in COMMON_MISTAKES
    ]
    texts = set()
    for call in calls:
        texts.update(*given_values(call.request))
        for mistake in mistakes:
            actual = mistake.call(call)
            rows = difference_table(call.departure(actual))
            assert bool(rows) == any(differing_effects(call.expected, actual))
            assert all(row.actual != row.expected for row in rows)
            texts.update(*rows)
    assert texts
    assert [text for text in texts if not text or PYTHON_REPR.search(text)] == []


def test_the_table_has_the_answer_the_state_and_the_request_but_no_hints() -> None:
    def refuse(me, request):
        return AppendEntriesReply(me.current_term, me.id, False)

    rules = Rulebook(everywhere=Rules(answer_append_entries=refuse), reference=Rules())
    cluster = Cluster(3, config=FIGURE_2, rules=rules)
    cluster.time_out("S1")
    cluster.run_for(100)

    difference = cluster.rule_difference
    assert isinstance(difference, RuleDifference)
    assert difference.values[0] == ("answer.success", "False", "True")
    assert ("leader_id", "None", "S1") in difference.values
    assert not any("reason" in row.name or "conflict" in row.name for row in difference.values)
    assert ("leader_id", "S1") in difference.given
