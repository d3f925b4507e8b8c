"""The tooltips of the logs."""

from raftcore.vocabulary.basic_types import FollowerState

# How a leader replicates to a follower. Each text continues "S1 sends".
REPLICATION = {
    FollowerState.PROBE: "one message at a time, until it knows where the two logs agree (§5.3).",
    FollowerState.REPLICATE: "entries without waiting for earlier replies (thesis 10.2.2).",
    FollowerState.SNAPSHOT: (
        "its snapshot in pieces, since it has compacted the entries that this server lacks (§7)."
    ),
    FollowerState.UNKNOWN: "in a way that it does not report (§5.3).",
}
CONFIGURATION = "A configuration is in force as soon as it is in a log, committed or not (§6)."
SESSION = "A client's session begins here; this index is its number (thesis 6.3)."
SNAPSHOT = (
    "The snapshot replaces the beginning of the log: it holds the state after those entries (§7)."
)
