"""A scenario passes only if its situation occurred."""

import pytest
from helpers.article_raft import MISTAKES, changed_article
from helpers.needs import needs_go
from helpers.opaque_raft import OpaqueRaft
from solutions.plain_raft import PlainRaft

from raftcore import Cluster
from raftcore.cli.main import main
from raftcore.conformance import check_node, suite
from raftcore.conformance.premises import Premise, premises_in
from raftcore.course import grade_project
from raftcore.fuzz import silent
from raftcore.nodes import AppendEntries, MitRaft


class IgnoresOldLeaders(PlainRaft):
    """Correct, but no leader ever learns of a later term from a reply."""

    def on_message(self, source, message):
        if not isinstance(message, AppendEntries) or message.term >= self.current_term:
            super().on_message(source, message)


def results_of(node, *only):
    return check_node(node, only, shrink=False, cores=1, on_progress=silent)


@pytest.mark.parametrize("node", [PlainRaft, OpaqueRaft])
def test_a_run_without_faults_has_only_an_election_and_commands(node):
    cluster = Cluster(3, seed=1, node=node)
    cluster.client().set("x", 1)
    cluster.run_for(500)
    assert set(premises_in(cluster.trace)) - {Premise.RIVALS} == {Premise.ELECTED, Premise.APPLIED}


def test_a_premise_that_never_occurs_is_neither_a_pass_nor_a_failure():
    [result] = results_of(IgnoresOldLeaders, "deposed-leader")
    assert (result.passed, result.failed, result.attempt) == (False, False, suite.ATTEMPTS - 1)
    assert Premise.LATER_TERM in result.sentence


def test_the_summary_counts_what_was_not_reached(capsys):
    node = f"{__file__}:IgnoresOldLeaders"
    assert main(["test", "--node", node, "--only", "deposed-leader", "--cores", "1"]) == 0
    assert "0 of 1 passed, 1 not reached" in capsys.readouterr().out


@pytest.mark.slow
def test_what_was_not_reached_costs_no_points():
    assert grade_project(IgnoresOldLeaders, "elections", cores=1).points == 20


def test_a_reply_does_not_count_once_its_call_has_given_up():
    class Patient(OpaqueRaft):
        def reset_election_timer(self):
            self.set_timer("election", self.random.uniform(400, 600))

    assert results_of(OpaqueRaft, "late-votes")[0].passed
    assert not results_of(Patient, "late-votes")[0].is_reached


def test_each_scenario_has_its_own_seed():
    first, second = results_of(PlainRaft, "first-election", "idle-messages")
    assert first.cluster().scenario.seed != second.cluster().scenario.seed


@pytest.mark.slow
@needs_go
@pytest.mark.parametrize(
    "mistake, scenario",
    [
        ("vote-not-saved", "crashes-after-votes"),
        ("old-votes-count", "late-votes"),
        ("old-replies-count", "reused-indexes"),
    ],
)
def test_the_situation_reaches_an_mit_raft(mistake, scenario, tmp_path):
    [result] = results_of(MitRaft(changed_article(tmp_path, MISTAKES[mistake])), scenario)
    assert result.failed
