"""With `no_op=False`, a leader still appends a no-op if a membership change or a read needs it."""

from collections.abc import Callable

import pytest

from raftcore import Cluster


def remove_voter(cluster: Cluster) -> None:
    cluster.remove_server(cluster.followers[-1])


def add_server(cluster: Cluster) -> None:
    cluster.add_server()


def test_a_new_leader_appends_nothing_if_the_latest_change_is_committed() -> None:
    cluster = Cluster(size=5, seed=1, no_op=False)
    cluster.client().set("city", "Oslo")
    cluster.run_until_converged()
    remove_voter(cluster)
    cluster.run_for(200)
    successor = cluster.servers[cluster.followers[0]]
    change_index = successor.last_index
    assert successor.commit_index == change_index > 0

    cluster.crash(cluster.leader)
    cluster.time_out(successor)
    cluster.run_for(200)

    assert successor.role == "leader"
    assert successor.last_index == change_index


@pytest.mark.parametrize("start_change", [remove_voter, add_server])
def test_a_new_leader_commits_an_inherited_change_of_one_server_without_a_write(
    start_change: Callable[[Cluster], None],
) -> None:
    cluster = Cluster(size=5, seed=1, no_op=False)
    cluster.client().set("city", "Oslo")
    old_leader = cluster.run_until_converged()
    successor = cluster.servers[cluster.followers[0]]
    change_index = successor.last_index + 1
    start_change(cluster)
    cluster.run_until(lambda: successor.last_index == change_index)
    cluster.crash(old_leader)
    assert successor.commit_index < change_index

    cluster.time_out(successor)
    cluster.run_for(200)

    assert successor.role == "leader"
    assert successor.commit_index >= change_index


@pytest.mark.parametrize("mode", ["READ_INDEX", "LEASE"])
@pytest.mark.parametrize("ending", ["timeout", "cancellation"])
def test_a_read_that_waited_for_a_failed_transfer_is_answered_without_a_retry(
    mode: str, ending: str
) -> None:
    cluster = Cluster(size=3, seed=1, no_op=False, leader_guard=True, client_retry_ms=2_000)
    cluster.client().set("city", "Oslo")
    old_leader = cluster.leader
    cluster.crash(old_leader)
    leader = cluster.run_until_elected()
    cluster.transfer_leadership(old_leader)
    read = cluster.submit(f"GET city {mode}", through=leader)
    cluster.run_for(100)
    assert not read.done()

    if ending == "cancellation":
        cluster.transfer_leadership(leader)
    else:
        cluster.run_for(200)  # A transfer is given up after the longest election timeout, 300 ms.
    cluster.run_for(3 * cluster.config.heartbeat_ms)

    assert read.done()
    assert read.result() == "Oslo"
