"""Reports and errors show the values that decide a call, and none of the lab's internals."""

import re
from random import Random

import pytest
from helpers.node_states import leader
from solutions.exercises import changed, compiled, solutions
from solutions.exercises import start_election as election_texts

from raftcore import Rules
from raftcore.consensus import SnapshotTransfer
from raftcore.course.grading import EXERCISES, grade
from raftcore.course.grading.explaining_rules import ExerciseRules
from raftcore.course.grading.grade import Comparison
from raftcore.course.grading.path_listing import MAX_ROWS, record_path
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.grading.solution import Solution
from raftcore.errors import RuleError
from raftcore.user_code.rules.departure_text import difference_table
from raftcore.user_code.rules.guard import guarded
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import ClientRequest, Entry

INTERNALS = re.compile(r"\\x|at_ms=|sequence_num=-|extra=|learners_next|\d\.\d\d|<\w+\.\w+:")


def random_value(random: Random, me: object, depth: int = 0) -> object:
    chunk = InstallSnapshot(2, "S1", 5, 2, data=random.randbytes(30))
    values: list[object] = [
        me,
        chunk,
        SnapshotTransfer(chunk),
        bytearray(chunk.data),
        random.uniform(1, 999),
        Entry(2, Set("x", "1"), "C1", -1, at_ms=random.uniform(1, 999)),
        ClientRequest("C1", -1, Set("x", "1")),
    ]
    if depth < 2:
        items = [random_value(random, me, depth + 1) for _ in range(2)]
        cycle = [*items]
        cycle.append(cycle)
        values += [items, tuple(items), {"key": items[0]}, cycle]
    return random.choice(values)


@pytest.mark.parametrize("use", ["voted_for", "votes", "current_term", "send"])
def test_an_error_shows_any_value_without_internals(use: str) -> None:
    random = Random(use)

    def rule(me):
        value = random_value(random, me)
        if use == "send":
            me.send("S2", [value])
        else:
            setattr(me, use, value)

    for _ in range(50):
        with pytest.raises(RuleError) as caught:
            guarded(Rules(start_election=rule)).start_election(leader())
        sentence, _, _ = str(caught.value).partition(" (defined in ")
        assert not INTERNALS.search(sentence), sentence


def comparison(number: str, function) -> Comparison:
    return Comparison(EXERCISES[number], Solution(EXERCISES[number], function))


@pytest.mark.slow
@pytest.mark.parametrize(
    "change, text",
    [
        (("me.voted_for = me.id", "me.voted_for = me"), r"wrote me.voted_for = me; it must be"),
        (("me.votes = {me.id}", "me.votes.add(me.id)"), r"me.votes = \{'S.*Raft leaves \{'S\d'\}"),
        (("{me.id}", "frozenset({me.id})"), r"= frozenset\(\{'S\d'\}\); it must be a set"),
    ],
)
def test_a_value_looks_as_the_student_would_write_it(change: tuple[str, str], text: str) -> None:
    function = compiled("values.py", changed(election_texts.SOURCE, change), "start_election")
    assert re.search(text, comparison("02", function).first_difference)


@pytest.mark.slow
def test_a_chunk_is_listed_with_its_offset_and_the_bytes_so_far() -> None:
    for name, function in solutions("09", "SLIPS"):
        inputs, _, _ = comparison("09", function).path().partition("The lines that ran")
        assert "offset=" in inputs, name
    starter = compiled("starter.py", EXERCISES["09"].given, "answer_install_snapshot")
    inputs, _, _ = comparison("09", starter).path().partition("The lines that ran")
    assert "offset=0" in inputs
    assert "incoming_snapshot=" in inputs


@pytest.mark.slow
def test_a_repeated_command_is_shown_with_its_session_and_rafts_answer() -> None:
    exercise = EXERCISES["07"]
    starter = Solution(exercise, lambda _session, _entry: None)
    wrong_calls = [call for call in recorded_calls(exercise) if call.expected["returned"]]
    assert wrong_calls
    for call in wrong_calls:
        departure = call.departure(starter.call(call))
        explanation = ExerciseRules().explainer(exercise.rule, (call.me, call.request))(departure)
        assert explanation
        assert explanation.state[0][0] == ("session.sequence_num" if call.me else "session")
        [row] = difference_table(departure)
        assert re.match("success" if call.expected["returned"].ok else "fail|refusal", row.expected)


@pytest.mark.slow
def test_a_run_without_no_ops_says_so(capsys: pytest.CaptureFixture[str], tmp_path) -> None:
    report = grade(answer_read=dict(solutions("08", "WRONG"))["does not wait for a commit"])
    report.to_html(tmp_path / "run.html")
    assert report.counterexample
    assert ("no no-op" in capsys.readouterr().out) != report.counterexample.scenario.config.no_op


def test_a_long_listing_keeps_its_last_lines() -> None:
    source = "def count(total):\n" + "    total += 1\n" * 2 * MAX_ROWS + "    return total\n"
    _, path = record_path(compiled("count.py", source, "count"), lambda copy: copy(0))
    assert len(path.rows) == MAX_ROWS
    assert "return total" in path.rows[-1]


@pytest.mark.slow
def test_a_vote_for_the_whole_state_scores_like_another_vote_of_a_wrong_type() -> None:
    def points(vote: str) -> float:
        source = changed(election_texts.SOURCE, ("me.voted_for = me.id", f"me.voted_for = {vote}"))
        return grade(start_election=compiled("values.py", source, "start_election")).points

    assert points("me") == points("3") > 0
