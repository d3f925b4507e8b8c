"""The narration says that a server applies an entry only if `run.entries` agrees (§8)."""

import re
from collections.abc import Iterator
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.opaque_raft import OpaqueRaft
from helpers.seeds import seeds

from raftcore import Cluster
from raftcore.narration import narrate
from raftcore.vocabulary.events import Committed

ENTRIES = re.compile(r"entr(?:y|ies) (\d+)(?:–(\d+))?")


def commit_sentences(cluster: Cluster) -> Iterator[str]:
    """The sentences that say what a server does with committed entries."""
    trace = cluster.trace
    for at_ms in sorted({event.at_ms for event in trace if isinstance(event, Committed)}):
        text = narrate(trace, trace.position_at(at_ms)).text
        if re.search(r"applies|skips", text):
            yield text


def committed_indexes(text: str) -> set[int]:
    """The entries that a sentence is about. It names them last."""
    first, last = ENTRIES.findall(text)[-1]
    return set(range(int(first), int(last or first) + 1))


def skipped_count(text: str) -> int:
    if "skips" in text:
        return len(committed_indexes(text))
    exception = re.search(r"skipping (one|\d+) repeat", text)
    if exception is None:
        return 0
    return 1 if exception[1] == "one" else int(exception[1])


def run_with_retries(seed: int) -> Cluster:
    """Impatient clients append, while answers are lost and leaders crash."""
    random = Random(seed)
    cluster = Cluster(random.choice([1, 3, 5]), seed, client_retry_ms=30, no_op=seed % 2 == 0)
    clients = ("C1", "C2", "C3")
    for client in clients:
        cluster.client(client).set("route", "")
    for _ in range(4):
        leader = cluster.leader or cluster.run_until_elected()
        cluster.set_link(leader, random.choice(clients), up=False)
        for client in clients:
            if client not in cluster.view.pending:
                cluster.submit("APPEND route a", client=client)
        cluster.run_for(random.uniform(20, 120))
        cluster.crash(leader)
        cluster.heal()
        cluster.restart(leader)
        cluster.run_for(500)
    return cluster


@pytest.mark.parametrize("seed", seeds(8, weekly=100))
def test_each_sentence_about_a_commit_counts_the_repeated_commands(seed: int):
    cluster = run_with_retries(seed)
    repeats = set(cluster.recording.entries.query("repeated")["index"])
    for text in commit_sentences(cluster):
        assert skipped_count(text) == len(repeats & committed_indexes(text)), text


def test_the_leader_and_its_follower_are_said_to_skip_a_retry():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("route", "")
    cluster.run_for(100)
    old, followers = cluster.leader, cluster.followers
    index = cluster.servers[old].last_index + 1
    write = cluster.submit("APPEND route a")
    cluster.run_until(lambda: all(cluster.servers[name].last_index == index for name in followers))
    cluster.run_for(2)
    cluster.crash(old)
    assert write.result() == "a"
    cluster.run_for(100)
    (copy_index,) = cluster.recording.entries.query("repeated")["index"]
    *_, of_leader, of_follower = commit_sentences(cluster)
    assert of_leader == Mentions(f"entry {copy_index} … skips … answers C1")
    assert of_follower == Mentions(f"entry {copy_index} … skips")


def test_an_opaque_node_is_said_to_skip_a_retry():
    cluster = Cluster(size=3, seed=1, node=OpaqueRaft)
    cluster.client().set("route", "")
    cluster.set_link(cluster.leader, "C1", up=False)
    write = cluster.submit("APPEND route a")
    cluster.run_for(100)
    cluster.heal()
    write.result()
    commit = [event for event in cluster.trace if isinstance(event, Committed)][-1]
    narration = narrate(cluster.trace, cluster.trace.position_at(commit.at_ms))
    assert narration.text == Mentions(f"{commit.server} skips entry {commit.index} … repeat")
    assert narration.entry == commit.index
