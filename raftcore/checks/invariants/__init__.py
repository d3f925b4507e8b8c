"""The safety properties of Raft, checked event by event over the trace: one class each.

Each class registers handlers for the event types that can violate it (checks/dispatch.py). The
Monitor (checks/monitor.py) creates all of them and passes them the events. Properties of
servers' internal states, which no event shows, are in checks/state_invariants.
"""

from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.clients import ClientIntegrity
from raftcore.checks.invariants.commitment import (
    CommitOnlyOwnTerm,
    CommittedIsDurable,
    JointQuorum,
    LeaderCompleteness,
)
from raftcore.checks.invariants.elections import (
    ElectedByMajority,
    ElectionSafety,
    LegalTransitions,
    MonotonicTerm,
    VoteOnce,
)
from raftcore.checks.invariants.indexes import MonotonicCommit, MonotonicMatch
from raftcore.checks.invariants.log import (
    ConfigurationFollowsLog,
    LeaderAppendOnly,
    LogMatching,
    TermsOrdered,
)
from raftcore.checks.invariants.state_machine import StateMachineSafety

INVARIANTS: tuple[type[Invariant], ...] = (
    ElectionSafety,
    ElectedByMajority,
    LeaderAppendOnly,
    LogMatching,
    LeaderCompleteness,
    StateMachineSafety,
    CommitOnlyOwnTerm,
    CommittedIsDurable,
    VoteOnce,
    MonotonicTerm,
    MonotonicCommit,
    MonotonicMatch,
    TermsOrdered,
    LegalTransitions,
    ConfigurationFollowsLog,
    JointQuorum,
    ClientIntegrity,
)
"""In display order."""

MOST_DIRECT_FIRST: tuple[type[Invariant], ...] = (
    # A server changed its own state wrongly.
    MonotonicTerm,
    LegalTransitions,
    LeaderAppendOnly,
    MonotonicCommit,
    MonotonicMatch,
    ConfigurationFollowsLog,
    VoteOnce,
    # A server decided something without a quorum.
    ElectedByMajority,
    JointQuorum,
    CommittedIsDurable,
    # A leader committed an entry that a quorum has, but from an earlier term (Figure 8).
    CommitOnlyOwnTerm,
    # The guarantees that break as a result of the mistakes above.
    ElectionSafety,
    LogMatching,
    TermsOrdered,
    LeaderCompleteness,
    StateMachineSafety,
    ClientIntegrity,
)
"""The same invariants, in the order in which the violations of one event are reported."""

__all__ = ["INVARIANTS", "MOST_DIRECT_FIRST", "Invariant"]
