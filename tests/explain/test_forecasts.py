"""What Why? forecasts does happen when the run goes on."""

import re
from contextlib import suppress
from random import Random

import pytest
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, ControlError, RequestVoteReply, Rules
from raftcore.checks import why_no_leader, why_not_committed


def longer_log_wins(me, request):
    is_free = request.term >= me.current_term and me.voted_for in (None, request.candidate_id)
    is_granted = is_free and request.last_log_index >= me.log.last_index
    if is_granted:
        me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, is_granted)


@pytest.mark.parametrize("seed", seeds(12, weekly=500))
def test_an_entry_that_must_be_deleted_is_deleted(seed: int):
    random = Random(seed)
    rules = Rules(answer_request_vote=longer_log_wins) if seed % 3 else Rules()
    logs = {"S1": "1" + " 1" * random.randint(1, 4), "S2": "1", "S3": "1"}
    cluster = Cluster(seed=seed, logs=logs, rules=rules, election_timeout_ms=(2_000, 3_000))
    cluster.isolate("S1")
    cluster.time_out("S2")
    cluster.run_for(300)
    cluster.partition({"S1", "S3"}, {"S2"})
    for _ in range(random.randint(1, 2)):
        cluster.time_out("S1")
    cluster.run_for(random.uniform(0, 45))
    text = why_not_committed(cluster.view, 2, "S1")
    cluster.run_for(100)
    cluster.heal()
    cluster.run_for(4_000)
    if re.search("S1 must delete its own entry|will be overwritten", text):
        assert cluster.servers["S1"].log[2].term != 1
    elif rules == Rules():
        pytest.fail(f"with Raft's rules, this is certain: {text}")


@pytest.mark.parametrize("seed", seeds(6, weekly=100))
def test_a_server_that_is_catching_up_gets_entries(seed: int):
    cluster = Cluster(5, seed, PRODUCTION)
    cluster.client().set("x", 1)
    name = Random(seed).choice(cluster.followers)
    cluster.crash(name)
    if seed % 2:
        cluster.remove_server(name)
    cluster.run_for(500)
    cluster.client().set("x", 2)
    cluster.restart(name)
    last_index = cluster.servers[name].last_index
    text = why_not_committed(cluster.view, last_index, name)
    cluster.run_for(1_000)
    has_caught_up = cluster.servers[name].last_index > last_index
    assert has_caught_up == bool(re.search("catching up|has yet to hear", text)), text


@pytest.mark.parametrize("seed", seeds(25, weekly=500))
def test_a_voter_that_has_not_answered_yet_answers(seed: int):
    random = Random(seed)
    cluster = Cluster(3, seed, delay_ms=10, election_timeout_ms=(1_000, 1_001))
    cluster.crash("S2", "S3")
    cluster.time_out("S1")
    cluster.run_for(random.choice([0, 0.5, 5, 50]))
    for name in "S2", "S3":
        with suppress(ControlError):
            cluster.restart(name)
        cluster.run_for(random.choice([0, 0.5, 4]))
    cluster.run_for(random.choice([0, 0, 7, 11.5]))  # A voter may be saving its vote.
    text = why_no_leader(cluster.view)
    cluster.run_for(100)
    voters = set(cluster.recording.messages.query("kind == 'RequestVoteReply'")["source"])
    for names in re.findall(r"(S\d(?: and S\d)?) ha(?:s|ve) not answered yet", text):
        assert set(names.split(" and ")) <= voters, text
    for names in re.findall(r"(S\d(?: and S\d)?) ha(?:s|ve) not answered \(", text):
        assert voters.isdisjoint(names.split(" and ")), text


@pytest.mark.parametrize("seed", seeds(6, weekly=100))
def test_no_request_for_a_vote_or_a_pre_vote_is_lost_on_a_healthy_network(seed: int):
    cluster = Cluster(Random(seed).choice([3, 5]), seed, PRODUCTION)
    texts = []
    while not cluster.view.leaders:
        texts.append(why_no_leader(cluster.view))
        cluster.run_for(2)
    assert any("not answered yet" in text for text in texts)
    assert not [text for text in texts if "lost)" in text]


@pytest.mark.parametrize("shows_fates", [True, False])
@pytest.mark.parametrize("seed", seeds(4, weekly=100))
def test_only_a_member_is_said_to_lose_its_entry(seed: int, shows_fates: bool):
    cluster = Cluster(5, seed, PRODUCTION)
    cluster.client().set("x", 1)
    name = cluster.leader
    index = cluster.servers[name].last_index + 1
    cluster.isolate(name)
    cluster.submit("SET x 2", client="C1", through=name)
    cluster.run_for(1_000)
    entry = cluster.servers[name].log[index]
    if seed % 2:
        cluster.remove_server(name)
    cluster.run_for(2_000)
    view = cluster.view if shows_fates else replace(cluster.view, entry_history=None)
    text = why_not_committed(view, index, name)
    cluster.heal()
    cluster.run_for(2_000)
    is_deleted = cluster.servers[name].log[index] != entry
    assert bool(re.search("must delete|will be overwritten", text)) == is_deleted, text
