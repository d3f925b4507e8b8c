"""A situation, and the state of a run by which it is recognized."""

from collections.abc import Callable
from typing import Any, TypeAlias

from msgspec import Struct

from raftcore.checks.entry_tree import EntryNode
from raftcore.checks.run_state import RunState
from raftcore.vocabulary.basic_types import Address, ClientId, Index, ServerId
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.facts import Facts


class CoverageState:
    """The state of the run just before the current event.

    state: as for the invariants. The rest is updated by the situations themselves.

    writers: by client, the sequence number and the leader that last appended a command.
    awaiting_quorum: by client, the last read that waited for a majority. snapshot_started: by
    leader and follower, the last index of the leader's log when it started to send a snapshot.
    on_majority: entries of earlier terms that were uncommitted then. cut_links: between servers.
    latest_delivered: by link, the highest message id. disks: those that were changed.
    """

    def __init__(self, state: RunState) -> None:
        self.state = state
        self.servers = state.servers
        self.writers: dict[ClientId, tuple[int, ServerId]] = {}
        self.awaiting_quorum: dict[ClientId, int] = {}
        self.snapshot_started: dict[tuple[Address, Address], Index] = {}
        self.on_majority: dict[Index, EntryNode] = {}
        self.cut_links: set[tuple[Address, Address]] = set()
        self.latest_delivered: dict[tuple[Address, Address], int] = {}
        self.disks: dict[ServerId, DiskState] = {}


Occurs: TypeAlias = Callable[[CoverageState, Any], bool]
"""Whether an event of one of the situation's types brings it about."""


class Situation(Struct, frozen=True, eq=False):
    """Something that can happen in a run and that tests of Raft should cover.

    about: its definition, a sentence. event_types: those that can bring it about; they are named as
    in checks/dispatch.py. requires: another situation that must have occurred before. needs: the
    facts without which the lab can't recognise it.
    """

    name: str
    about: str
    event_types: tuple[type, ...]
    occurs: Occurs
    requires: "Situation | None" = None
    needs: Facts = Facts.FIGURE_2


def situation(
    *event_types: type,
    name: str = "",
    requires: Situation | None = None,
    needs: Facts = Facts.FIGURE_2,
) -> Callable[[Occurs], Situation]:
    """Make a situation from a function. Its docstring becomes the definition."""

    def make(occurs: Occurs) -> Situation:
        about = " ".join((occurs.__doc__ or "").split())
        return Situation(
            name or occurs.__name__.replace("_", " "), about, event_types, occurs, requires, needs
        )

    return make
