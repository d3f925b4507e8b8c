"""The tooltips of the sessions panel."""

from raftcore.vocabulary.commands import ReadMode

# Why a server could answer a read. Each text continues "… was answered by S1 as of index 4:".
SERVED_READS = {
    ReadMode.READ_INDEX: "a majority confirmed it as the leader (thesis 6.4)",
    ReadMode.LEASE: "it trusted its lease, or else asked a majority (thesis 6.4.1)",
    ReadMode.LOG: "the read went through the log, like a write (thesis 6.4)",
    ReadMode.STALE: "it asked no other server: this may be old (thesis 6.4)",
}
