"""The monitor of the servers' states checks a server after each of its steps, and with it what
others know of it.
"""

from collections.abc import Callable
from types import SimpleNamespace

import pytest
from helpers.node_states import NOW_MS, THREE, follower, leader, leader_state

from raftcore import PRODUCTION, Cluster, Config
from raftcore.arguments.scalars import LONGEST_MS
from raftcore.checks.state_invariants.state_monitor import StateMonitor
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus.log import Log
from raftcore.consensus.state import NodeState
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, Entry, Message, RequestVoteReply
from raftcore.vocabulary.persistent_state import HardState, Snapshot

NOBODY = Configuration()


class Servers:
    """Three servers with states made by hand: S1 leads, S2 has answered its round 2, and everything
    is on their disks.
    """

    def __init__(self) -> None:
        self.states = {"S1": leader(), "S2": follower("S2"), "S3": follower("S3")}
        self.servers = {
            name: SimpleNamespace(alive=True, paused=False, node=SimpleNamespace(state=me))
            for name, me in self.states.items()
        }
        self.disks = {name: SimpleNamespace(keeps_all=True) for name in self.states}
        self.trace = Trace(self.states)
        self.monitor = StateMonitor(tuple(self.states), PRODUCTION, self.trace)
        self.monitor.observe(self.servers, self.disks)
        self.deliver("S2", heartbeat(2))

    def deliver(self, target: str, message: Message) -> None:
        self.monitor.emit(ev.MessageDelivered(NOW_MS, 1, "S1", target, message))

    def emit(self, kind: type[ev.Event], *details: object) -> None:
        self.monitor.emit(kind(NOW_MS, *details))

    def step(self, *names: str) -> None:
        """Let servers take a step that changes nothing by itself."""
        for name in names:
            self.emit(ev.Resumed, name)

    def found(self) -> list[tuple[str, tuple[str, ...]]]:
        """The new violations: the property and the servers involved."""
        return [(violation.property, violation.servers) for violation in self.monitor.check(NOW_MS)]


def heartbeat(number: int) -> AppendEntries:
    return AppendEntries(2, "S1", 0, 0, (), 0, number)


Act = Callable[[Servers], object]


def acts(*parts: Act) -> Act:
    return lambda servers: [part(servers) for part in parts]


def set_state(name: str, **values: object) -> Act:
    return lambda servers: [
        setattr(servers.states[name], field, value) for field, value in values.items()
    ]


def is_syncing(name: str) -> Act:
    return lambda servers: setattr(servers.disks[name], "keeps_all", False)


def is_down(name: str) -> Act:
    return acts(
        lambda servers: setattr(servers.servers[name], "alive", False),
        lambda servers: servers.emit(ev.Crashed, name),
    )


def counts_round_of_s3(servers: Servers) -> None:
    """S1 counts its round 2 as answered by S3."""
    leader_state(servers.states["S1"]).answered["S3"] = 2
    servers.step("S1")


def sends_in_unsaved_term(copy_of: int = 0) -> Act:
    """S2 enters term 3 and sends a message while its disk still syncs."""
    reply = RequestVoteReply(3, "S2", vote_granted=False)
    return acts(
        set_state("S2", current_term=3),
        is_syncing("S2"),
        lambda servers: servers.emit(ev.MessageSent, 7, "S2", "S1", reply, NOW_MS, copy_of),
    )


def loses_an_entry(name: str) -> Act:
    return lambda servers: (
        set_state(
            name,
            log=Log(servers.states[name].log.entries[:2], 0, 0, servers.states[name].configuration),
            synced_index=2,
        )(servers),
        servers.step(name),
    )


def is_elected(name: str, term: int = 3) -> Act:
    return acts(
        set_state(name, current_term=term),
        lambda servers: servers.emit(ev.RoleChanged, name, LEADER, term),
    )


def has_lease(until_ms: float) -> Act:
    return lambda servers: (
        setattr(leader_state(servers.states["S1"]), "lease_until_ms", until_ms),
        servers.step("S1"),
    )


def exists_since_now(servers: Servers) -> None:
    """S4 is new, and its disk has nothing yet."""
    servers.states["S4"] = NodeState("S4", NOBODY, Config(), lambda: 0.5, HardState(1))
    servers.states["S4"].deadline_ms = NOW_MS + 200
    servers.servers["S4"] = SimpleNamespace(
        alive=True, paused=False, node=SimpleNamespace(state=servers.states["S4"])
    )
    servers.disks["S4"] = SimpleNamespace(keeps_all=False)
    servers.emit(ev.Created, "S4")


def check(servers: Servers) -> None:
    """Check the steps so far, which are correct."""
    assert servers.found() == []


SNAPSHOT_CHUNK = InstallSnapshot(2, "S1", 1, 1, NOBODY, 0, b"", done=True, round=2)
ROUND, DURABLE_TERM, DURABLE_LOG = (
    "Round Was Delivered",
    "Term And Vote Are Durable",
    "Saved Index Is Durable",
)
MATCH, LEASE, ROUNDS, ONE_LEADER = (
    "Match Index Is Replicated",
    "Lease Excludes Election",
    "Monotonic Rounds",
    "One Leader Per Term",
)

CASES: dict[str, tuple[list[tuple[str, tuple[str, ...]]], Act]] = {
    "a round that was not delivered": ([(ROUND, ("S1",))], counts_round_of_s3),
    "a delivered round": (
        [],
        acts(lambda servers: servers.deliver("S3", heartbeat(2)), counts_round_of_s3),
    ),
    "a round before a late one": (
        [],
        acts(
            lambda servers: [servers.deliver("S3", heartbeat(number)) for number in (2, 1)],
            counts_round_of_s3,
        ),
    ),
    "a round of a snapshot": (
        [],
        acts(lambda servers: servers.deliver("S3", SNAPSHOT_CHUNK), counts_round_of_s3),
    ),
    "a round that arrived in a later term": (
        [(ROUND, ("S1",))],
        acts(
            set_state("S3", current_term=3),
            lambda servers: servers.deliver("S3", heartbeat(2)),
            counts_round_of_s3,
        ),
    ),
    "a message to a client": ([], lambda servers: servers.deliver("C1", heartbeat(2))),
    "a message in an unsaved term": ([(DURABLE_TERM, ("S2",))], sends_in_unsaved_term()),
    "a copy of a message": ([], sends_in_unsaved_term(copy_of=6)),
    "a message in a saved term": (
        [],
        acts(
            set_state("S2", current_term=3),
            lambda servers: servers.emit(ev.Synced, "S2", 3, None, 3),
            sends_in_unsaved_term(),
        ),
    ),
    "a message after a sync while another one runs": (
        [(DURABLE_TERM, ("S2",))],
        acts(
            set_state("S2", current_term=3),
            is_syncing("S2"),
            lambda servers: servers.emit(ev.Synced, "S2", 2, None, 3),
            sends_in_unsaved_term(),
        ),
    ),
    "a message after a bit has flipped": (
        [],
        acts(lambda servers: servers.emit(ev.DiskDamaged, "S2", "bit 0"), sends_in_unsaved_term()),
    ),
    "a message while the disk lies": (
        [],
        acts(
            lambda servers: servers.emit(ev.DiskChanged, "S2", DiskState(loses_writes=True)),
            sends_in_unsaved_term(),
        ),
    ),
    "a message while the disk is slow": (
        [(DURABLE_TERM, ("S2",))],
        acts(
            lambda servers: servers.emit(ev.DiskChanged, "S2", DiskState(sync_ms=9.0)),
            sends_in_unsaved_term(),
        ),
    ),
    "entries that replace synced ones": (
        [(DURABLE_LOG, ("S2",)), (MATCH, ("S1", "S2"))],
        acts(is_syncing("S2"), lambda servers: servers.emit(ev.LogTruncated, "S2", 1)),
    ),
    "entries that no sync covers": (
        [(DURABLE_LOG, ("S3",))],
        acts(set_state("S3", synced_index=2), lambda servers: servers.step("S3")),
    ),
    "entries that a paused server will sync": (
        [],
        acts(
            set_state("S3", synced_index=2),
            lambda servers: (setattr(servers.servers["S3"], "paused", True), servers.step("S3")),
        ),
    ),
    "a follower that loses an entry": ([(MATCH, ("S1", "S2"))], loses_an_entry("S2")),
    "a follower that loses an entry in a later term": (
        [],
        acts(set_state("S2", current_term=3), loses_an_entry("S2")),
    ),
    "a follower that is not matched": ([], loses_an_entry("S3")),
    "a new match of a shorter log": (
        [(MATCH, ("S1", "S3"))],
        acts(
            loses_an_entry("S3"),
            check,
            lambda servers: (
                setattr(servers.states["S1"].progress["S3"], "match_index", 3),
                servers.step("S1"),
            ),
        ),
    ),
    "a follower of a leader that is down": ([], acts(is_down("S1"), check, loses_an_entry("S2"))),
    "a follower of a leader that has stepped down": (
        [],
        acts(
            set_state(
                "S1",
                role=FOLLOWER,
                leader_state=None,
                leader_id=None,
                progress={},
                deadline_ms=NOW_MS + 200,
            ),
            lambda servers: servers.step("S1"),
            check,
            loses_an_entry("S2"),
        ),
    ),
    "an election during a lease": ([(LEASE, ("S1", "S3"))], is_elected("S3")),
    "an election during a lease, and one of an earlier term": (
        [(LEASE, ("S1", "S3"))],
        acts(is_elected("S3"), is_elected("S2", term=2)),
    ),
    "an election after a lease": ([], acts(has_lease(NOW_MS), is_elected("S3"))),
    "a lease after an election": (
        [(LEASE, ("S1", "S3"))],
        acts(has_lease(NOW_MS), is_elected("S3"), check, has_lease(NOW_MS + 1)),
    ),
    "a lease while clocks differ": (
        [],
        acts(lambda servers: servers.emit(ev.ClockRateChanged, "S2", 2.0), is_elected("S3")),
    ),
    "the lease of a leader that is down": ([], acts(is_down("S1"), is_elected("S3"))),
    "another follower": ([], lambda servers: servers.emit(ev.RoleChanged, "S3", FOLLOWER, 3)),
    "a lower round": (
        [(ROUNDS, ("S1",))],
        lambda servers: (leader_state(servers.states["S1"]).answered.pop("S2"), servers.step("S1")),
    ),
    "a round that was never sent": (
        [("Rounds In Order", ("S1",)), (ROUND, ("S1",))],
        lambda servers: (
            leader_state(servers.states["S1"]).answered.update(S2=4),
            servers.step("S1"),
        ),
    ),
    "another leader after a restart": (
        [(ONE_LEADER, ("S2",))],
        acts(
            set_state("S2", leader_id="S1"),
            lambda servers: servers.step("S2"),
            check,
            lambda servers: servers.emit(ev.Restarted, "S2", 2, "S1", 3, ()),
            check,
            set_state("S2", leader_id="S3"),
            lambda servers: servers.step("S2"),
        ),
    ),
    "a lower round after a restart": (
        [],
        lambda servers: (
            leader_state(servers.states["S1"]).answered.pop("S2"),
            servers.emit(ev.Restarted, "S1", 2, "S1", 3, ()),
        ),
    ),
    "a message of a new server": (
        [(DURABLE_TERM, ("S4",))],
        acts(
            exists_since_now,
            lambda servers: servers.emit(
                ev.MessageSent, 7, "S4", "S1", RequestVoteReply(1, "S4", vote_granted=False), NOW_MS
            ),
        ),
    ),
    "an entry of a new server": (
        [(DURABLE_LOG, ("S4",))],
        acts(
            exists_since_now,
            set_state("S4", log=Log([Entry(1)], 0, 0, NOBODY), synced_index=1),
            lambda servers: servers.step("S4"),
        ),
    ),
    "a match in the leader's snapshot": (
        [],
        lambda servers: (
            set_state(
                "S1",
                log=Log(servers.states["S1"].log.entries[2:], 2, 1, THREE),
                snapshot=Snapshot(2, 1, THREE, b""),
            )(servers),
            setattr(servers.states["S1"].progress["S3"], "match_index", 1),
            set_state("S3", log=Log([Entry(2), Entry(2)], 0, 0, THREE), synced_index=2)(servers),
            servers.step("S1", "S3"),
        ),
    ),
    "a candidate that forgets its own vote": (
        [("Votes Match Role", ("S3",))],
        acts(
            set_state("S3", role=CANDIDATE, voted_for="S3", votes={"S3"}),
            lambda servers: servers.step("S3"),
            check,
            set_state("S3", votes=set()),
            lambda servers: servers.step("S3"),
        ),
    ),
    "a leader that follows another one in its term": (
        [(ONE_LEADER, ("S1",))],
        acts(
            set_state(
                "S1",
                role=FOLLOWER,
                leader_state=None,
                leader_id="S3",
                progress={},
                deadline_ms=NOW_MS + 200,
            ),
            lambda servers: servers.step("S1"),
        ),
    ),
    "a second leader in a term": (
        [(ONE_LEADER, ("S2",))],
        acts(
            *(
                acts(check, set_state("S2", leader_id=name), lambda servers: servers.step("S2"))
                for name in ("S1", None, "S3")
            )
        ),
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_each_step_is_checked(name: str) -> None:
    expected, act = CASES[name]
    servers = Servers()
    check(servers)
    act(servers)
    assert sorted(servers.found()) == sorted(expected)
    servers.step("S1", "S2", "S3")
    assert servers.found() == [], "each violation is reported once"


def test_violation_has_its_moment_and_its_place_in_the_trace() -> None:
    servers = Servers()
    check(servers)
    counts_round_of_s3(servers)
    (violation,) = servers.monitor.check(NOW_MS)
    assert (violation.at_ms, violation.evidence, violation.section) == (
        NOW_MS,
        (len(servers.trace) - 1,),
        "thesis 6.4",
    )


def test_follower_that_loses_entries_is_found_though_its_leader_did_not_change() -> None:
    cluster = Cluster(3, checks="full")
    run_until_view(
        cluster, lambda view: all(server.commit_index for server in view.servers.values())
    )
    follower = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster._world.servers[follower].node.state.log.replace_from(1, ())
    cluster.run_until(lambda _: bool(cluster.violations))
    assert (cluster.leader, follower) in [
        violation.servers
        for violation in cluster.violations
        if violation.property == "Match Index Is Replicated"
    ]


def test_rounding_at_the_end_of_the_longest_run_is_no_violation() -> None:
    cluster = Cluster(3, seed=1, checks="full")
    for name in cluster.server_ids:
        cluster.crash(name)
    cluster.run_to(0.9 * LONGEST_MS)
    for name in cluster.server_ids:
        cluster.restart(name)
    cluster.run_until_elected()
    for rate in (1.05, 0.96, 1.01):
        cluster.run_for(100)
        cluster.set_clock_rate(cluster.leader, rate)
    assert cluster.violations == ()
