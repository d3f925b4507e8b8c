"""The texts of tooltips: one or two sentences each, with the section of the paper or the thesis."""

from raftcore.vocabulary.basic_types import FollowerState
from raftcore.vocabulary.commands import ReadMode

# What each read mode does, for the command bar's examples.
READ_MODES = {
    ReadMode.READ_INDEX: (
        "The leader confirms with a majority that it still leads, "
        "then answers from its store (thesis 6.4)."
    ),
    ReadMode.LEASE: (
        "The leader answers at once while its lease lasts, "
        "which assumes nearly equal clocks (thesis 6.4.1)."
    ),
    ReadMode.LOG: (
        "The read becomes a log entry and waits until it is committed, like a write (§8)."
    ),
    ReadMode.STALE: (
        "Any server answers at once from what it has applied; "
        "only this mode may miss a write (thesis 6.4)."
    ),
}
NO_LEASES = (
    "Here this works like READ_INDEX, since leases need leader stickiness. "
    "Use config=PRODUCTION (thesis 6.4.1)."
)
# Why a server could answer a read. Each text continues "… was answered by S1 as of index 4:".
SERVED_READS = {
    ReadMode.READ_INDEX: "a majority confirmed it as the leader (thesis 6.4)",
    ReadMode.LEASE: "it trusted its lease, or else asked a majority (thesis 6.4.1)",
    ReadMode.LOG: "the read went through the log, like a write (thesis 6.4)",
    ReadMode.STALE: "it asked no other server: this may be old (thesis 6.4)",
}
# How a leader replicates to a follower. Each text continues "S1 sends".
REPLICATION = {
    FollowerState.PROBE: "one message at a time, until it knows where the two logs agree (§5.3).",
    FollowerState.REPLICATE: "entries without waiting for earlier replies (thesis 10.2.2).",
    FollowerState.SNAPSHOT: (
        "its snapshot in pieces, since it has compacted the entries that this server lacks (§7)."
    ),
    FollowerState.UNKNOWN: "in a way that it does not report (§5.3).",
}
# A node is a server that runs another Raft implementation than the built-in one.
READS_OF_NODES = "A server that runs another Raft puts this read into its log, like a write."
CONFIGURATION = "A configuration is in force as soon as it is in a log, committed or not (§6)."
SESSION = "A client's session begins here; this index is its number (thesis 6.3)."
SNAPSHOT = (
    "The snapshot replaces the beginning of the log: it holds the state after those entries (§7)."
)
LINEARIZABILITY = (
    "Linearizable: each operation seems to happen at one moment between its call and its answer, "
    "on one copy of the store. "
    "It is checked at each pause. Lease reads are checked only while clocks differ by at most "
    "max_clock_drift and no server is "
    "made to time out early: otherwise Raft does not guarantee them (thesis 6.4.1)."
)

OWN_PROGRAMS = "None of your client programs fails an assert or ends with an exception."

OWN_INVARIANT = (
    "Your own invariant, which Raft does not guarantee. It is checked after each change of the "
    "store, unless it reads a missing key."
)

DETERMINISM = (
    "Each of your commands must have the same result on every server. Raft guarantees only that "
    "they run in the same order. After the first difference, stores and answers are not checked."
)
