"""The table of entries: one row for each, however many servers had it.

It is made from the table `log`, which has a row for each copy of an entry on a server.
"""

from collections.abc import Callable
from typing import Any

import numpy as np
import pandas as pd

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import ENTRIES, TEXT, interval_columns, to_frame
from raftcore.recording.value_columns import object_column
from raftcore.statemachine.entry_fields import changes_column, entry_fields
from raftcore.trace.commit_record import CommitRecord
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.regions import region_of


def entries_frame(
    rows: EventRows, log: pd.DataFrame, config: Config, last_view: Callable[[], ClusterView]
) -> pd.DataFrame:
    """One row for each entry of the table `log`, in the order of their first copies.

    `last_view` may be slow, and is called only if a committed entry may have been lost.
    """
    log = log.assign(
        is_held=log["removed_by"].isna(),
        was_replaced=log["removed_by"].isin(["conflict", "snapshot"]),
    )
    # Index and term may repeat if a rule is wrong, or if servers have forgotten their term.
    copies = log.groupby(["index", "term", "command", "proposed_at_ms"], sort=False, dropna=False)
    summary = copies.agg(
        {"committed_at_ms": "min", "removed_at_ms": "max", "is_held": "any", "was_replaced": "any"}
    )
    table = copies.head(1).reset_index(drop=True)
    table[summary.columns] = summary.reset_index(drop=True)
    leaders = _leaders(table, rows)
    table["leader"] = leaders
    table["leader_region"] = [region_of(config, leader) if leader else None for leader in leaders]
    table["commit_latency_ms"] = table["committed_at_ms"] - table["proposed_at_ms"]
    committed = table[table["committed_at_ms"].notna()]
    is_in_doubt = ~committed["is_held"] | committed["index"].duplicated(keep=False)
    record = last_view().commit_record if is_in_doubt.any() else CommitRecord()
    table["is_lost_commit"] = table.index.isin(_lost_commits(committed, rows, record))
    table = _with_status(table, rows.now_ms)
    table = _with_effects(table, rows, log.assign(entry=copies.ngroup()))
    is_unknown = is_in_doubt & (committed["index"] <= record.log.base_index)
    table["status"] = table["status"].astype(object)  # so that None does not become NaN
    table.loc[committed.index[is_unknown], "status"] = None
    return to_frame(ENTRIES, dict(table))


def _leaders(table: pd.DataFrame, rows: EventRows) -> list[ServerId | None]:
    """The leader of each entry's term. Of several, it is the one that had the entry first."""
    elections = [event for _, event in rows.events(ev.RoleChanged) if event.role is LEADER]
    leader_of_term = {event.term: event.server for event in elections}
    leaderships = {(event.term, event.server) for event in elections}
    return [
        server if (term, server) in leaderships else leader_of_term.get(term)
        for term, server in zip(table["term"], table["server"], strict=True)
    ]


def _lost_commits(committed: pd.DataFrame, rows: EventRows, record: CommitRecord) -> list[int]:
    """The rows of the entries that were committed, and then lost."""
    indexes = committed["index"]
    # A follower may have committed an entry that no leader has, which the record does not list.
    has_rival = indexes.duplicated(keep=False) & (indexes <= record.log.last_index)
    is_suspect = has_rival | indexes.isin({index for index, _ in record.lost})
    suspects = committed[is_suspect & (indexes > record.log.base_index)].fillna({"command": ""})
    if suspects.empty:
        return []
    first_append_ms = _first_append_times(rows)
    columns = ["index", "term", "command", "appended_at_ms"]
    kept_rows = {}
    for row, index, term, command, appended_ms in suspects[columns].itertuples():
        if index > record.log.last_index:
            continue
        kept_entry = record.log[index]
        fields = entry_fields(kept_entry)
        looks_alike = (term, command) == (fields.term, fields.command or "")
        # An entry of the initial logs may never have been appended.
        if looks_alike and appended_ms <= first_append_ms.get((index, kept_entry), appended_ms):
            kept_rows[index] = row  # the latest row that is not younger than the entry
    return list(suspects.index.difference(list(kept_rows.values())))


def _first_append_times(rows: EventRows) -> dict[tuple[Index, Entry], float]:
    """When each entry was first appended, which tells apart those with the same columns."""
    times_ms: dict[tuple[Index, Entry], float] = {}
    for _, event in rows.events(ev.EntriesAppended):
        for indexed_entry in enumerate(event.entries, event.first_index):
            times_ms.setdefault(indexed_entry, event.at_ms)
    return times_ms


def _with_status(table: pd.DataFrame, now_ms: float) -> pd.DataFrame:
    """Add whether and when each entry was committed, lost or overwritten."""
    is_committed = table["committed_at_ms"].notna() & ~table["is_lost_commit"]
    committed_entries = table[is_committed].drop_duplicates("index").set_index("index")
    # The rival of an uncommitted entry is the entry that was committed at its index, if any.
    rivals = committed_entries.reindex(table["index"].mask(is_committed)).reset_index(drop=True)
    is_gone = ~table["is_held"]
    is_lost = table["is_lost_commit"] | (is_gone & ~table["was_replaced"])
    # A later leader that lacks a committed entry may still replace it with its own.
    is_from_later_term = table["term"] > max(committed_entries["term"], default=0)
    is_overwritten = is_gone | (rivals["term"].notna() & ~is_from_later_term.astype(bool))
    status = np.select(
        [is_committed, is_lost, is_overwritten],
        ["committed", "lost", "overwritten"],
        "pending",
    )
    removed_ms = table["removed_at_ms"].where(is_gone)
    # An entry has failed once its last copy is gone or a rival commits, whichever comes first.
    failed_ms = pd.Series(np.fmin(removed_ms, rivals["committed_at_ms"])).where(is_overwritten)
    # a deposed leader may create an entry at an index that is already committed
    ended_ms = table["committed_at_ms"].fillna(failed_ms.clip(lower=table["appended_at_ms"]))
    rivals = rivals[(status == "overwritten") | table["is_lost_commit"]]
    return table.assign(
        status=status,
        overwritten_by=rivals["command"].fillna(rivals["operation"].astype(TEXT)),
        overwritten_by_term=rivals["term"],
        **interval_columns(
            table["proposed_at_ms"].fillna(table["appended_at_ms"]), ended_ms, now_ms
        ),
    )


def _with_effects(table: pd.DataFrame, rows: EventRows, log: pd.DataFrame) -> pd.DataFrame:
    """Add what each entry did on the first server that applied it."""
    applications = _first_of_each_entry(rows, ev.Applied, log)
    calls = _first_of_each_entry(rows, ev.Called, log)
    writing_rows = [row for row, event in applications if event.changed_key is not None]
    writing_rows += [row for row, event in calls if event.changes]
    changes = {row: changes_column(event.changes, rows.decode) for row, event in calls}
    # A successful call's result is stored as encoded text. A failed call has a plain sentence.
    results = {row: rows.decode(event.value) if event.ok else event.value for row, event in calls}
    return table.assign(
        repeated=table.index.isin([row for row, event in applications if event.repeated]),
        took_effect=table.index.isin(writing_rows),
        result=object_column(list(map(results.get, table.index))),
        changes=object_column(list(map(changes.get, table.index))),
    )


def _first_of_each_entry(
    rows: EventRows, kind: type[ev.Applied | ev.Called], log: pd.DataFrame
) -> list[tuple[int, Any]]:
    """Each entry's row, as in the column `entry` of `log`, with its first event of this kind.

    An event belongs to the committed copy that its server appended last at that index.
    """
    positions = rows.where(kind)
    events = pd.DataFrame(
        {
            "position": positions,
            "server": np.array(rows.words("server"), dtype=object)[rows.codes("server")[positions]],
            "index": rows.numbers("index")[positions],
            "at_ms": rows.numbers("at_ms")[positions],
        }
    )
    copies = log.loc[log["committed_at_ms"].notna(), ["server", "index", "appended_at_ms", "entry"]]
    key_types = {"server": "object", "index": "int64"}
    matches = pd.merge_asof(
        events.astype(key_types),
        copies.astype(key_types),
        left_on="at_ms",
        right_on="appended_at_ms",
        by=list(key_types),
    )
    first_matches = matches.dropna().drop_duplicates("entry")
    first_events = rows.events_at(kind, first_matches["position"].to_numpy())
    return list(zip(first_matches["entry"].astype(int), first_events, strict=True))
