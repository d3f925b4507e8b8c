"""The table of entries: one row for each, however many servers had it."""

import numpy as np
import pandas as pd

from raftcore.recording.event_columns import decode_events
from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import ENTRIES, TEXT, interval_columns, to_frame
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
    fates = copies.agg(
        {"committed_at_ms": "min", "removed_at_ms": "max", "is_held": "any", "was_replaced": "any"}
    )
    table = copies.head(1).reset_index(drop=True)
    table[fates.columns] = fates.reset_index(drop=True)
    roles = (event for _, event in rows.events(ev.RoleChanged))
    table["leader"] = table["term"].map({it.term: it.server for it in roles if it.role is LEADER})
    table["commit_latency_ms"] = table["committed_at_ms"] - table["proposed_at_ms"]
    return to_frame(ENTRIES, dict(_with_effects(_with_status(table, rows.now_ms), rows)))


def _with_status(table: pd.DataFrame, now_ms: float) -> pd.DataFrame:
    is_committed = table["committed_at_ms"].notna()
    committed = table[is_committed].drop_duplicates("index").set_index("index")
    rivals = committed.reindex(table["index"].mask(is_committed)).reset_index(drop=True)
    is_gone = ~table["is_held"]
    status = np.select(
        [is_committed, is_gone & ~table["was_replaced"], is_gone | rivals["term"].notna()],
        ["committed", "lost", "overwritten"],
        "pending",
    )
    removed_ms = table["removed_at_ms"].where(is_gone)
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
    at = rows.where(ev.Applied)
    first = at[np.unique(rows.numbers("index")[at], return_index=True)[1]]
    applied = list(decode_events(ev.Applied, rows.table, first, {})) if len(first) else []
    index = table["index"].where(table["status"] == "committed")
    return table.assign(
        repeated=index.isin([event.index for event in applied if event.repeated]),
        took_effect=index.isin([event.index for event in applied if event.changed_key is not None]),
    )
