"""What an operator does to a running cluster: membership, transfers, snapshots, clocks, disks.

What can't be is refused with a sentence, and changes nothing.
"""

from collections.abc import Callable

import pytest
from helpers.answers import answer_to
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, ReadMode, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError, ControlError, RaftLabError, ServerNotFound
from raftcore.vocabulary.events import DiskChanged, Halted, MembershipChangeEnded, SnapshotInstalled
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply


def led(size: int = 3, seed: int = 7, config: Config | None = None) -> Cluster:
    cluster = Cluster(size, seed, config or Config())
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(200)
    return cluster


def follower(cluster: Cluster) -> str:
    return next(name for name in cluster.view.configuration.voters if name != cluster.leader)


# ---- refused with a sentence


def a_change_is_under_way(cluster: Cluster) -> None:
    cluster.create_server("S4")
    cluster.crash("S4")  # it never catches up
    cluster.change_membership({"S1", "S2", "S3", "S4"})
    cluster.run_for(100)


def there_is_a_learner(cluster: Cluster) -> None:
    cluster.create_server("S4")
    cluster.change_membership({"S1", "S2", "S3"}, {"S4"})
    cluster.run_for(500)


REFUSED: list[
    tuple[Callable[[Cluster], object] | None, Callable[[Cluster], object], type[RaftLabError], str]
] = [
    (
        None,
        lambda cluster: cluster.change_membership(()),
        ControlError,
        "without voters can't decide anything",
    ),
    (
        None,
        lambda cluster: cluster.change_membership({"S1", "S2"}, {"S2", "S3"}),
        ControlError,
        "S2 .*voter .*learner",
    ),
    (
        None,
        lambda cluster: cluster.change_membership({"S1", "S9"}),
        ServerNotFound,
        "no server 'S9'",
    ),
    (
        None,
        lambda cluster: cluster.change_membership({"S1", "S2", "S3"}),
        ControlError,
        "already has these voters",
    ),
    (None, lambda cluster: cluster.add_server("S2"), ControlError, "S2 is already a voter"),
    (None, lambda cluster: cluster.add_server("X"), ConfigError, "can't be a server's name"),
    (None, lambda cluster: cluster.create_server(["S6"]), ConfigError, "can't be a server's name"),  # type: ignore[arg-type]
    (None, lambda cluster: cluster.create_server("S2"), ControlError, "S2 already exists"),
    (
        a_change_is_under_way,
        lambda cluster: cluster.remove_server("S1"),
        ControlError,
        "change is in progress",
    ),
    (
        a_change_is_under_way,
        lambda cluster: cluster.add_server(),
        ControlError,
        "change is in progress",
    ),
    (
        there_is_a_learner,
        lambda cluster: cluster.transfer_leadership("S4"),
        ControlError,
        "S4 is a learner",
    ),
    (
        None,
        lambda cluster: cluster.transfer_leadership(cluster.leader or ""),
        ControlError,
        "already the leader",
    ),
    (None, lambda cluster: cluster.transfer_leadership("S7"), ServerNotFound, "no server 'S7'"),
    (
        lambda cluster: cluster.create_server(),
        lambda cluster: cluster.take_snapshot("S4"),
        ControlError,
        "applied nothing",
    ),
    (None, lambda cluster: cluster.set_clock_rate("S1", 0), ConfigError, "rate=0"),
    (None, lambda cluster: cluster.set_disk("S1", sync_ms=-1), ConfigError, "sync_ms=-1"),
    (
        None,
        lambda cluster: cluster.set_disk("S1", capacity_bytes=0.5),
        ConfigError,
        "capacity_bytes=0.5",
    ),  # type: ignore[arg-type]
    (
        lambda cluster: cluster.create_server(),
        lambda cluster: cluster.flip_bit("S4"),
        ControlError,
        "keeps nothing yet",
    ),
]


@pytest.mark.parametrize(
    "prepare, act, error, sentence", REFUSED, ids=[sentence for *_, sentence in REFUSED]
)
def test_an_impossible_action_is_refused_and_changes_nothing(
    prepare: Callable[[Cluster], object] | None,
    act: Callable[[Cluster], object],
    error: type[RaftLabError],
    sentence: str,
) -> None:
    cluster = led()
    if prepare:
        prepare(cluster)
    before, scenario, events = cluster.view, cluster.scenario, len(cluster.trace)
    with pytest.raises(error, match=sentence):
        act(cluster)
    assert (cluster.view.servers, cluster.scenario, len(cluster.trace)) == (
        before.servers,
        scenario,
        events,
    )


def test_the_last_voter_cannot_be_removed() -> None:
    cluster = led(1)
    with pytest.raises(ControlError, match="without voters"):
        cluster.remove_server("S1")
    assert cluster.view.configuration == Configuration(("S1",))


def test_the_membership_can_not_change_without_a_leader() -> None:
    cluster = Cluster(3)
    with pytest.raises(ControlError, match="there is no leader now"):
        cluster.add_server()
    assert cluster.server_ids == ("S1", "S2", "S3")


# ---- membership


def test_an_added_server_receives_the_log_then_votes_and_can_lead() -> None:
    cluster = led()
    cluster.client("C1").set("x", 1)
    name = cluster.add_server()
    cluster.run_for(1_000)
    assert cluster.view.configuration == Configuration(("S1", "S2", "S3", "S4"))
    assert dict(cluster.view.servers[name].encoded_store) == {"x": "1"}
    cluster.transfer_leadership(name)
    cluster.run_for(500)
    assert cluster.leader == name


def test_a_removed_leader_steps_down_and_does_not_disrupt_the_others() -> None:
    cluster = led(5, config=PRODUCTION)
    removed = cluster.leader or ""
    cluster.remove_server(removed)
    cluster.run_for(3_000)
    assert cluster.leader not in (None, removed)
    term = cluster.view.servers[cluster.leader or ""].current_term
    cluster.run_for(3_000)
    assert cluster.view.servers[cluster.leader or ""].current_term == term
    assert removed not in cluster.view.configuration.members


def test_all_voters_can_be_replaced_in_one_joint_change() -> None:
    cluster = led(3)
    for name in ("S4", "S5", "S6"):
        cluster.create_server(name)
    cluster.client("C1").set("x", 1)
    cluster.change_membership({"S4", "S5", "S6"})
    run_until_view(cluster, lambda view: view.configuration.is_joint)
    cluster.run_for(3_000)
    assert cluster.view.configuration == Configuration(("S4", "S5", "S6"))
    for name in ("S1", "S2", "S3"):
        cluster.crash(name)
    assert cluster.client("C1").get("x") == 1


# ---- disks


def test_a_slow_disk_slows_its_server_and_not_the_others() -> None:
    cluster = led(config=Config(delay_ms=(10, 10)))
    cluster.client("C1").set("x", 0)
    healthy = answer_to(cluster, "SET x 1").latency_ms
    cluster.set_disk(follower(cluster), sync_ms=100)
    assert answer_to(cluster, "SET x 2").latency_ms == healthy


# ---- a follower that is away


def test_a_follower_catches_up_by_a_snapshot_and_no_log_grows_meanwhile() -> None:
    cluster = led(config=Config(snapshot_every=50))
    name = follower(cluster)
    cluster.crash(name)
    longest = 0
    for number in range(400):
        cluster.submit(f"SET k{number % 3} {number}")
    while cluster.view.pending:
        cluster.run_for(500)
        longest = max(
            longest,
            *(len(server.node.state.log.entries) for server in cluster._world.servers.values()),
        )
    assert longest < 120
    cluster.restart(name)
    cluster.run_for(2_000)
    assert [event.server for event in cluster.trace if isinstance(event, SnapshotInstalled)] == [
        name
    ]
    assert dict(cluster.view.servers[name].encoded_store) == dict(
        cluster.view.servers[cluster.leader or ""].encoded_store
    )


# ---- what a review found


def test_a_sole_voter_answers_reads_while_its_learner_is_down() -> None:
    cluster = led(1)
    cluster.create_server("S2")
    cluster.crash("S2")
    cluster.change_membership({"S1"}, {"S2"})
    cluster.run_for(3_000)
    assert cluster.view.servers["S1"].current_term == 1
    cluster.client("C1").get("x")


def test_a_sole_voter_still_leads_after_a_pause_and_with_a_slow_disk() -> None:
    cluster = led(1, config=Config(check_quorum=True))
    cluster.pause("S1")
    cluster.run_for(1_000)
    cluster.resume("S1")
    assert cluster.leader == "S1"
    cluster.set_disk("S1", sync_ms=400)
    assert cluster.client("C1").set("x", 1)
    assert cluster.view.servers["S1"].current_term == 1


def test_a_server_created_later_has_the_same_rules() -> None:
    asked: list[str] = []

    def answer(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        asked.append(me.id)
        return Rules().answer_append_entries(me, request)

    cluster = Cluster(1, 7, rules=Rules(answer_append_entries=answer))
    cluster.run_for(1_000)
    cluster.add_server()
    cluster.run_for(500)
    assert set(asked) == {"S2"}


@pytest.mark.parametrize(
    "end, why",
    [
        (
            lambda cluster, leader: cluster.partition({leader}),
            "is no longer the leader; ask the new one",
        ),
        (lambda cluster, leader: cluster.crash(leader), "has stopped; ask the next leader"),
    ],
)
def test_a_membership_change_ends_with_its_leader(
    end: Callable[[Cluster, str], None], why: str
) -> None:
    cluster = led(config=Config(check_quorum=True))
    leader = cluster.leader or ""
    a_change_is_under_way(cluster)
    end(cluster, leader)
    cluster.run_for(1_000)
    ends = [event.why for event in cluster.trace if isinstance(event, MembershipChangeEnded)]
    assert ends == [f"{leader} {why}"]


def test_a_lease_holds_when_all_clocks_change_by_the_same_rate() -> None:
    cluster = led(config=replace(PRODUCTION, max_clock_drift=0.0, reads=ReadMode.LEASE))
    cluster.client("C1").set("x", "old")
    old = cluster.leader or ""
    for name in cluster.server_ids:
        cluster.set_clock_rate(name, 0.5)
    cluster.run_for(500)
    cluster.partition({old, "C2"}, {*cluster.server_ids, "C1"} - {old})
    for name in cluster.server_ids:
        cluster.set_clock_rate(name, 4.0)
    cluster.run_until(lambda cluster: cluster.leader not in (None, old))
    cluster.client("C1").set("x", "new")
    operation = cluster.submit("GET x", client="C2", through=old)
    cluster.run_for(50)
    assert not operation.done()


def test_a_server_with_a_full_disk_halts_and_can_restart_when_there_is_space() -> None:
    for seed in range(6):
        cluster = led(3, seed, Config(check_quorum=True))
        name = follower(cluster)
        cluster.pause(name)
        cluster.submit("SET x 1")
        cluster.run_for(1_000)
        cluster.set_disk(name, capacity_bytes=1)
        cluster.resume(name)
        cluster.run_for(2_000)
        told = [event for event in cluster.trace if getattr(event, "server", "") == name]
        assert not cluster.view.servers[name].alive
        assert all(
            isinstance(event, DiskChanged)
            for event in told[told.index(next(e for e in told if isinstance(e, Halted))) + 1 :]
        )
        cluster.set_disk(name, capacity_bytes=None)
        cluster.restart(name)
        assert cluster.view.servers[name].alive


def test_files_have_what_a_crash_left():
    cluster = Cluster(3, 1)
    cluster.client("C1").set("x", "hello")
    synced = cluster.files("S1")["wal.1"]
    assert b"hello" in synced
    cluster.crash("S1")
    assert cluster.files("S1") == {"wal.1": synced}
    with pytest.raises(ServerNotFound):
        cluster.files("S9")
