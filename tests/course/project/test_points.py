"""The project's points follow how much of Raft works."""

import os
import re
from itertools import accumulate

import pytest
from helpers import node_mistakes as mistakes
from helpers import project_part_1
from helpers.course_seeds import SEEDS
from helpers.plain_raft import PlainRaft
from msgspec.structs import replace

from raftcore.conformance import check_node, suite
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.course import grade_project, load_raft
from raftcore.course.lab_files import LABS
from raftcore.course.project import PARTS, no_points, points
from raftcore.vocabulary.errors import ConfigError, ControlError

PROJECT = LABS / "project"
IS_COURSE_CHECK = "COURSE_TOOLS" in os.environ
ORDER = {
    20: [(mistakes.DoesNotLoadVote, "elections")],  # nothing restarts there
    19: [(mistakes.SendsWholeLog, "replication"), (mistakes.AnswersEachReply, "elections")],
    17: [
        (mistakes.StaleHeartbeatResetsTimer, "elections"),
        (mistakes.DeposedLeaderWithoutTimer, "elections"),
        (mistakes.GlobalRandom, "elections"),
    ],
    14: [
        (mistakes.AnswersEachReply, "replication"),
        (mistakes.NoHeartbeats, "elections"),
        (mistakes.KeepsVote, "elections"),
        (mistakes.CandidateWithoutTimer, "elections"),
        (mistakes.NeverGoesBack, "replication"),
        (mistakes.NeverSendsSnapshot, "snapshots"),
    ],
    8: [
        (mistakes.DoesNotSaveVote, "elections"),
        (mistakes.DoesNotSaveTerm, "elections"),
        (mistakes.VotesTwice, "elections"),
        (mistakes.HalfIsMajority, "elections"),
        (mistakes.IgnoresLogsInVotes, "replication"),
        (mistakes.TrustsStaleReplies, "replication"),
        (mistakes.AlwaysTruncates, "replication"),
        (mistakes.CommitsEarlierTerms, "persistence"),
        (mistakes.DoesNotLoadVote, "persistence"),
        (mistakes.InstallsOldSnapshot, "snapshots"),
    ],
    0: [(mistakes.FixedTimeout, "elections"), (mistakes.AppliesFromZero, "replication")],
}
"""Wrong Rafts from the least to the most severe, and the part in which they are graded."""


def points_of(node, part, seed=0):
    return grade_project(node, part, seed, cores=1).points


@pytest.mark.parametrize("part", PARTS.values(), ids=PARTS)
def test_the_notebook_lists_the_scenarios_and_the_points(part):
    text = (PROJECT / part.notebook).read_text(encoding="utf-8")
    assert re.findall(r'"\| ([\w-]+) \| ([^|]*\.) \|', text) == [
        (name, one.description) for name, one in SCENARIOS.items() if one.part == part.name
    ]
    [rule] = re.findall("The worst failure.*", text)
    possible = accumulate((worth for _, worth, _ in points.CRITERIA), initial=0)
    assert list(map(int, re.findall(r"\d+", rule))) == sorted(possible, reverse=True)


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS if IS_COURSE_CHECK else [0])
def test_the_model_solution_gets_all_points(seed):
    assert [points_of(PlainRaft, part, seed) for part in PARTS] == [20] * 4


@pytest.mark.slow
@pytest.mark.parametrize("part", PARTS)
def test_the_starter_gets_nothing(part):
    assert points_of(load_raft(PROJECT / "raft.py"), part) == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "node, solved, following",
    [
        (project_part_1.Raft, "elections", "replication"),
        (mistakes.WithoutRestarts, "replication", "persistence"),
        (mistakes.WithoutSnapshots, "persistence", "snapshots"),
    ],
)
def test_a_part_needs_nothing_of_the_next_and_earns_nothing_there(node, solved, following):
    assert (points_of(node, solved), points_of(node, following)) == (20, 0)


@pytest.mark.slow
@pytest.mark.parametrize(
    "node, part, wanted",
    [
        (node, part, wanted)
        for wanted, rafts in ORDER.items()
        for node, part in (rafts if IS_COURSE_CHECK else rafts[:1])
    ],
)
def test_the_points_follow_severity(node, part, wanted):
    assert points_of(node, part) == wanted


@pytest.mark.parametrize(
    "node, cause",
    [(mistakes.DoesNotSaveVote, "Vote Once"), (mistakes.NoHeartbeats, "Does not send heartbeats")],
)
def test_one_criterion_names_the_cause_without_servers_and_times(node, cause):
    criteria = grade_project(node, "elections", cores=1).criteria
    assert [criterion.cause for criterion in criteria if criterion.cause] == [cause]


@pytest.mark.slow
def test_the_first_failure_is_shrunk_only_when_it_is_asked_for(monkeypatch, tmp_path):
    shrunk = []

    def watched(*arguments, shrink=True, **options):
        shrunk.append(shrink)
        return check_node(*arguments, shrink=shrink, **options)

    monkeypatch.setattr(points, "check_node", watched)
    report = grade_project(mistakes.CountsRepeatedVotes, "elections", cores=1)
    assert re.match(r"no-majority: .* not a majority", report.first_difference)
    assert not any(shrunk)

    found = report.counterexample
    assert len(found.scenario.actions) < found.actions
    assert found.cluster().violations[0].property == found.violation.property
    report.to_html(tmp_path / "replay.html")


@pytest.mark.slow
def test_an_endless_loop_is_not_run_again_to_shrink_it(monkeypatch):
    loops = []

    class Endless(PlainRaft):
        def on_message(self, source, message):
            loops.append(self.id)
            while True:
                pass

    monkeypatch.setattr(suite, "with_long_timeout", lambda rules: replace(rules, timeout_s=0.3))
    report = grade_project(Endless, "elections", cores=1)
    assert loops
    loops.clear()
    assert "has not returned" in str(report.counterexample.violation)
    assert not loops


@pytest.mark.slow
def test_a_report_with_all_points_says_why_it_has_no_run_to_show():
    report = grade_project(project_part_1.Raft, "elections", cores=1)
    with pytest.raises(ControlError, match=r"no run to show.*no mistake"):
        report.show()


def test_a_node_that_does_not_start_gets_no_points_and_its_line():
    class Broken(PlainRaft):
        def on_start(self, saved):
            raise KeyError

    report = grade_project(Broken, "elections", cores=1)
    assert re.search(r"KeyError.*line \d+ of .*test_points.py", report.first_difference)
    assert report.grade == no_points("elections", report.first_difference)
    assert (report.points, report.max_points, report.counterexample) == (0, 20, None)


def test_an_unknown_part_is_refused_with_the_names_of_the_parts():
    with pytest.raises(ConfigError, match=r"'random' is not a part .* elections, replication"):
        grade_project(PlainRaft, "random")
