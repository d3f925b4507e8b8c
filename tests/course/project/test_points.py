"""The project's points follow how much of Raft works."""

import os
import re
from functools import cache
from itertools import combinations

import pytest
from helpers import node_mistakes as mistakes
from helpers import node_variants as variants
from helpers import rare_mistakes
from helpers.course_seeds import SEEDS
from helpers.partial_grades import graded_only
from helpers.paths import ROOT
from helpers.samples import sample
from msgspec.structs import replace
from solutions import project_part_1
from solutions.plain_raft import PlainRaft

from raftcore._support.lab_files import LABS
from raftcore.conformance import check_node, script
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.course import grade_project
from raftcore.course.project import PARTS, no_points, points
from raftcore.course.project.parts import weights_of
from raftcore.course.project.tested_rules import TESTED_RULES
from raftcore.errors import ConfigError, ControlError
from raftcore.nodes import AppendEntries, RequestVote, Role
from raftcore.nodes.protocol import Output, State
from raftcore.nodes.wire import output_from_json, to_json
from raftcore.user_code.rulebook import Rulebook

PROJECT = LABS / "project"
IS_COURSE_CHECK = "COURSE_TOOLS" in os.environ
DOCUMENTED = re.findall(
    r"\| `(\w+)` \| .* \| (\d+) \| (\d+) \| (\d+) \|",
    (ROOT / "docs/teach/reference/project.md").read_text(encoding="utf-8"),
)
PAIRS = [
    ("replication", mistakes.CommitsEarlierTerms, mistakes.NeverGoesBack),
    ("elections", mistakes.DoesNotSaveTerm, mistakes.HeartbeatKeepsTimer),
    ("elections", mistakes.CountsStaleVotes, mistakes.CandidateWithoutTimer),
]
COMBINED = {
    "elections": (
        mistakes.CountsStaleVotes,
        mistakes.DoesNotSaveVote,
        mistakes.NoHeartbeats,
        mistakes.DeposedLeaderWithoutTimer,
    ),
    "replication": (
        mistakes.CommitsEarlierTerms,
        mistakes.IgnoresPrevLogTerm,
        rare_mistakes.CountsOldReplies,
        mistakes.FollowerDoesNotSaveLog,
    ),
    "persistence": (mistakes.DoesNotLoadVote, mistakes.CommitsEarlierTerms, mistakes.NeverGoesBack),
    "snapshots": (
        mistakes.InstallsOldSnapshot,
        mistakes.NeverSendsSnapshot,
        rare_mistakes.VotesWithoutSnapshot,
    ),
}
MORE_PAIRS = [(part, *two) for part, nodes in COMBINED.items() for two in combinations(nodes, 2)]
DESIGNS = (
    variants.PreVoteRaft,
    variants.CheckQuorumRaft,
    variants.OneEntryRaft,
    *variants.CORRECT_NODES[1:],
)


@cache
def grade_of(node, part):
    """The grade of a faulty Raft. Only `make course-check` waits the full time if it is stuck."""
    with pytest.MonkeyPatch.context() as patch:
        if not IS_COURSE_CHECK:
            patch.setattr(script, "LIMIT_MS", 4_000)
        return grade_project(node, part, cores=1).grade


def points_of(node, part):
    return grade_of(node, part).points


@cache
def report_of(node, part, seed=0):
    return grade_project(node, part, seed, cores=1)


@pytest.mark.parametrize("part", PARTS.values(), ids=PARTS)
def test_the_notebook_lists_the_scenarios_and_the_points(part):
    text = (PROJECT / part.notebook).read_text(encoding="utf-8")
    assert re.findall(r'"\| ([\w-]+) \| ([^|]*\.) \|', text) == [
        (name, one.description) for name, one in SCENARIOS.items() if one.part == part.name
    ]
    [rule] = re.findall("Each scenario is worth.*", text)
    numbers = part.points_per_scenario, weights_of(part.name)["safety"]
    assert tuple(map(int, re.findall(r" (\d+)", rule))) == numbers
    assert tuple(re.findall(r"`([\w-]+)`", rule)) == part.safety_scenarios


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS if IS_COURSE_CHECK else [0])
def test_the_model_solution_gets_all_points(seed):
    grades = [report_of(PlainRaft, part, seed).grade for part in PARTS]
    assert [grade.points for grade in grades] == [20] * 4
    if seed == 0:
        assert [grade.not_reached for grade in grades] == [()] * 4


@pytest.mark.slow
@pytest.mark.parametrize(
    "node, solved, following",
    sample(
        [
            (project_part_1.Raft, "elections", "replication"),
            (mistakes.WithoutRestarts, "replication", "persistence"),
            (mistakes.WithoutSnapshots, "persistence", "snapshots"),
        ],
        every=3,
    ),
)
def test_a_part_needs_nothing_of_the_next_and_earns_nothing_there(node, solved, following):
    grade = report_of(node, solved).grade
    assert (grade.points, grade.not_reached) == (20, ())
    assert points_of(node, following) == 0


@pytest.mark.slow
@pytest.mark.parametrize("node", DESIGNS if IS_COURSE_CHECK else DESIGNS[:1])
def test_other_correct_designs_get_all_points(node):
    assert [report_of(node, part).points for part in PARTS] == [20] * 4


def test_the_guide_orders_ten_rafts_by_their_points():
    totals = [int(total) for *_, total in DOCUMENTED]
    assert (len(totals), totals) == (10, sorted(totals))


@pytest.mark.slow
@pytest.mark.parametrize("row", sample(DOCUMENTED, every=3), ids=lambda row: row[0])
def test_the_rafts_in_the_guide_get_these_points(row):
    grade = grade_of(getattr(mistakes, row[0]), "replication")
    safety = grade.criteria[-1].points
    assert [grade.points - safety, safety, grade.points] == list(map(int, row[1:]))


@pytest.mark.slow
@pytest.mark.parametrize(
    "part, one, other", sample(PAIRS + MORE_PAIRS if IS_COURSE_CHECK else PAIRS, every=3)
)
def test_a_second_mistake_does_not_raise_the_points(part, one, other):
    both = type("Both", (one, other), {})
    assert points_of(both, part) <= min(points_of(one, part), points_of(other, part))


@pytest.mark.slow
def test_a_mistake_that_frees_a_stuck_raft_does_not_earn_the_scenario_that_forbids_it():
    stuck = mistakes.CandidateWithoutTimer
    both = grade_of(type("Both", (mistakes.CountsRepeatedVotes, stuck), {}), "elections")
    assert (both.points, both.criteria[-1].points) == (points_of(stuck, "elections"), 0)


def test_each_scenario_names_the_safety_rules_that_it_is_about():
    assert list(TESTED_RULES) == list(SCENARIOS)
    assert set().union(*TESTED_RULES.values()) <= set(points.UNSAFE_FAILURES)


def test_a_leader_that_commits_alone_loses_the_scenario_that_forbids_it(monkeypatch):
    scenarios = ["messages-for-commands", "leader-without-majority"]
    grade = graded_only(mistakes.CommitsAlone, scenarios, monkeypatch)
    assert [one.points for one in grade.criteria] == [1, 0, 0]


@pytest.mark.parametrize(
    "node, lost", [(mistakes.DoesNotSaveVote, []), (mistakes.DoesNotSaveTerm, ["lost-leader"])]
)
def test_a_missing_save_costs_only_safety_and_the_scenario_that_looks_for_it(node, lost):
    criteria = grade_of(node, "elections").criteria
    assert [one.name for one in criteria if not one.points] == [*lost, "safety"]


class SelfDeclared(PlainRaft):
    """S1 leads without an election, and nobody sends anything."""

    def on_start(self, saved):
        self.save_term_and_vote(1, "S1")

    def on_timer(self, name): ...

    def on_message(self, source, message): ...

    def on_command(self, command): ...

    def report(self):
        role = Role.LEADER if self.id == "S1" else Role.FOLLOWER
        return State(
            role=role,
            current_term=1,
            voted_for="S1",
            leader_id="S1",
            commit_index=0,
            last_log_index=0,
        )


class Mute(PlainRaft):
    def send(self, target, message): ...


@pytest.mark.parametrize("node, part", [(SelfDeclared, "elections"), (Mute, "replication")])
def test_a_raft_that_sends_nothing_earns_nothing(node, part):
    assert points_of(node, part) == 0


def test_a_leader_that_does_not_wait_for_votes_loses_the_first_election(monkeypatch):
    class Asking(SelfDeclared):
        def on_start(self, saved):
            super().on_start(saved)
            if self.id == "S1":
                self.send(
                    "S2", RequestVote(term=1, candidate_id="S1", last_log_index=0, last_log_term=0)
                )

    grade = graded_only(Asking, ["first-election", "rival-candidates"], monkeypatch)
    assert grade.points == 0


def test_a_failure_does_not_count_as_reaching_the_premise():
    [result] = check_node(mistakes.FixedTimeout, "lost-leader", shrink=False, cores=1)
    assert (result.failed, result.is_reached) == (True, False)


@pytest.mark.parametrize("shown", [None, {"S1": 99, "S2": 99}, {"S1": -1}, [object()]])
def test_what_is_only_displayed_does_not_change_the_points(shown, monkeypatch):
    class Showing(PlainRaft):
        def report(self):
            return replace(super().report(), match_index=shown)

    scenarios = ["first-election", "lost-leader"]
    grade = graded_only(Showing, scenarios, monkeypatch)
    assert grade == graded_only(PlainRaft, scenarios, monkeypatch)
    assert grade.points > 0


def test_a_program_may_display_invalid_values_too():
    state = State(
        role=Role.LEADER,
        current_term=1,
        voted_for="S1",
        leader_id="S1",
        commit_index=0,
        last_log_index=0,
    )
    line = to_json(Output(replace(state, match_index={"S2": -1})))
    assert output_from_json(line).state == state


@pytest.mark.parametrize(
    "node, cause",
    [(mistakes.DoesNotSaveVote, "Vote Once"), (mistakes.NoHeartbeats, "Does not send heartbeats")],
)
def test_a_cause_is_named_without_servers_and_times(node, cause):
    assert cause in [one.cause for one in grade_of(node, "elections").criteria]


@pytest.mark.slow
def test_the_first_failure_is_shrunk_only_when_it_is_asked_for(monkeypatch, tmp_path):
    shrunk = []

    def watched(*arguments, shrink=True, **options):
        shrunk.append(shrink)
        return check_node(*arguments, shrink=shrink, **options)

    monkeypatch.setattr(points, "check_node", watched)
    report = grade_project(mistakes.CountsRepeatedVotes, "elections", cores=1, shrink=True)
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

    monkeypatch.setattr(points, "rules_of", lambda node: Rulebook(node=node, timeout_s=0.3))
    report = grade_project(Endless, "elections", cores=1, shrink=True)
    assert loops
    loops.clear()
    assert "has not returned" in str(report.counterexample.violation)
    assert not loops


@pytest.mark.slow
def test_a_report_with_all_points_says_why_it_has_no_run_to_show():
    report = report_of(project_part_1.Raft, "elections")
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


@pytest.mark.slow
def test_errors_that_differ_only_in_server_and_input_are_told_once():
    class Raises(PlainRaft):
        def on_message(self, source, message):
            raise ValueError("no luck")

    rows = grade_project(Raises, "elections", cores=1).criteria
    first, *others = (row for row in rows if row.name in SCENARIOS)
    assert "no luck" in first.text
    repeated = [row for row in others if first.name in row.text]
    assert repeated
    assert not any("no luck" in row.text for row in others)


class GoesBackTooFarAndNeedsPeers(PlainRaft):
    def on_command(self, command):
        if self.peers:
            super().on_command(command)

    def handle_append_entries_reply(self, reply):
        if reply.success:
            super().handle_append_entries_reply(reply)
        else:
            term = self.current_term
            self.send(reply.follower_id, AppendEntries(term, self.id, -1, 0, (), 0))


@pytest.mark.slow
def test_the_report_is_about_the_costliest_mistake_and_gives_the_invalid_value():
    report = points.grade_part(GoesBackTooFarAndNeedsPeers, "replication", cores=1)
    assert {row.name: row.points for row in report.criteria}["single-server"] == 0
    assert "the class GoesBackTooFarAndNeedsPeers" in report.first_difference
    assert "its AppendEntries has prev_log_index=-1, which is below 0" in report.first_difference
    assert "prev_log_index=-1" in report.counterexample.violation.sentence
