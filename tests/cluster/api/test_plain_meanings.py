"""Calls and tables mean what their names say."""

import json
from itertools import permutations
from random import Random

import pytest
from helpers.seeds import seeds

import raftcore
from raftcore import PRODUCTION, Cluster, Config, ControlError, Scenario, UnknownOutcomeError


@pytest.mark.parametrize("seed", seeds(5, weekly=50))
def test_with_pre_vote_a_flapping_link_deposes_nobody(seed: int):
    """Thesis 9.6: a voter that hears a leader refuses a pre-vote."""
    random = Random(seed)
    cluster = Cluster(random.choice([3, 5]), seed, pre_vote=True)
    leader = cluster.run_until_converged()
    for _ in range(4):
        cluster.cut(leader, random.choice(cluster.followers))
        cluster.run_for(random.uniform(300, 900))
        cluster.heal()
        cluster.run_for(200)
    assert list(cluster.recording.leaderships["leader"]) == [leader]


def test_a_guard_that_is_given_stays():
    unguarded = Config(pre_vote=True, leader_guard=False)
    assert not unguarded.replace(loss=0.1).leader_guard
    assert eval(repr(unguarded)) == unguarded
    assert PRODUCTION.replace(pre_vote=False).leader_guard
    assert not Config(pre_vote=True).replace(pre_vote=False).leader_guard
    cluster = Cluster(3, config=unguarded)
    assert Scenario.from_json(cluster.scenario.to_json()).config == unguarded
    assert Cluster.from_url(cluster.to_url("https://example.org")).config == unguarded


@pytest.mark.parametrize("version, has_guard", [(3, False), (5, False), (6, True)])
def test_a_handwritten_scenario_keeps_its_meaning(version: int, has_guard: bool):
    scenario = {"size": 3, "seed": 1, "config": {"pre_vote": True}}
    text = json.dumps({"format": "raftlab scenario", "version": version, "scenario": scenario})
    assert Scenario.from_json(text).config == Config(pre_vote=True, leader_guard=has_guard)


@pytest.mark.parametrize("size", [3, 5])
def test_after_an_election_the_followers_are_all_the_others(size: int):
    for seed in seeds(60, weekly=500):
        cluster = Cluster(size, seed, trace=seed % 2 == 0)
        leader = cluster.run_until_elected()
        assert sorted([leader, *cluster.followers]) == list(cluster.server_ids)


def test_a_candidate_that_has_not_lost_is_no_follower():
    cluster = Cluster(3)
    cluster.time_out("S2")
    assert cluster.followers == ("S1", "S3")
    cluster.run_until_converged()
    cluster.time_out("S3")
    assert (cluster.leader, cluster.followers) == ("S2", ("S1",))


@pytest.mark.parametrize("seed", seeds(12, weekly=100))
def test_a_command_is_unsent_if_no_request_carried_it(seed: int):
    random = Random(seed)
    cluster = Cluster(3, seed, client_limit_ms=1_000)
    if random.random() < 0.5:
        cluster.client().set("session", "open")
    cluster.crash(random.sample(cluster.server_ids, 2))
    write = cluster.submit(random.choice(["SET a 1", "APPEND a b", "DELETE a"]))
    with pytest.raises(UnknownOutcomeError) as caught:
        write.result()
    requests = [getattr(event, "message", None) for event in cluster.trace]
    was_sent = any(
        getattr(message, "sequence_num", 0) == write.sequence_num for message in requests
    )
    outcome = "unknown" if was_sent else "unsent"
    assert isinstance(caught.value, raftcore.UnsentError) != was_sent
    assert (write.outcome, write.open) == (outcome, False)
    assert cluster.recording.operations["outcome"].iloc[-1] == outcome
    assert f".outcome == '{outcome}'" in cluster.as_test()


@pytest.mark.parametrize("seed", seeds(30, weekly=300))
def test_faults_name_both_ends_of_each_link(seed: int):
    random = Random(seed)
    cluster = Cluster(seed=seed)
    change = random.choice([{"delay_ms": 60}, {"loss": 0.5}, {"up": False}])
    hub = random.choice(cluster.server_ids)
    links = [
        link
        for link in permutations([*cluster.server_ids, "C1"], 2)
        if hub in link or seed % 3 == 0
    ]
    links = random.sample(links, random.randint(1, 4))
    for link in links:
        cluster.set_link(*link, **change)
    cluster.run_for(10)
    cluster.heal()
    (fault,) = cluster.recording.faults.fillna({"detail": ""}).itertuples()
    words = f"{fault.servers} {fault.detail}".split()
    assert {*words} & {*cluster.server_ids, "C1"} == {end for link in links for end in link}


@pytest.mark.parametrize("seed", seeds(10, weekly=100))
def test_the_oldest_message_between_two_servers_is_delivered(seed: int):
    random = Random(seed)
    cluster = Cluster(3, seed, delay_ms=(100, 140), election_timeout_ms=(900, 1_800))
    cluster.run_until_converged()
    cluster.run_for(random.uniform(0, 100))
    for message in random.sample(sorted(cluster.view.messages), 2):
        cluster.hold_message(message)
    source, target = random.sample([cluster.leader, random.choice(cluster.followers)], 2)
    flights = [
        flight
        for flight in cluster.view.messages.values()
        if (flight.source, flight.target) == (source, target)
    ]
    assert len(flights) > 1
    for flight in sorted(flights, key=lambda flight: flight.at_ms):
        waiting = set(cluster.view.messages)
        cluster.release_message(source, cluster.servers[target])
        assert waiting - set(cluster.view.messages) == {flight.id}
    with pytest.raises(ControlError, match=f"no message from {source} to {target}"):
        cluster.release_message(source, target)


@pytest.mark.parametrize("size", [2, 5])
def test_all_links_of_a_server_are_changed_in_one_gesture(size: int):
    cluster = Cluster(size)
    cluster.set_link("S2", delay_ms=60)
    links = {link for link in permutations(cluster.server_ids, 2) if "S2" in link}
    assert {ends: link.delay_ms for ends, link in cluster.view.links.items()} == dict.fromkeys(
        links, (60, 60)
    )
    assert len(set(cluster.scenario.gestures)) == 1


@pytest.mark.parametrize(
    "call, message",
    [
        (lambda cluster: cluster.set_link("S9", delay_ms=60), "S9"),
        (lambda cluster: cluster.set_link("S1", cluster.leader, up=False), "None"),
        (lambda cluster: cluster.set_link("S1", loss=2), "loss"),
        (lambda cluster: cluster.release_message("S1", "S9"), "S9"),
        (lambda cluster: cluster.release_message("S1"), "message"),
        (lambda cluster: cluster.release_message(1, "S2"), "1"),
    ],
)
def test_a_refused_call_changes_nothing(call, message: str):
    cluster = Cluster(3)
    with pytest.raises(raftcore.RaftLabError, match=message):
        call(cluster)
    assert cluster.scenario.actions == ()


@pytest.mark.parametrize("count", [1, 2, 3])
def test_faults_name_the_servers_whose_links_were_all_slowed(count: int):
    cluster = Cluster(5)
    cluster.run_until_converged()
    slow_servers = cluster.followers[:count]
    for server in slow_servers:
        cluster.set_link(server, delay_ms=60)
    (fault,) = cluster.recording.faults.itertuples()
    assert (fault.servers, fault.hit_leader) == (" ".join(slow_servers), False)
