"""The table of client operations."""

from typing import Any

import pandas as pd

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import OPERATIONS, intervals_to_frame
from raftcore.statemachine.command_text import format_command
from raftcore.statemachine.entry_fields import command_columns
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import OUTCOMES, Get


def operations_frame(rows: EventRows, entries: pd.DataFrame) -> pd.DataFrame:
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
    table = intervals_to_frame(
        OPERATIONS, list(found.values()), "submitted_at_ms", "returned_at_ms", rows.now_ms
    )
    # not the text of the command: a read's entry also names the mode that its client chose
    same = ["client", "sequence_num", "operation", "key", "value"]
    is_committed = entries["status"] == "committed"
    committed = entries[is_committed].groupby(same, as_index=False, dropna=False)
    of_all_entries = committed.agg({"index": "min", "took_effect": "any", "changes": "first"})
    effects = table[same].merge(of_all_entries, how="left")
    # a session answers the retry of a read with what its first entry saw
    retries = entries.loc[entries["repeated"], "index"]
    was_repeated = effects["index"].notna() & table["read_index"].isin(retries)
    return table.assign(
        index=effects["index"],
        read_index=table["read_index"].mask(was_repeated, effects["index"]),
        took_effect=effects["took_effect"].eq(True),
        changes=effects["changes"],
    )


def _submitted(event: ev.Queued | ev.Invoked | ev.Completed) -> dict[str, Any]:
    """The row for a command's first event. A live client may have lost those before its outcome."""
    return {
        "client": event.client,
        "sequence_num": event.sequence_num,
        **command_columns(event.command),
        "command": format_command(event.command),
        "submitted_at_ms": event.at_ms - getattr(event, "latency_ms", 0.0),
        "outcome": "unsent",
    }


def _returned(event: ev.Completed, submitted_at_ms: float) -> dict[str, Any]:
    return {
        "returned_at_ms": event.at_ms,
        "outcome": OUTCOMES[event.ok],
        "result": event.value,
        "read_index": event.index if event.ok and type(event.command) is Get else None,
        "attempts": event.attempts,
        "latency_ms": None if event.ok is None else event.at_ms - submitted_at_ms,
    }
