"""What the view knows about a client's command in progress."""

from random import Random

import pytest

from raftcore import Cluster, ReadMode
from raftcore.vocabulary.events import MessageSent


def test_a_server_is_awaited_until_its_reply_arrives() -> None:
    cluster = Cluster(size=3, seed=1, delay_ms=10)
    cluster.submit("GET x", through="S2")
    cluster.run_for(15)
    assert cluster.view.pending["C1"].awaited == "S2"
    cluster.run_for(5)  # S2 knows no leader, so the client pauses before it tries again
    assert cluster.view.pending["C1"].awaited is None


@pytest.mark.parametrize(
    "command, mode", [("GET x", ReadMode.LOG), ("GET x stale", ReadMode.STALE), ("SET x 1", None)]
)
def test_the_mode_of_a_read_is_that_of_its_request(command: str, mode: ReadMode | None) -> None:
    cluster = Cluster(size=3, seed=1, delay_ms=10, reads=ReadMode.LOG, client_sessions=False)
    cluster.submit(command, through="S2")
    cluster.run_for(15)
    assert cluster.view.pending["C1"].mode is mode


@pytest.mark.parametrize("seed", range(12))
def test_a_server_whose_reply_is_still_on_its_way_is_not_silent(seed: int) -> None:
    random = Random(seed)
    cluster = Cluster(size=5, seed=seed, client_sessions=False)
    leader = cluster.run_until_elected()
    followers = [server for server in cluster.server_ids if server != leader]
    slow_server, *others = random.sample(followers, 4)
    crashed_servers = others[: random.randint(0, 2)]
    for server in crashed_servers:
        cluster.crash(server)
    for server in (slow_server, others[-1]):
        cluster.set_link(server, "C1", delay_ms=(20_000, 20_000))
    cluster.submit("SET x 1", through=slow_server).result()
    sent = [event for event in cluster.trace if isinstance(event, MessageSent)]
    asked_servers = {event.target for event in sent if event.source == "C1"}
    replying_servers = {event.source for event in sent if event.target == "C1"}
    assert slow_server in replying_servers
    assert set(cluster.view.routes["C1"].silent) == asked_servers - replying_servers
