"""Live servers and simulated ones do the same when the same happens to them."""

from pathlib import Path

import pytest
from helpers.waiting import run_async, wait_until
from live.replayed_server import ReplayedServer

from raftcore.live import LiveClient, LiveCluster
from raftcore.vocabulary.events import Crashed


@pytest.mark.slow
def test_simulated_servers_repeat_a_live_run(tmp_path: Path):
    async def use() -> None:
        async with LiveClient(cluster.data) as client:
            for number in range(30):
                await client.append("x", str(number))
            leader = cluster.leader
            assert leader
            cluster.isolate(leader)
            assert await client.set("y", 1)
            cluster.heal()
            await client.append("x", "!")

    with LiveCluster(size=3, data=tmp_path / "raft") as cluster:
        run_async(use())
        wait_until(
            lambda: all(
                "!" in server.encoded_store.get("x", "") for server in cluster.view.servers.values()
            )
        )
    for name in cluster.server_ids:
        replayed = ReplayedServer(
            name, cluster.data / f"{name}.trace", cluster.server_ids, cluster.config
        )
        replayed.run()
        end = next(
            place
            for place, event in enumerate(cluster.trace)
            if isinstance(event, Crashed) and event.server == name
        )
        live, state = cluster.trace.view_after(end).servers[name], replayed.server.node.state
        assert (state.role, state.current_term, state.voted_for) == (
            live.role,
            live.current_term,
            live.voted_for,
        )
        assert (state.commit_index, replayed.server.applied_index) == (
            live.commit_index,
            live.last_applied,
        )
        assert state.log.after(0, state.log.last_index) == tuple(live.log)
        assert {key: replayed.server._machine.read(key) for key in live.encoded_store} == dict(
            live.encoded_store
        )
