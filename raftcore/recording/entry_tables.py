"""The table of entries: one row for each, however many servers had it.

It is made from the table `log`, which has a row for each copy of an entry on a server.
"""

from typing import Any

import numpy as np
import pandas as pd

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import ENTRIES, TEXT, interval_columns, to_frame
from raftcore.recording.value_columns import object_column
from raftcore.statemachine.entry_fields import changes_column
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER


def entries_frame(rows: EventRows, log: pd.DataFrame) -> pd.DataFrame:
    """One row for each entry of the table `log`, in the order of their first copies."""
    log = log.assign(
        is_held=log["removed_by"].isna(),
        was_replaced=log["removed_by"].isin(["conflict", "snapshot"]),
    )
    # the command tells entries apart where a wrong rule has violated Log Matching
    copies = log.groupby(["index", "term", "command"], sort=False, dropna=False)
    summary = copies.agg(
        {"committed_at_ms": "min", "removed_at_ms": "max", "is_held": "any", "was_replaced": "any"}
    )
    table = copies.head(1).reset_index(drop=True)
    table[summary.columns] = summary.reset_index(drop=True)
    leader_of_term = {
        event.term: event.server for _, event in rows.events(ev.RoleChanged) if event.role is LEADER
    }
    table["leader"] = [leader_of_term.get(term) for term in table["term"]]
    table["commit_latency_ms"] = table["committed_at_ms"] - table["proposed_at_ms"]
    table = _with_status(table, rows.now_ms)
    table = _with_effects(table, rows)
    return to_frame(ENTRIES, dict(table))


def _with_status(table: pd.DataFrame, now_ms: float) -> pd.DataFrame:
    """Add whether and when each entry was committed, lost or overwritten."""
    is_committed = table["committed_at_ms"].notna()
    committed_entries = table[is_committed].drop_duplicates("index").set_index("index")
    # The rival of an uncommitted entry is the entry that was committed at its index, if any.
    rivals = committed_entries.reindex(table["index"].mask(is_committed)).reset_index(drop=True)
    is_gone = ~table["is_held"]
    is_lost = is_gone & ~table["was_replaced"]
    is_overwritten = is_gone | rivals["term"].notna()
    status = np.select(
        [is_committed, is_lost, is_overwritten],
        ["committed", "lost", "overwritten"],
        "pending",
    )
    removed_ms = table["removed_at_ms"].where(is_gone)
    # An entry has failed once its last copy is gone or a rival commits, whichever comes first.
    failed_ms = pd.Series(np.fmin(removed_ms, rivals["committed_at_ms"]))
    # a deposed leader may create an entry at an index that is already committed
    ended_ms = table["committed_at_ms"].fillna(failed_ms.clip(lower=table["appended_at_ms"]))
    rivals = rivals[status == "overwritten"]
    return table.assign(
        status=status,
        overwritten_by=rivals["command"].fillna(rivals["operation"].astype(TEXT)),
        overwritten_by_term=rivals["term"],
        **interval_columns(
            table["proposed_at_ms"].fillna(table["appended_at_ms"]), ended_ms, now_ms
        ),
    )


def _with_effects(table: pd.DataFrame, rows: EventRows) -> pd.DataFrame:
    """Add what each entry did on the first server that applied it."""
    applied_events = _first_of_each_index(rows, ev.Applied)
    called_events = _first_of_each_index(rows, ev.Called)
    writing_indexes = [event.index for event in applied_events if event.changed_key is not None]
    writing_indexes += [event.index for event in called_events if event.changes]
    changes = {event.index: changes_column(event.changes, rows.decode) for event in called_events}
    # A successful call's result is stored as encoded text. A failed call has a plain sentence.
    results = {
        event.index: rows.decode(event.value) if event.ok else event.value
        for event in called_events
    }
    # Only committed entries were applied. The others get the index 0, which matches no event.
    index = table["index"].astype("int64").where(table["status"] == "committed", 0)
    return table.assign(
        repeated=index.isin([event.index for event in applied_events if event.repeated]),
        took_effect=index.isin(writing_indexes),
        result=object_column(list(map(results.get, index))),
        changes=object_column(list(map(changes.get, index))),
    )


def _first_of_each_index(rows: EventRows, kind: type[ev.Applied | ev.Called]) -> list[Any]:
    positions = rows.where(kind)
    _, first_occurrences = np.unique(rows.numbers("index")[positions], return_index=True)
    return rows.events_at(kind, positions[first_occurrences])
