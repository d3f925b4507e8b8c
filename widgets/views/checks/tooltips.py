"""The tooltips of the checks panel."""

LINEARIZABILITY = (
    "Linearizable: each operation seems to happen at one moment between its call and its answer, "
    "on one copy of the store. "
    "It is checked at each pause, with all reads. Raft does not guarantee it for STALE reads, nor "
    "for lease reads while clocks differ by more than max_clock_drift or a server is made to time "
    "out early (thesis 6.4.1)."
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
