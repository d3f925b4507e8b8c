"""The table of servers' states over time, and the table of printed lines.

A run has millions of events, so this works on whole columns. Each event in STATE_EVENTS gets a row
with the fields that it sets. The other fields are then copied from the server's previous row, and
rows that change nothing are dropped.

A "position" is an event's place in the trace. A server's "code" is its index in
`rows.words("server")`.
"""

from collections.abc import Callable, Iterator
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
    encode_categories,
    interval_columns,
    rows_to_frame,
    to_frame,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER, Role, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.regions import region_of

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
    ev.Wiped,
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
"""The fields of a server's state."""

INITIAL_STATE = {"alive": 1, "member": 1}
"""The fields that don't start at 0. All are integers: 1 is True, and a role indexes ROLES."""


def _membership_changes(
    rows: EventRows, is_included: Callable[[ServerId, Configuration], bool]
) -> Iterator[tuple[int, ServerId, bool]]:
    """Each change of `is_included`, which is False at first: its position, server and new value.

    The latest leader's configuration decides, since a removed server may never receive the entry
    that removes it. Until there is a leader, each server's own configuration decides.
    """
    configurations: dict[ServerId, Configuration] = {}
    included: set[ServerId] = set()
    leader: ServerId | None = None
    term = 0
    for position, event in rows.events(ev.ConfigurationChanged, ev.Created, ev.RoleChanged):
        if type(event) is ev.ConfigurationChanged:
            configurations[event.server] = event.configuration
        elif type(event) is ev.Created:
            configurations[event.server] = Configuration()
        elif event.role is LEADER and event.term >= term:
            leader = event.server
            term = event.term
        previously_included = included
        included = {
            name
            for name in configurations
            if is_included(name, configurations.get(leader or name, Configuration()))
        }
        for name in sorted(previously_included ^ included):
            yield position, name, name in included


def _member_changes(rows: EventRows) -> Iterator[tuple[int, int, bool]]:
    """Each change of `member`: the position of its event, the server's code, and the new value."""
    changes = _membership_changes(rows, lambda name, cluster: name not in cluster.members)
    for position, name, is_outsider in changes:
        yield position, rows.words("server").index(name), not is_outsider


def learner_changes(rows: EventRows) -> Iterator[tuple[float, ServerId, bool]]:
    """Each time that a server became a learner (True), or ceased to be one."""
    times_ms = rows.numbers("at_ms")
    changes = _membership_changes(rows, lambda name, cluster: name in cluster.learners)
    for position, name, is_learner in changes:
        yield times_ms[position], name, is_learner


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
        member_rows = np.array(list(_member_changes(rows)), dtype=np.int64).reshape(-1, 3)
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
        is_first = np.ones(count, dtype=bool)  # whether a row is the first of its server
        is_first[1:] = servers[1:] != servers[:-1]
        has_changed = is_first.copy()
        for name in STATE:
            values = self.state[name][order]
            is_known = self.known[name][order]
            values[is_first & ~is_known] = INITIAL_STATE.get(name, 0)
            # For each row, the latest row up to it that has a value: [0, 0, 2, 2] if rows 0 and 2
            # have one.
            last_known_row = np.maximum.accumulate(
                np.where(is_known | is_first, np.arange(count), 0)
            )
            values = values[last_known_row]
            has_changed[1:] |= values[1:] != values[:-1]
            self.state[name][order] = values
        self.changed = np.zeros(count, dtype=bool)
        self.changed[order] = has_changed


def servers_frame(rows: EventRows, config: Config) -> pd.DataFrame:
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
    positions = rows.where(ev.RoleChanged)
    changes.set(
        positions,
        role=role_of_word[rows.codes("what")[positions]] if len(positions) else 0,
        term=term[positions],
    )
    positions = rows.where(ev.Started)
    changes.set(positions, term=term[positions], last_index=entries[positions])
    positions = rows.where(ev.Committed)
    changes.set(positions, commit_index=index[positions])
    positions = rows.where(ev.Applied)
    changes.set(positions, last_applied=index[positions])
    positions = rows.where(ev.EntriesAppended)
    changes.set(positions, last_index=index[positions] + entries[positions] - 1)
    positions = rows.where(ev.LogTruncated)
    changes.set(positions, last_index=index[positions])
    positions = rows.where(ev.SnapshotTaken)
    changes.set(positions, snapshot_index=index[positions])
    changes.set(rows.where(ev.Paused), paused=1)
    changes.set(rows.where(ev.Resumed), paused=0)
    follower_state = {"paused": 0, "role": ROLES.index(FOLLOWER.value)}
    changes.set(
        rows.where(ev.Crashed, ev.Halted), alive=0, commit_index=0, last_applied=0, **follower_state
    )
    changes.set(rows.where(ev.Created), alive=1)
    changes.set(rows.where(ev.Created, ev.Wiped), term=0, last_index=0, snapshot_index=0)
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
            **follower_state,
        )
    for position, event in rows.events(ev.SnapshotInstalled):
        snapshot_index = event.last_included_index
        changes.set(
            [position],
            commit_index=snapshot_index,
            last_applied=snapshot_index,
            snapshot_index=snapshot_index,
        )
        if not event.kept:
            changes.set([position], last_index=snapshot_index)
    changes.fill()
    return _intervals_frame(rows, changes, config)


def _intervals_frame(rows: EventRows, changes: _Changes, config: Config) -> pd.DataFrame:
    """Turn the changes into intervals, each of which ends at its server's next change."""
    changed_rows = np.flatnonzero(changes.changed)
    positions = changes.positions[changed_rows]
    from_ms = pd.Series(rows.numbers("at_ms")[positions])
    to_ms = from_ms.groupby(changes.servers[changed_rows]).shift(-1).to_numpy()
    # of a server's changes at the same time, only the last one is shown
    has_duration = from_ms.to_numpy() != to_ms
    positions = positions[has_duration]
    shown_rows = changed_rows[has_duration]
    columns: dict[str, Any] = {name: values[shown_rows] for name, values in changes.state.items()}
    columns |= {name: columns[name].astype(bool) for name in ("alive", "paused", "member")}
    # Another Raft with its own message format (an opaque node) reports neither its log nor its
    # commit index. Of its role, it reports only whether it leads.
    opaque_servers = [
        rows.words("server").index(event.server)
        for _, event in rows.events(ev.NodeStarted)
        if event.known < Known.FIGURE_2
    ]
    reports_state = ~np.isin(changes.servers[shown_rows], opaque_servers)
    is_leader = columns["role"] == ROLES.index(LEADER.value)
    roles = np.where(reports_state | is_leader, columns["role"], -1)
    columns["role"] = CategoryValues(np.where(columns["alive"], roles, ROLES.index("down")), ROLES)
    columns["commit_index"] = NullableIntegers(
        columns["commit_index"], columns["alive"] & reports_state
    )
    columns["last_applied"] = NullableIntegers(columns["last_applied"], columns["alive"])
    # A truncation does not shorten the snapshot.
    last_indexes = np.maximum(columns["last_index"], columns["snapshot_index"])
    columns["last_index"] = NullableIntegers(last_indexes, reports_state)
    columns["server"] = CategoryValues(changes.servers[shown_rows], rows.words("server"))
    regions = encode_categories([region_of(config, name) for name in rows.words("server")])
    columns["region"] = CategoryValues(regions.codes[changes.servers[shown_rows]], regions.words)
    columns |= interval_columns(rows.numbers("at_ms")[positions], to_ms[has_duration], rows.now_ms)
    return to_frame(SERVERS, columns)


def printed_frame(rows: EventRows) -> pd.DataFrame:
    events = rows.events(ev.Printed, ev.ClientPrinted)
    lines = [{"server": None, "client": None} | asdict(event) for _, event in events]
    return rows_to_frame(PRINTED, lines)
