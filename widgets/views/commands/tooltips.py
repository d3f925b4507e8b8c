"""The tooltips of the command bar."""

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
        "it may miss the latest writes (thesis 6.4)."
    ),
}
NO_LEASES = (
    "This cluster refuses it, since leases need the leader guard. "
    "Use config=PRODUCTION (thesis 6.4.1)."
)
# A node is a server that runs another Raft implementation than the built-in one.
READS_OF_NODES = "A server that runs another Raft puts this read into its log, like a write."
