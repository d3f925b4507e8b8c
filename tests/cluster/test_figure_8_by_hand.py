"""The paper's Figure 8, acted out by hand: a person holds and releases single messages, and lets
election timers run out.
"""

from functools import cache

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.messages import AppendEntries

FIGURE_2 = Config(
    election_timeout_ms=(50_000, 100_000),  # no server times out by itself
    heartbeat_ms=5_000,
    delay_ms=(10, 10),
    max_entries_per_message=1,
    pre_vote=False,
    check_quorum=False,
    leader_guard=False,
)


def terms(view: ClusterView) -> dict[str, list[int]]:
    """The logs, each as the terms of its entries."""
    return {
        name: [server.log[index].term for index in range(1, server.log.last_index + 1)]
        for name, server in view.servers.items()
    }


def entries_from(view: ClusterView, leader: str) -> list[MessageSent]:
    """The leader's messages with entries, without those that are held."""
    flying = [
        sent
        for number, sent in view.messages.items()
        if number not in view.held_ms and sent.source == leader
    ]
    return [
        sent for sent in flying if isinstance(sent.message, AppendEntries) and sent.message.entries
    ]


def elect(cluster: Cluster, name: str, term: int) -> None:
    """Let this server's timer run out until it leads in this term, and has sent its first entry."""
    while cluster.view.servers[name].current_term < term:
        cluster.time_out(name)
        cluster.run_for(50 if cluster.view.servers[name].current_term < term else 0)
    run_until_view(cluster, lambda view: entries_from(view, name), limit_ms=100)


def hold_entries(cluster: Cluster, leader: str, but_to: str = "") -> None:
    """Hold all entries that the leader has just sent, but to one server, which receives them."""
    for sent in entries_from(cluster.view, leader):
        if sent.target != but_to:
            cluster.hold_message(sent.id)


def release(cluster: Cluster, source: str, *targets: str) -> None:
    """Release what is held between these servers, the latest message first."""
    view = cluster.view
    for number in sorted(view.held_ms, reverse=True):
        if view.messages[number].source == source and view.messages[number].target in targets:
            cluster.release_message(number)


@cache
def acted_out_to_c() -> Cluster:
    """The paper's (a) to (c).

    Instead of commands, the entries are the no-ops with which leaders begin their terms (§8).
    """
    cluster = Cluster(5, seed=1, config=FIGURE_2, checks="full")
    elect(cluster, "S3", 1)
    cluster.run_for(100)
    assert terms(cluster.view) == {name: [1] for name in cluster.server_ids}

    elect(cluster, "S1", 2)  # (a) S1 replicates its entry to S2 only
    hold_entries(cluster, "S1", but_to="S2")
    cluster.run_for(50)
    assert terms(cluster.view) == {"S1": [1, 2], "S2": [1, 2], "S3": [1], "S4": [1], "S5": [1]}
    cluster.crash("S1")

    # (b) S5 is elected by S3, S4 and itself, and accepts another entry at index 2
    elect(cluster, "S5", 3)
    hold_entries(cluster, "S5")
    cluster.run_for(50)
    assert terms(cluster.view) == {"S1": [1, 2], "S2": [1, 2], "S3": [1], "S4": [1], "S5": [1, 3]}
    cluster.crash("S5")

    # (c) S1 is elected again. S3 receives the entry of term 2, and nobody that of term 4
    cluster.cut("S1", "S4")
    cluster.restart("S1")
    elect(cluster, "S1", 4)
    hold_entries(cluster, "S1", but_to="S3")
    run_until_view(cluster, lambda view: view.servers["S3"].log.last_index == 2, limit_ms=100)
    # S2 acknowledges it with the next heartbeat
    while acknowledged(cluster.view) != {"S2": 2, "S3": 2}:
        run_until_view(cluster, lambda view: entries_from(view, "S1"))
        hold_entries(cluster, "S1")
    assert terms(cluster.view) == {
        "S1": [1, 2, 4],
        "S2": [1, 2],
        "S3": [1, 2],
        "S4": [1],
        "S5": [1, 3],
    }
    return cluster


def acknowledged(view: ClusterView) -> dict[str, int]:
    return {name: view.servers["S1"].progress[name].match_index for name in ("S2", "S3")}


def test_c_the_entry_is_on_a_majority_and_not_committed() -> None:
    view = acted_out_to_c().view
    assert acknowledged(view) == {"S2": 2, "S3": 2}
    assert view.servers["S1"].commit_index < 2


def test_d_the_entry_is_overwritten() -> None:
    cluster = acted_out_to_c().fork()
    cluster.crash("S1")
    cluster.restart("S5")
    elect(cluster, "S5", 5)
    cluster.restart("S1")
    cluster.run_for(500)
    assert terms(cluster.view) == {name: [1, 3, 5] for name in cluster.server_ids}
    for source in ("S1", "S5"):
        release(cluster, source, *cluster.server_ids)  # too late: their terms are over
    cluster.run_for(500)
    assert terms(cluster.view) == {name: [1, 3, 5] for name in cluster.server_ids}
    assert cluster.violations == ()


def test_e_an_entry_of_the_current_term_commits_those_before() -> None:
    cluster = acted_out_to_c().fork()
    release(cluster, "S1", "S2", "S3")
    cluster.run_for(100)
    assert cluster.view.servers["S1"].commit_index == 3
    cluster.crash("S1")
    cluster.restart("S5")
    cluster.time_out("S5")
    cluster.run_for(100)
    cluster.time_out("S5")
    cluster.run_for(100)
    assert cluster.view.servers["S5"].current_term == 5
    assert cluster.leader is None  # S2 and S3 have later entries
    assert [terms(cluster.view)[name] for name in ("S1", "S2", "S3")] == [[1, 2, 4]] * 3
    assert cluster.violations == ()
