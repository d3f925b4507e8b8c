"""The table of faults, and the table of the outages that they caused."""

from collections import deque
from math import inf

import numpy as np
import pandas as pd
from msgspec.structs import asdict

from raftcore.formats.scenario import Scenario
from raftcore.recording.event_rows import Array, EventRows
from raftcore.recording.outage_tables import Commits, find_outages
from raftcore.recording.table_schemas import FAULTS, OUTAGES, intervals_to_frame
from raftcore.trace.faults import FAULT_EVENTS, Fault, FaultTracker, join_names
from raftcore.trace.leaderships import LEADERSHIP_EVENTS, LeadershipTracker
from raftcore.vocabulary.basic_types import ServerId, is_client_name


def fault_frames(rows: EventRows, scenario: Scenario) -> dict[str, pd.DataFrame]:
    """Build the tables `faults` and `outages`."""
    numbered_faults = list(enumerate(find_faults(rows, scenario), 1))
    # A fault's `began` is its position in the trace, and `names` are its servers and clients.
    leaders = _leaders_at(rows, [fault.began for _, fault in numbered_faults])
    commits = Commits(rows)
    outage_rows = find_outages(rows, scenario, commits, [fault for _, fault in numbered_faults])
    outages = intervals_to_frame(OUTAGES, outage_rows, "from_ms", "to_ms", rows.now_ms)
    outage_ms = outages.groupby("fault")["duration_ms"].sum()
    faults = []
    for number, fault in numbered_faults:
        row = asdict(fault)
        row["fault"] = number
        row["to_ms"] = fault.to_ms if fault.to_ms < inf else None
        servers = {name for name in fault.names if not is_client_name(name)}
        row["servers"] = join_names(servers)
        if other_ends := fault.ends - servers:
            row["detail"] = f"{fault.detail or ''} with {join_names(other_ends)}".lstrip()
        row["hit_leader"] = bool(fault.names & leaders[fault.began])
        row["outage_ms"] = outage_ms.get(number, 0.0)
        row["longest_commit_gap_ms"] = _longest_gap(commits.times_ms, fault, rows.now_ms)
        faults.append(row)
    return {
        "faults": intervals_to_frame(FAULTS, faults, "from_ms", "to_ms", rows.now_ms),
        "outages": outages,
    }


def find_faults(rows: EventRows, scenario: Scenario) -> list[Fault]:
    """All faults of a recording, in the order in which they began."""
    tracker = FaultTracker((f"S{number + 1}" for number in range(scenario.size)), scenario.config)
    faults = []
    for position, event in rows.events(*FAULT_EVENTS):
        faults += tracker.absorb(event, position)
    return faults


def _leaders_at(rows: EventRows, positions: list[int]) -> dict[int, set[ServerId]]:
    """The leaders just before each of these sorted positions."""
    tracker = LeadershipTracker()
    unread_events = deque(rows.events(*LEADERSHIP_EVENTS))  # pairs of a position and an event
    leaders = {}
    for position in positions:
        while unread_events and unread_events[0][0] < position:
            _, event = unread_events.popleft()
            tracker.absorb(event)
        leaders[position] = set(tracker.current)
    return leaders


def _longest_gap(times_ms: Array, fault: Fault, now_ms: float) -> float:
    """The longest part of the fault that contains none of these sorted times."""
    to_ms = min(fault.to_ms, now_ms)
    first, last = times_ms.searchsorted([fault.from_ms, to_ms])
    return float(np.diff(times_ms[first:last], prepend=fault.from_ms, append=to_ms).max())
