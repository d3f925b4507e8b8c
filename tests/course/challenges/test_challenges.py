"""Each challenge can be solved for every seed, and not by waiting."""

import pytest
from helpers.mentions import Mentions
from helpers.samples import sample
from msgspec import UNSET

from raftcore.course.challenges import CHALLENGES, ChallengeSpec, verify
from raftcore.course.challenges.challenge import MAX_POINTS, Start
from raftcore.vocabulary.actions import Action, Partition, SetClockRate, SetDisk, SetLink, SetTimers
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import SnapshotInstalled

SEEDS = (1, 2, 3)

each = pytest.mark.parametrize("challenge", CHALLENGES.values(), ids=CHALLENGES)


@pytest.mark.slow
@each
@pytest.mark.parametrize("seed", SEEDS)
def test_the_solution_solves_it_with_as_many_actions_as_it_says(
    challenge: ChallengeSpec, seed: int
) -> None:
    cluster = challenge.start(seed)
    given = len(cluster.scenario.actions)
    challenge.solution(cluster)
    judged = verify(cluster, challenge.name, seed)
    assert (judged.solved, judged.actions, judged.points) == (True, challenge.par, MAX_POINTS), (
        judged.text
    )
    only_in_python = [
        action
        for action in cluster.scenario.actions[given:]
        if not lab_offers(action, cluster.view.config)
    ]
    assert not only_in_python


def lab_offers(action: Action, config: Config) -> bool:
    """Whether a person can take this action with the lab's controls, which offer fewer values than
    Python.
    """
    match action:
        case SetTimers():  # Align
            return {*action.remaining_ms.values()} == {config.election_timeout_ms[0]}
        case SetClockRate():
            return action.rate in (0.5, 1, 2)
        case SetDisk():
            return action.sync_ms in (UNSET, 80)
        case SetLink():
            return action.source.startswith("S") and action.target.startswith("S")
        case Partition():
            return len(action.groups) <= 2
        case _:
            return True


@pytest.mark.slow
@each
def test_waiting_does_not_solve_it(challenge: ChallengeSpec) -> None:
    for seed in sample(SEEDS, every=3, start=list(CHALLENGES).index(challenge.name)):
        cluster = challenge.start(seed)
        cluster.run_for(10_000)
        judged = verify(cluster, challenge.name)
        assert not judged.solved, judged.text
        assert not judged.over
        assert judged.text


@each
def test_its_texts_fit_its_start(challenge: ChallengeSpec) -> None:
    start = Start(challenge, challenge.start(4))
    assert start.at_ms > 0  # a lab lets the time of a new cluster pass
    assert not any("{" in start.text(template) for template in (challenge.goal, *challenge.hints))
    assert start.view.leader or "{leader}" not in "".join((challenge.goal, *challenge.hints))
    assert len(challenge.hints) == 3
    assert challenge.budget >= challenge.par > 0


def test_the_client_gives_up_after_a_second_as_the_goal_says() -> None:
    challenge = CHALLENGES["Done, but nobody knows"]
    cluster = challenge.start(1)
    challenge.solution(cluster)
    last = cluster.view.completed[-1]
    assert "after a second" in challenge.goal
    assert (last.ok, last.attempts, last.latency_ms) == (None, 1, pytest.approx(1_000))


@each
def test_it_does_not_say_that_no_write_was_acknowledged_if_one_was(challenge: ChallengeSpec):
    cluster = challenge.start(1)
    if verify(cluster, challenge.name, seed=1).text.startswith("No writes acknowledged"):
        assert cluster.recording.operations.query("outcome == 'ok'").empty


@pytest.mark.parametrize("seed", SEEDS)
def test_a_power_failure_of_all_lying_disks_loses_every_acknowledged_write(seed: int) -> None:
    name = "Disks that lose writes"
    cluster = CHALLENGES[name].start(seed)
    cluster.client("C1").set("x", 1)
    for server in cluster.server_ids:
        cluster.crash(server)
    for server in cluster.server_ids:
        cluster.restart(server)
    cluster.run_for(2_000)
    assert verify(cluster, name, seed).solved
    assert not any(server.encoded_store for server in cluster.view.servers.values())


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("later_ms", [5, 25, 100])
def test_a_crash_after_the_last_part_interrupts_no_transfer(seed: int, later_ms: int) -> None:
    name = "Interrupted snapshot"
    cluster = CHALLENGES[name].start(seed)
    (behind,) = (server.id for server in cluster.view.servers.values() if not server.alive)
    cluster.restart(behind)
    cluster.run_until(lambda _: any(isinstance(it, SnapshotInstalled) for it in cluster.trace))
    cluster.run_for(later_ms)
    cluster.crash(behind)
    assert verify(cluster, name, seed).text.startswith("Too late")


@pytest.mark.parametrize("seed", SEEDS)
def test_the_running_servers_know_all_commits_before_the_snapshot_is_sent(seed: int) -> None:
    servers = CHALLENGES["Interrupted snapshot"].start(seed).view.servers.values()
    assert all(server.commit_index == server.log.last_index for server in servers if server.alive)


def test_removed_commands_are_not_called_lost_since_their_clients_send_them_again() -> None:
    challenge = CHALLENGES["Removed entries"]
    cluster = challenge.start(1)
    challenge.solution(cluster)
    cluster.run_for(2_000)
    assert [answer.ok for answer in cluster.view.completed[-3:]] == [True] * 3
    assert verify(cluster, challenge).text == Mentions("uncommitted commands … again")


def test_a_fast_failover_promises_a_leader_sooner_but_no_answer() -> None:
    challenge = CHALLENGES["Fast failover"]
    cluster = challenge.start(1)
    cluster.set_config(delay_ms=(0, 10), election_timeout_ms=(70, 120))
    cluster.client("C1").set("x", 1)
    cluster.run_for(100)
    cluster.crash(cluster.leader)
    write = cluster.submit("SET x 2")
    write.result()
    assert write.latency_ms > cluster.view.config.client_retry_ms
    assert "client" not in challenge.teaches
