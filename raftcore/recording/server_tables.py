"""The table of servers' states over time.

A run has millions of events, so this works on whole columns. Each event in STATE_EVENTS gets a row
with the fields that it sets. The other fields are then copied from the server's previous row, and
rows that change nothing are dropped.
"""

from collections.abc import Iterator
from typing import Any

import numpy as np
import pandas as pd
from msgspec.structs import asdict

from raftcore.recording.event_rows import Array, EventRows
from raftcore.recording.table_schemas import (
    PRINTED,
    SERVERS,
    CategoryValues,
    NullableIntegers,
    interval_columns,
    rows_to_frame,
    to_frame,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER, Role, ServerId
from raftcore.vocabulary.facts import Facts

ROLES = (*(role.value for role in Role), "down")

STATE_EVENTS = (
    ev.Started,
    ev.ConfigurationChanged,
    ev.Created,
    ev.RoleChanged,
    ev.Committed,
    ev.Applied,
    ev.EntriesAppended,
    ev.LogTruncated,
    ev.SnapshotTaken,
    ev.SnapshotInstalled,
    ev.Crashed,
    ev.Halted,
    ev.Restarted,
    ev.Paused,
    ev.Resumed,
)
"""The events that can change a server's row.

The first event of a server is Started, ConfigurationChanged or Created.
"""

STATE = (
    "alive",
    "paused",
    "role",
    "term",
    "commit_index",
    "last_applied",
    "last_index",
    "snapshot_index",
    "member",
)
INITIAL_STATE = {"alive": 1, "member": 1}


def _membership_changes(rows: EventRows) -> Iterator[tuple[int, int, bool]]:
    """Each change of `member`: the position of its event, the server's code, and the new value.

    The latest leader decides, since a removed server may never receive the entry that removes it.
    Until there is a leader, each server's own configuration does.
    """
    members_at: dict[ServerId, tuple[ServerId, ...]] = {}
    outsiders: set[ServerId] = set()
    leader: ServerId | None = None
    term = 0
    for position, event in rows.events(ev.ConfigurationChanged, ev.Created, ev.RoleChanged):
        if type(event) is ev.ConfigurationChanged:
            members_at[event.server] = event.configuration.members
        elif type(event) is ev.Created:
            members_at[event.server] = ()
        elif event.role is LEADER and event.term >= term:
            leader = event.server
            term = event.term
        before = outsiders
        outsiders = {name for name in members_at if name not in members_at.get(leader or name, ())}
        for name in sorted(before ^ outsiders):
            yield position, rows.words("server").index(name), name not in outsiders


class _Changes:
    """The changes of the servers' states, as one array for each field.

    Attributes:
        positions: The position in the trace of each row's event, in ascending order.
        servers: The code of each row's server.
        state: The values of each field in STATE.
        known: For each field, the rows whose event sets it.
        changed: After `fill`, the rows that differ from their server's previous row.
    """

    def __init__(self, rows: EventRows) -> None:
        event_positions = rows.where(*STATE_EVENTS)
        event_servers = rows.codes("server")[event_positions]
        # One event can change `member` of several servers, so each such change gets an extra row.
        # The stable sort puts those after the event's own row, which is the one that `set` finds.
        member_rows = np.array(list(_membership_changes(rows)), dtype=np.int64).reshape(-1, 3)
        member_positions, member_servers, is_member = member_rows.T
        positions = np.concatenate([event_positions, member_positions])
        order = np.argsort(positions, kind="stable")
        self.positions = positions[order]
        self.servers = np.concatenate([event_servers, member_servers])[order]
        self.state = {name: np.zeros(len(self.positions), dtype=np.int64) for name in STATE}
        self.known = {name: np.zeros(len(self.positions), dtype=bool) for name in STATE}
        is_member_row = order >= len(event_positions)
        self.known["member"] = is_member_row
        self.state["member"][is_member_row] = is_member

    def set(self, positions: Array | list[int], **state: Any) -> None:
        """Set fields in the rows of the events at these positions in the trace."""
        places = np.searchsorted(self.positions, positions)
        for name, value in state.items():
            self.state[name][places] = value
            self.known[name][places] = True

    def fill(self) -> None:
        """Fill in the previous value where a field was not set."""
        count = len(self.positions)
        order = np.argsort(self.servers, kind="stable")  # by server, and then by time
        servers = self.servers[order]
        first = np.ones(count, dtype=bool)  # whether a row is the first of its server
        first[1:] = servers[1:] != servers[:-1]
        changed = first.copy()
        for name in STATE:
            values = self.state[name][order]
            known = self.known[name][order]
            values[first & ~known] = INITIAL_STATE.get(name, 0)
            last_known_row = np.maximum.accumulate(np.where(known | first, np.arange(count), 0))
            values = values[last_known_row]
            changed[1:] |= values[1:] != values[:-1]
            self.state[name][order] = values
        self.changed = np.zeros(count, dtype=bool)
        self.changed[order] = changed


def servers_frame(rows: EventRows) -> pd.DataFrame:
    """The table of servers: a row for each interval in which a server's state stays the same."""
    changes = _Changes(rows)
    # Events share these columns (COLUMN_OF in event_columns.py). For example, `index` is the first
    # index of EntriesAppended, `entries` is a count, and `what` is the role of RoleChanged.
    index = rows.numbers("index")
    entries = rows.numbers("entries")
    term = rows.numbers("term")
    role_of_word = np.array(
        [ROLES.index(word) if word in ROLES else -1 for word in rows.words("what")], dtype=np.int64
    )
    at = rows.where(ev.RoleChanged)
    changes.set(at, role=role_of_word[rows.codes("what")[at]] if len(at) else 0, term=term[at])
    at = rows.where(ev.Started)
    changes.set(at, term=term[at], last_index=entries[at])
    at = rows.where(ev.Committed)
    changes.set(at, commit_index=index[at])
    at = rows.where(ev.Applied)
    changes.set(at, last_applied=index[at])
    at = rows.where(ev.EntriesAppended)
    changes.set(at, last_index=index[at] + entries[at] - 1)
    at = rows.where(ev.LogTruncated)
    changes.set(at, last_index=index[at])
    at = rows.where(ev.SnapshotTaken)
    changes.set(at, snapshot_index=index[at])
    changes.set(rows.where(ev.Paused), paused=1)
    changes.set(rows.where(ev.Resumed), paused=0)
    as_at_start = {"paused": 0, "role": ROLES.index(FOLLOWER.value)}
    changes.set(
        rows.where(ev.Crashed, ev.Halted), alive=0, commit_index=0, last_applied=0, **as_at_start
    )
    changes.set(rows.where(ev.Created), alive=1, term=0, last_index=0, snapshot_index=0)
    for position, event in rows.events(ev.Restarted):
        base = event.snapshot_index
        last_index = max(event.kept_index, base) + len(event.entries)
        changes.set(
            [position],
            alive=1,
            term=event.current_term,
            commit_index=base,
            last_applied=base,
            last_index=last_index,
            snapshot_index=base,
            **as_at_start,
        )
    for position, event in rows.events(ev.SnapshotInstalled):
        included = event.last_included_index
        changes.set(
            [position],
            commit_index=included,
            last_applied=included,
            snapshot_index=included,
        )
        if not event.kept:
            changes.set([position], last_index=included)
    changes.fill()
    return _intervals_frame(rows, changes)


def _intervals_frame(rows: EventRows, changes: _Changes) -> pd.DataFrame:
    """Turn the changes into intervals, each of which ends at its server's next change."""
    changed = np.flatnonzero(changes.changed)
    at = changes.positions[changed]
    from_ms = pd.Series(rows.numbers("at_ms")[at])
    to_ms = from_ms.groupby(changes.servers[changed]).shift(-1).to_numpy()
    # of a server's changes at the same time, only the last one is shown
    has_duration = from_ms.to_numpy() != to_ms
    at = at[has_duration]
    shown = changed[has_duration]
    data: dict[str, Any] = {name: values[shown] for name, values in changes.state.items()}
    data |= {name: data[name].astype(bool) for name in ("alive", "paused", "member")}
    # An opaque node does not report its log or commit index, and of its role only whether it leads.
    opaque = [
        rows.words("server").index(event.server)
        for _, event in rows.events(ev.NodeStarted)
        if event.known < Facts.FIGURE_2
    ]
    reports_state = ~np.isin(changes.servers[shown], opaque)
    is_leader = data["role"] == ROLES.index(LEADER.value)
    roles = np.where(reports_state | is_leader, data["role"], -1)
    data["role"] = CategoryValues(np.where(data["alive"], roles, ROLES.index("down")), ROLES)
    data["commit_index"] = NullableIntegers(data["commit_index"], data["alive"] & reports_state)
    data["last_applied"] = NullableIntegers(data["last_applied"], data["alive"])
    data["last_index"] = NullableIntegers(data["last_index"], reports_state)
    data["server"] = CategoryValues(changes.servers[shown], rows.words("server"))
    data |= interval_columns(rows.numbers("at_ms")[at], to_ms[has_duration], rows.now_ms)
    return to_frame(SERVERS, data)


def printed_frame(rows: EventRows) -> pd.DataFrame:
    events = rows.events(ev.Printed, ev.ClientPrinted)
    lines = [{"server": None, "client": None} | asdict(event) for _, event in events]
    return rows_to_frame(PRINTED, lines)
