"""The table of client operations."""

from typing import Any

import pandas as pd

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import OPERATIONS, rows_to_frame
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ClientId

OUTCOMES = {True: "ok", False: "failed", None: "unknown"}


def operations_frame(rows: EventRows) -> pd.DataFrame:
    """One row for each client command, in the order in which they were submitted."""
    found: dict[tuple[ClientId, int], dict[str, Any]] = {}
    for _, event in rows.events(ev.Queued, ev.Invoked, ev.Completed):
        key = event.client, event.sequence_num
        if key not in found:
            found[key] = _submitted(event)
        row = found[key]
        if type(event) is ev.Invoked:
            row |= {"called_at_ms": event.at_ms, "outcome": "pending"}
        elif type(event) is ev.Completed:
            row |= _returned(event, row["submitted_at_ms"])
    return rows_to_frame(OPERATIONS, list(found.values()))


def _submitted(event: ev.Queued | ev.Invoked | ev.Completed) -> dict[str, Any]:
    """The row for a command's first event. A live client may have lost those before its outcome."""
    return {
        "client": event.client,
        "sequence_num": event.sequence_num,
        "operation": type(event.command).__name__.lower(),
        "key": getattr(event.command, "key", None),
        "command": format_command(event.command),
        "submitted_at_ms": event.at_ms - getattr(event, "latency_ms", 0.0),
        "outcome": "unsent",
    }


def _returned(event: ev.Completed, submitted_at_ms: float) -> dict[str, Any]:
    return {
        "returned_at_ms": event.at_ms,
        "outcome": OUTCOMES[event.ok],
        "value": event.value,
        "index": event.index or None,
        "attempts": event.attempts,
        "latency_ms": event.at_ms - submitted_at_ms,
    }
