"""The table of each leader's nextIndex and matchIndex for its followers."""

import numpy as np
import pandas as pd

from raftcore.recording.event_rows import EventRows
from raftcore.recording.table_schemas import PROGRESS, CategoryValues, to_frame
from raftcore.vocabulary import events as ev


def progress_frame(rows: EventRows) -> pd.DataFrame:
    positions = rows.where(ev.ProgressChanged)
    leaders = rows.codes("server")[positions]
    # The event has no term. It is that of the leader's latest change of role.
    role_positions = rows.where(ev.RoleChanged)
    terms = np.zeros(len(positions), dtype=np.int64)
    for leader in np.unique(leaders):
        own_positions = role_positions[rows.codes("server")[role_positions] == leader]
        is_own = leaders == leader
        own_terms = np.append(0, rows.numbers("term")[own_positions])
        terms[is_own] = own_terms[np.searchsorted(own_positions, positions[is_own])]
    table = to_frame(
        PROGRESS,
        {
            "at_ms": rows.numbers("at_ms")[positions],
            "leader": CategoryValues(leaders, rows.words("server")),
            "term": terms,
            "follower": CategoryValues(rows.codes("peer")[positions], rows.words("peer")),
            "next_index": [next_index for (next_index,) in rows.rests(ev.ProgressChanged)],
            "match_index": rows.numbers("index")[positions],
        },
    )
    # Some events change only how the leader sends, for example from probing to pipelining.
    indexes = ["next_index", "match_index"]
    previous = table.groupby(["leader", "term", "follower"])[indexes].shift()
    is_unchanged = (table[indexes] == previous).fillna(False).all(axis="columns")
    return table[~is_unchanged].reset_index(drop=True)
