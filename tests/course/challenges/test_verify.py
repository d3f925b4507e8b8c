"""`verify` repeats a run from its scenario, and says why one does not count."""

import re
from pathlib import Path

import pytest
from helpers.in_memory_source import InMemorySource
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.bugs.elections import never_hear_leader
from raftcore.consensus.rule_table import Rules
from raftcore.course.challenges import CHALLENGES, verify
from raftcore.errors import ConfigError
from raftcore.recording import Recording
from raftcore.trace.trace import Trace

CHALLENGE = CHALLENGES["Two leaders"]


@pytest.fixture
def cluster() -> Cluster:
    return CHALLENGE.start(3)


def test_fewer_actions_give_more_points(cluster: Cluster) -> None:
    cluster.crash("S1")
    cluster.restart("S1")
    CHALLENGE.solution(cluster)
    judged = verify(cluster, "Two leaders")
    assert (judged.solved, judged.actions, judged.points) == (True, 3, 8)


def test_too_many_actions_do_not_count(cluster: Cluster) -> None:
    for _ in range(2):
        cluster.crash("S1")
        cluster.restart("S1")
    CHALLENGE.solution(cluster)
    judged = verify(cluster, "Two leaders")
    assert (judged.solved, judged.points) == (False, 0)
    assert re.search(r"action 5.*limit.* 4\b", judged.text)


def test_an_action_that_is_not_allowed_does_not_count(cluster: Cluster) -> None:
    cluster.time_out("S1")
    CHALLENGE.solution(cluster)
    judged = verify(cluster, "Two leaders")
    assert not judged.solved
    assert re.search("^Not allowed.*Time out", judged.text)


def test_what_follows_the_solution_does_not_matter(cluster: Cluster) -> None:
    CHALLENGE.solution(cluster)
    for _ in range(9):
        cluster.heal()
    cluster.swap_rules(Rules(hears_leader=never_hear_leader))
    assert verify(cluster, "Two leaders").points == 10


def test_own_rules_do_not_count(cluster: Cluster) -> None:
    cluster.swap_rules(Rules(hears_leader=never_hear_leader))
    CHALLENGE.solution(cluster)
    assert re.search("^Not allowed.*the rules", verify(cluster, "Two leaders").text)


def test_both_directions_of_a_link_are_one_action(cluster: Cluster) -> None:
    cluster.cut("S1", "S2")
    assert verify(cluster, "Two leaders").actions == 1
    cluster.set_link("S1", "S2", up=True)
    cluster.run_for(1)  # the lab may send the two one after the other
    cluster.set_link("S2", "S1", up=True)
    assert verify(cluster, "Two leaders").actions == 2
    cluster.set_link("S2", "S1", up=False)
    assert verify(cluster, "Two leaders").actions == 3


def test_another_start_does_not_count() -> None:
    cluster = Cluster(5, 3)
    cluster.run_for(500)
    CHALLENGE.solution(cluster)
    assert re.search("different config", verify(cluster, "Two leaders").text)


def test_an_action_before_the_start_does_not_count(cluster: Cluster) -> None:
    early = cluster.fork(cluster.now_ms - 10)
    early.isolate("S4")
    early.run_for(2_000)
    judged = verify(early, "Two leaders")
    assert not judged.solved
    assert re.search("differs.*before its start", judged.text)


def test_another_seed_does_not_count(cluster: Cluster) -> None:
    CHALLENGE.solution(cluster)
    assert verify(cluster, "Two leaders", seed=3).solved
    assert re.search("seed 3.*seed 4", verify(cluster, "Two leaders", seed=4).text)


def test_a_file_counts(cluster: Cluster, tmp_path: Path) -> None:
    CHALLENGE.solution(cluster)
    cluster.recording.save(tmp_path / "run.parquet")
    assert verify(Recording.load(tmp_path / "run.parquet"), "Two leaders").points == 10


def test_the_events_of_another_run_do_not_help(cluster: Cluster) -> None:
    solved = cluster.fork()
    CHALLENGE.solution(solved)
    cluster.run_for(1_000)
    edited = Recording(InMemorySource(Trace(solved.server_ids, solved.trace), cluster.scenario))
    assert len(edited.view.leaders) == 2
    assert not verify(edited, "Two leaders").solved


def test_actions_that_can_not_be_repeated_are_named(cluster: Cluster) -> None:
    cluster.crash("S1")
    twice = replace(
        cluster.scenario, actions=(*cluster.scenario.actions, cluster.scenario.actions[-1])
    )
    edited = Recording(InMemorySource(cluster.trace, twice))
    assert verify(edited, "Two leaders").text == Mentions("can't be repeated … Crash … S1")


def test_an_unknown_challenge_is_refused(cluster: Cluster) -> None:
    with pytest.raises(
        ConfigError,
        match=r"no challenge 'Two'.*Chosen leader, Three split votes",
    ):
        verify(cluster, "Two")
    with pytest.raises(ConfigError, match="is not a run"):
        verify("Two leaders", cluster)  # type: ignore[arg-type]
