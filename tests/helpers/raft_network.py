"""A network of Raft nodes in which only the test decides who campaigns, who receives messages and
who crashes.

What a node asks to save is on its disk at once. Messages reach the servers in `heard_by`, which may
answer; all others are dropped, or kept if the method says so.
"""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from raftcore.consensus.extensions.membership import why_no_change
from raftcore.consensus.node import RaftNode
from raftcore.consensus.node_io import (
    DeadlineReached,
    ProposeConfChange,
    ProposeTransfer,
    Ready,
    Saved,
    SnapshotReady,
    Stimulus,
)
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import LEADER, Address, Index, ServerId, Term
from raftcore.vocabulary.commands import Get, ReadMode, Set
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import Event, MembershipChangeEnded
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientRequest, Entry, Message
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Record, Snapshot

FIGURE_2_CONFIG = Config(snapshot_every=0)
"""What Figure 2 says, and nothing that came after it."""

WITHOUT_SNAPSHOTS = replace(PRODUCTION, snapshot_every=0)
"""With every extension, but without automatic snapshots: a network takes them by hand."""

NO_GUARD = Config(snapshot_every=0)
FOUNDERS = Configuration(("S1", "S2", "S3"))


def start_leading_without_no_op(me: NodeState) -> None:
    """Become leader without a no-op, since the logs in the paper's figures have none."""
    me.become_leader()


RULES_WITHOUT_NO_OP = Rules(start_leading=start_leading_without_no_op)
STANDARD_RULES = Rules()


def terms_of(log: Iterable[Entry]) -> str:
    return " ".join(str(entry.term) for entry in log)


class RaftNetwork:
    """Servers S1 … Sn, what each has saved and applied, and the messages between them.

    `configuration` is the initial one, by default with all servers as voters. Servers outside of it
    start without a configuration.
    """

    def __init__(
        self,
        size: int = 5,
        rules: Rules | Mapping[ServerId, Rules] = RULES_WITHOUT_NO_OP,
        logs: Mapping[ServerId, str] | None = None,
        term: Term = 0,
        config: Config = FIGURE_2_CONFIG,
        configuration: Configuration | None = None,
    ) -> None:
        self.members = tuple(f"S{number}" for number in range(1, size + 1))
        self.rules = rules if isinstance(rules, Mapping) else dict.fromkeys(self.members, rules)
        self.config = config
        self.configuration = configuration or Configuration(self.members)
        self.snapshots: dict[ServerId, Snapshot | None] = dict.fromkeys(self.members)
        self.disks = {
            name: (HardState(term), list(log_of((logs or {}).get(name, ""))))
            for name in self.members
        }
        self.applied: dict[ServerId, list[Entry]] = {}
        # server, sequence number, applied index
        self.served_reads: list[tuple[ServerId, int, Index]] = []
        self.messages: list[tuple[ServerId, Address, Message]] = []
        self.events: list[Event] = []
        self.now_ms = 0.0
        self.requests = 0
        self.nodes: dict[ServerId, RaftNode] = {}
        for name in self.members:
            self.restart(name)

    # ---- servers

    def restart(self, name: ServerId) -> None:
        """Crash and start from the disk."""
        saved, entries = self.disks[name]
        rules = self.rules.get(name, RULES_WITHOUT_NO_OP)
        self.nodes[name] = RaftNode(
            name,
            self.configuration,
            self.config,
            lambda: 0.5,
            rules,
            saved,
            self.snapshots[name],
            entries,
        )
        self.applied[name] = []
        self.handle_ready(name, self.nodes[name].start(self.now_ms))

    def handle_ready(self, name: ServerId, ready: Ready) -> Ready:
        for record in ready.save:
            self.write(name, record)
        self.messages += [(name, target, message) for target, message in ready.send]
        if ready.install:
            self.applied[name] = []  # the entries in the snapshot are not listed
        self.applied[name] += ready.apply
        self.served_reads += [
            (name, request.sequence_num, self.state(name).last_applied) for request in ready.reads
        ]
        self.events += ready.events
        if ready.save:
            self.step(name, Saved())
        return ready

    def write(self, name: ServerId, record: Record) -> None:
        """Save a record on a server's disk."""
        saved, entries = self.disks[name]
        match record:
            case HardState():
                self.disks[name] = record, entries
            case LogSuffix():
                snapshot = self.snapshots[name]
                kept = record.first_index - 1 - (snapshot.last_included_index if snapshot else 0)
                self.disks[name] = saved, [*entries[:kept], *record.entries]
            case Checkpoint():
                self.snapshots[name] = record.snapshot
                self.disks[name] = record.hard_state, list(record.entries)

    def step(self, name: ServerId, stimulus: Stimulus) -> Ready:
        """Step a server with one stimulus. Its messages are queued."""
        return self.handle_ready(name, self.nodes[name].step(stimulus, self.now_ms))

    def request(self, name: ServerId, message: Message) -> Message:
        """Step a server with one message and return its single reply."""
        waiting, self.messages = self.messages, []
        self.step(name, message)
        (_, _, answer), self.messages = self.messages[0], waiting
        return answer

    # ---- messages

    def deliver_between(self, *names: ServerId) -> int:
        """Deliver messages between these servers until there are none, and drop all others.

        Returns the number of delivered messages.
        """
        heard = 0
        while self.messages:
            source, target, message = self.messages.pop(0)
            if source in names and target in names:
                heard += 1
                self.step(target, message)
        return heard

    def take_messages(self, target: Address = "") -> list[Message]:
        """Remove and return the queued messages for an address, or all of them."""
        taken = [message for _, to, message in self.messages if target in ("", to)]
        self.messages = [letter for letter in self.messages if target not in ("", letter[1])]
        return taken

    # ---- scenarios

    def campaign(self, name: ServerId, heard_by: str = "") -> None:
        """Let a server's election timer expire."""
        self.messages.clear()
        self.step(name, DeadlineReached())
        self.deliver_between(name, *heard_by.split())

    def elect(self, name: ServerId, heard_by: str) -> None:
        """Let a server win an election, if necessary with a second attempt in a higher term."""
        self.campaign(name, heard_by)
        if not self.is_leader(name):
            self.campaign(name, heard_by)
        assert self.is_leader(name), f"{name} did not win"

    def propose(self, leader: ServerId, value: str, heard_by: str = "") -> Entry:
        """Let a client ask the leader to set x."""
        self.requests += 1
        self.step(leader, ClientRequest("C1", self.requests, Set("x", value)))
        entry = self.state(leader).log.entries[-1]
        self.deliver_between(leader, *heard_by.split())
        return entry

    def heartbeat(self, leader: ServerId, heard_by: str) -> None:
        """Send a leader's heartbeats and deliver everything that follows."""
        self.messages.clear()
        self.step(leader, DeadlineReached())
        self.deliver_between(leader, *heard_by.split())

    def advance_ms(self, duration_ms: float) -> None:
        """Let time pass without any timer."""
        self.now_ms += duration_ms

    def compact(self, name: ServerId, data: bytes = b"data") -> None:
        """Let a server take a snapshot of everything that it has applied (§7)."""
        self.step(name, SnapshotReady(self.state(name).last_applied, data))

    def change_membership(
        self, leader: ServerId, voters: str, learners: str = "", heard_by: str = ""
    ) -> None:
        """Ask the leader to change the configuration (§6)."""
        self.step(
            leader,
            ProposeConfChange(
                Configuration(tuple(voters.split()), learners=tuple(learners.split()))
            ),
        )
        self.deliver_between(leader, *heard_by.split())

    def transfer(self, leader: ServerId, target: ServerId) -> None:
        """Ask the leader to transfer its leadership (thesis 3.10). Its messages are queued."""
        self.step(leader, ProposeTransfer(target))

    def read(self, name: ServerId, mode: ReadMode = ReadMode.READ_INDEX) -> int:
        """Let a client send a read that bypasses the log, and return its sequence number.

        The server's messages are queued.
        """
        self.requests += 1
        self.step(name, ClientRequest("C1", self.requests, Get("x", mode)))
        return self.requests

    # ---- results

    @property
    def all(self) -> str:
        """The names of all servers, for `heard_by`."""
        return " ".join(self.members)

    def state(self, name: ServerId) -> NodeState:
        return self.nodes[name].state

    def is_leader(self, name: ServerId) -> bool:
        return self.state(name).role is LEADER

    def terms(self, name: ServerId) -> str:
        """The terms of a server's log: "1 1 4"."""
        return terms_of(self.state(name).log.entries)

    def voters(self, name: ServerId) -> str:
        """The voters in a server's configuration: "S1 S2 S3", or in a joint one "S1 S2 | S2 S3"."""
        now = self.state(name).configuration
        return " | ".join(" ".join(names) for names in (now.voters, now.next_voters) if names)

    def commit(self, name: ServerId) -> Index:
        return self.state(name).commit_index

    def events_of[E: Event](self, kind: type[E]) -> list[E]:
        """The events of one type, in order."""
        return [event for event in self.events if isinstance(event, kind)]


def network_led_by_s1(
    size: int = 3,
    config: Config = WITHOUT_SNAPSHOTS,
    configuration: Configuration | None = None,
    rules: Rules | Mapping[ServerId, Rules] = STANDARD_RULES,
) -> RaftNetwork:
    """S1 leads in term 1, and its no-op is committed on all servers."""
    network = RaftNetwork(size, rules, config=config, configuration=configuration)
    network.advance_ms(300)
    network.elect("S1", heard_by=network.all)
    network.heartbeat("S1", heard_by=network.all)
    assert all(network.commit(name) == 1 for name in network.configuration.members)
    return network


def three_of(size: int, config: Config = WITHOUT_SNAPSHOTS) -> RaftNetwork:
    """S1 leads S1, S2 and S3; the other servers belong to no configuration yet."""
    return network_led_by_s1(size, config, FOUNDERS)


def objection(network: RaftNetwork, voters: str, learners: str = "") -> str:
    """Why S1 can't start this membership change; "" if it can."""
    return why_no_change(
        network.state("S1"), Configuration(tuple(voters.split()), learners=tuple(learners.split()))
    )


def outcomes(network: RaftNetwork) -> list[str]:
    """The result of each membership change: why it failed, or ""."""
    return [event.why for event in network.events_of(MembershipChangeEnded)]
