"""The actions that users, tests and fuzzers can apply to a run.

An action takes effect after all events at the same simulated time.

How to add an action:

1. Define its struct here and name it in `Action`. Files, recordings, copied code and the browser's
   commands then know it.
2. Write its handler in `raftcore/cluster/apply_action.py`, with `@applies(YourAction)`. Refuse what
   does not fit before anything changes.
3. Write its sentence in `widgets/text/commands.py`, unless "<name of the class> <server>" says it,
   and its step of a counterexample in `raftcore/fuzz/action_sentences.py`.
4. Write its method in `raftcore/cluster/action_methods.py`.

A field that can hold impossible values of the right type needs a check in `validation.py`.
"""

import re
from typing import Literal, TypeAlias, get_args

from msgspec import UNSET, Struct, UnsetType

from raftcore.vocabulary.basic_types import Address, ClientId, ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.custom_rule import CustomRule
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.server_names import store_plain_names


class TimedAction(Struct, frozen=True, tag=True, forbid_unknown_fields=True):
    """The base class of actions, which take effect at the simulated time `at_ms`.

    Files with unknown fields are refused, because those might affect the run.
    """

    at_ms: float

    def __post_init__(self) -> None:
        store_plain_names(self)


class Crash(TimedAction, frozen=True, tag=True):
    """Crash a server. Only with `power_loss` may it lose data that was written but not synced."""

    server: ServerId
    power_loss: bool = True


class Restart(TimedAction, frozen=True, tag=True):
    """Start a crashed server from its disk."""

    server: ServerId


class Pause(TimedAction, frozen=True, tag=True):
    """Pause the server. Messages to it are queued."""

    server: ServerId


class Resume(TimedAction, frozen=True, tag=True):
    """Resume a paused server. It processes the queued messages immediately."""

    server: ServerId


class TimeOut(TimedAction, frozen=True, tag=True):
    """Make the server's election timer expire now, as if its clock had jumped.

    This may break a lease.
    """

    server: ServerId


class SetTimers(TimedAction, frozen=True, tag=True):
    """Set the simulated time left on some servers' election timers, as if their clocks jumped.

    Equal times make a split vote likely (§5.2). A server that hears from a leader or votes before
    then starts a new timeout, as always. This may break a lease.
    """

    remaining_ms: dict[ServerId, float]


class SetLink(TimedAction, frozen=True, tag=True):
    """Change one direction of a link. Unset fields stay as they are."""

    source: Address
    target: Address
    up: bool | UnsetType = UNSET
    delay_ms: tuple[float, float] | UnsetType = UNSET
    loss: float | UnsetType = UNSET
    duplication: float | UnsetType = UNSET
    reordering: float | UnsetType = UNSET


class MessageAction(TimedAction, frozen=True, tag=True):
    """An action on a message that has not arrived yet, given its id in `view.messages`."""

    message: int


class DropMessage(MessageAction, frozen=True, tag=True):
    """Drop a message, given its id in `view.messages`."""


class DuplicateMessage(MessageAction, frozen=True, tag=True):
    """Send a copy of a message now, with the same delay, given its id in `view.messages`."""


class HoldMessage(MessageAction, frozen=True, tag=True):
    """Hold a message until it is released or dropped, given its id in `view.messages`.

    It stays held through crashes and partitions. Whether it is delivered depends on the state of
    the link and the receiver when it is released.
    """


class ReleaseMessage(MessageAction, frozen=True, tag=True):
    """Deliver a message now, held or not, given its id in `view.messages`."""


class DelayMessage(MessageAction, frozen=True, tag=True):
    """Delay a message by `by_ms` simulated milliseconds, given its id in `view.messages`."""

    by_ms: float


class Partition(TimedAction, frozen=True, tag=True):
    """Split the network: only members of the same group can communicate.

    Servers in no group form a group of their own. Clients in no group reach every server.
    """

    groups: tuple[tuple[Address, ...], ...]


class Isolate(TimedAction, frozen=True, tag=True):
    """Cut all links between the server and the other servers, in both directions."""

    server: ServerId


class Heal(TimedAction, frozen=True, tag=True):
    """Restore all links: up, with the configured delay and loss, and without other faults."""


class SetConfig(TimedAction, frozen=True, tag=True):
    """Change the timing of the whole cluster (see `Config`). Unset fields stay as they are.

    Every link gets this delay and loss, and Heal restores them. If the timeouts change, all timers
    restart and the leader sends a heartbeat.
    """

    election_timeout_ms: tuple[float, float] | UnsetType = UNSET
    heartbeat_ms: float | UnsetType = UNSET
    delay_ms: tuple[float, float] | UnsetType = UNSET
    loss: float | UnsetType = UNSET


class Submit(TimedAction, frozen=True, tag=True):
    """Have a client send a command, first to `through` or else to the leader that it knows.

    Write the command as you would type it, such as "SET city Oslo". The cluster parses it.
    """

    client: ClientId
    command: Command
    through: ServerId | None = None

    def __post_init__(self) -> None:
        if self.through is not None:  # a shortcut for the most frequent action
            store_plain_names(self)


class CreateServer(TimedAction, frozen=True, tag=True):
    """Create a server with an empty disk. It joins the cluster through a ChangeMembership.

    It may replace a crashed server with the same name, once all other servers know that it was
    removed.
    """

    server: ServerId


class ChangeMembership(TimedAction, frozen=True, tag=True):
    """Ask the leader to change to these voters and learners (§6)."""

    voters: tuple[ServerId, ...]
    learners: tuple[ServerId, ...] = ()

    @property
    def configuration(self) -> Configuration:
        """The requested configuration."""
        return Configuration(
            tuple(sorted(set(self.voters))), learners=tuple(sorted(set(self.learners)))
        )


class TransferLeadership(TimedAction, frozen=True, tag=True):
    """Ask the leader to transfer its leadership to `target` (thesis 3.10).

    If `target` is the leader, cancel the transfer in progress.

    A TimeoutNow that was sent before can't be taken back. If it arrives before the leader's next
    message, the target still starts an election, which is safe and usually makes it the leader.
    """

    target: ServerId


class TakeSnapshot(TimedAction, frozen=True, tag=True):
    """Make the server take a snapshot of what it has applied, and compact its log (§7)."""

    server: ServerId


class SetClockRate(TimedAction, frozen=True, tag=True):
    """Make the server's clock advance `rate` milliseconds for each simulated one."""

    server: ServerId
    rate: float


class SetDisk(TimedAction, frozen=True, tag=True):
    """Change the behaviour of the server's disk. Unset fields stay as they are."""

    server: ServerId
    sync_ms: float | UnsetType = UNSET
    sync_fails: bool | UnsetType = UNSET
    capacity_bytes: int | UnsetType | None = UNSET
    loses_writes: bool | UnsetType = UNSET
    reads_fail: bool | UnsetType = UNSET


class FlipBit(TimedAction, frozen=True, tag=True):
    """Flip one bit of the data on the server's disk. The scenario's seed decides which one."""

    server: ServerId


class SwapRules(TimedAction, frozen=True, tag=True):
    """Replace the rules, starting with the next message. Servers keep their state.

    Attributes:
        rules: The custom rules, each with `server=None`. All others are Raft's own.
        server: The server that gets them, or None for all servers.
    """

    rules: tuple[CustomRule, ...]
    server: ServerId | None = None


FIRST_WORKLOAD_CLIENT = 101
"""C1, C2 … stay free, so that a person's command does not wait behind the workload's."""

MAX_WORKLOAD_CLIENTS = 9_000
"""The names of clients end at C9999."""


class StartWorkload(TimedAction, frozen=True, tag=True):
    """Have clients send `rate` commands a second in total, in place of any earlier workload.

    With `programs`, the clients run the client programs of these names instead, dealt in turn.
    """

    clients: int = 10
    rate: float = 20.0
    read_share: float = 0.5
    keys: int = 10
    requests: tuple[Command, ...] | UnsetType = UNSET
    programs: tuple[str, ...] | UnsetType = UNSET


class StopWorkload(TimedAction, frozen=True, tag=True):
    """Stop the workload. Its clients still finish the commands that were submitted."""


FaultKind: TypeAlias = Literal["crash", "pause", "partition", "loss", "delay"]
FAULT_KINDS: tuple[FaultKind, ...] = get_args(FaultKind)


class StartNemesis(TimedAction, frozen=True, tag=True):
    """Cause and repair one fault in each period of `every_ms`, in place of any earlier nemesis."""

    kinds: tuple[FaultKind, ...] = ("crash", "partition")
    every_ms: float = 2_000.0
    duration_ms: float | None = None
    leader_share: float = 0.5


class StopNemesis(TimedAction, frozen=True, tag=True):
    """Stop the nemesis, and repair its current fault."""


Action: TypeAlias = (
    Crash
    | Restart
    | Pause
    | Resume
    | TimeOut
    | SetLink
    | Partition
    | Isolate
    | Heal
    | SetConfig
    | Submit
    | CreateServer
    | ChangeMembership
    | TransferLeadership
    | TakeSnapshot
    | SetClockRate
    | SetDisk
    | FlipBit
    | SwapRules
    | DropMessage
    | DuplicateMessage
    | HoldMessage
    | ReleaseMessage
    | DelayMessage
    | SetTimers
    | StartWorkload
    | StopWorkload
    | StartNemesis
    | StopNemesis
)


def method_name(kind: type) -> str:
    """The method of Cluster that takes this kind of action.

    >>> method_name(TakeSnapshot), method_name(SetLink)
    ('take_snapshot', 'set_link')
    """
    return re.sub("(?<=[a-z])(?=[A-Z])", "_", kind.__name__).lower()
