"""What lab 10 says about its runs and searches."""

import pytest
from helpers.notebooks import cluster_of, experiment, names_after

from raftcore.bugs import PLANTED_BUGS
from raftcore.vocabulary.events import VoteGranted

LAB = "10_breaking_raft.ipynb"


def test_crashes_in_a_healthy_network_do_not_show_the_mistake():
    cluster = cluster_of(LAB, 1)
    assert len(cluster.recording.elections) == 21
    assert (cluster.client("C1").get("x"), cluster.violations) == (19, ())


@pytest.mark.slow
def test_the_second_random_run_shows_it():
    found = names_after(experiment(LAB, 2))["found"]
    assert (found.seed, found.actions, len(found.scenario.actions)) == (1, 22, 5)
    view, trace = found.cluster().view, found.cluster().trace
    votes = [it for it in trace if isinstance(it, VoteGranted) and it.term == 4]
    assert {it.server for it in votes if it.candidate == "S1"} == {"S1", "S3"}
    voter, leader = view.servers["S3"], view.servers["S1"]
    assert ([entry.term for entry in voter.log], voter.commit_index) == ([1, 2], 2)
    assert [entry.term for entry in leader.log] == [1, 1, 1, 4]


@pytest.mark.slow
def test_a_model_of_one_term_shows_only_the_mistake_that_needs_no_other():
    missed, found = (names_after(experiment(LAB, number))["explored"] for number in (3, 4))
    assert (missed.complete, missed.violation) == (True, None)
    assert len(found.path) == 3


def test_two_majorities_elect_two_leaders():
    cluster = PLANTED_BUGS["21"].reproduce()
    votes = [it for it in cluster.trace if isinstance(it, VoteGranted) and it.term == 2]
    assert {(it.candidate, it.server) for it in votes} == {
        ("S2", "S1"),
        ("S2", "S2"),
        ("S4", "S3"),
        ("S4", "S4"),
        ("S4", "S5"),
    }


def test_only_healing_ends_the_wait():
    cluster = cluster_of(LAB, 6)
    restarted, healed = cluster.fork(), cluster.fork()
    restarted.restart("S3")
    healed.heal()
    for run, waiting in ((restarted, {"C1"}), (healed, set())):
        run.run_for(1_500)
        assert set(run.view.pending) == waiting
