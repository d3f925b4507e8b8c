"""What a student sees of the run behind a report."""

import pytest
from solutions.exercises import answer_install_snapshot, changed, compiled, start_election

from raftcore import Cluster, Rules
from raftcore.consensus import Reason, Result
from raftcore.course import grade
from raftcore.course.grading import EXERCISES, Report
from raftcore.course.grading.explaining_rules import ExerciseRules
from raftcore.course.grading.grade import no_points
from raftcore.user_code.rulebook import Rulebook


def test_a_mistake_without_a_run_is_said_and_raises_nothing(capsys):
    report = Report(no_points(EXERCISES["09"], "It is wrong."), lambda: None)
    assert report.show() is None
    assert capsys.readouterr().out == "No run was found to show. It is wrong.\n"


@pytest.mark.slow
def test_a_snapshot_with_a_gap_is_reported_in_the_words_of_the_notebook():
    texts = answer_install_snapshot
    source = changed(texts.SOURCE, texts.WRONG["installs despite a gap"])
    report = grade(answer_install_snapshot=compiled("gap.py", source, "answer_install_snapshot"))
    assert report.points == 12
    assert "me.snapshot" not in str(report)
    assert "synced_index" not in str(report)


def test_a_field_that_ends_up_wrong_is_among_the_given_values():
    source = changed(start_election.SOURCE, ("me.votes = {me.id}", "me.votes.add(me.id)"))
    rules = Rules(start_election=compiled("votes.py", source, "start_election"))
    cluster = Cluster(5, rules=Rulebook(everywhere=rules, reference=ExerciseRules()))
    cluster.partition(["S1", "S2"])
    cluster.run_for(3_000)
    assert "me.votes" in dict(cluster.rule_difference.given)


@pytest.mark.slow
def test_a_run_that_ends_in_harm_says_when_and_why_the_function_goes_wrong(tmp_path, capsys):
    def ignores_expiry(session, entry):
        if session is None or entry.sequence_num > session.sequence_num:
            return None
        if entry.sequence_num == session.sequence_num:
            return Result(session.ok, session.value, repeated=True)
        return Result(False, repeated=True, reason=Reason.OVERTAKEN)

    grade(answer_repeated_command=ignores_expiry).to_html(tmp_path / "run.html")
    notice = capsys.readouterr().out
    assert "the session has expired" in notice
    assert "first violates Client Integrity" in notice
