"""The safety rules that each scenario is about. A Raft that breaks one there loses its points."""

from raftcore.checks.invariants.commitment import (
    CommitOnlyOwnTerm,
    CommittedIsDurable,
    LeaderCompleteness,
)
from raftcore.checks.invariants.elections import (
    ElectedByMajority,
    ElectionSafety,
    LegalTransitions,
    MonotonicTerm,
    VoteOnce,
)
from raftcore.checks.invariants.indexes import MonotonicCommit
from raftcore.checks.invariants.log import LogMatching
from raftcore.checks.invariants.state_machine import StateMachineSafety
from raftcore.conformance.script import NOT_SAVED
from raftcore.fuzz.runner import LINEARIZABILITY
from raftcore.nodes.mirror import WRONG_SAVE
from raftcore.vocabulary.step_rules import SafetyRule

_ONE_LEADER = {ElectionSafety.name}
_ONE_VOTE = _ONE_LEADER | {VoteOnce.name}
_MAJORITY_OF_VOTES = _ONE_LEADER | {ElectedByMajority.name, SafetyRule.COUNT_VOTES}
_STEP_DOWN = _ONE_LEADER | {SafetyRule.ADOPT_TERM, LegalTransitions.name}
_REFUSE_OLD_TERM = {SafetyRule.REFUSE_EARLIER_TERM, MonotonicTerm.name}

_SAME_COMMANDS = {StateMachineSafety.name, LINEARIZABILITY}
_UP_TO_DATE = _SAME_COMMANDS | {SafetyRule.ELECTION_RESTRICTION, LeaderCompleteness.name}
_MAJORITY_OF_LOGS = _SAME_COMMANDS | {SafetyRule.LEADER_COMMIT, CommittedIsDurable.name}
_FOLLOW_COMMIT = {SafetyRule.TRUE_REQUEST, SafetyRule.FOLLOWER_COMMIT}
_OWN_TERM = _SAME_COMMANDS | {CommitOnlyOwnTerm.name}
_REPAIR_LOG = _SAME_COMMANDS | {
    SafetyRule.CONSISTENCY_CHECK,
    SafetyRule.TRUE_REPLY,
    SafetyRule.FOLLOWER_COMMIT,
    LogMatching.name,
}
_KEEP_PROGRESS = _SAME_COMMANDS | {SafetyRule.DELETE_ON_CONFLICT, MonotonicCommit.name}

_SAVED_VOTE = _ONE_VOTE | {NOT_SAVED, MonotonicTerm.name}
_SAVED_LOG = _SAME_COMMANDS | {WRONG_SAVE}
_TRUE_MESSAGES = {SafetyRule.TRUE_REQUEST, SafetyRule.TRUE_REPLY}
_AFTER_SNAPSHOT = _SAME_COMMANDS | {SafetyRule.LOG_AFTER_SNAPSHOT}

TESTED_RULES: dict[str, set[str]] = {
    # elections
    "first-election": _MAJORITY_OF_VOTES,
    "idle-messages": set(),
    "lost-leader": _STEP_DOWN | _REFUSE_OLD_TERM | {NOT_SAVED},
    "no-majority": _MAJORITY_OF_VOTES,
    "unheard-leader": _REFUSE_OLD_TERM,
    "deposed-leader": _STEP_DOWN,
    "rival-candidates": _ONE_VOTE,
    "late-votes": _MAJORITY_OF_VOTES | _ONE_VOTE,
    "many-elections": _MAJORITY_OF_VOTES,
    "unreliable-elections": _MAJORITY_OF_VOTES | _REFUSE_OLD_TERM,
    "same-replay": set(),
    # replication
    "agreement": _SAME_COMMANDS,
    "single-server": _SAME_COMMANDS,
    "messages-for-commands": set(),
    "bytes-for-commands": set(),
    "lagging-follower": _UP_TO_DATE,
    "leader-without-majority": _MAJORITY_OF_LOGS | _FOLLOW_COMMIT,
    "divergent-logs": _REPAIR_LOG | _UP_TO_DATE,
    "late-replies": _MAJORITY_OF_LOGS,
    "reused-indexes": _MAJORITY_OF_LOGS,
    "inherited-entries": _OWN_TERM,
    "overtaken-messages": _KEEP_PROGRESS | _MAJORITY_OF_LOGS,
    "unreliable-agreement": _KEEP_PROGRESS,
    "unreliable-partitions": _SAME_COMMANDS | _REFUSE_OLD_TERM,
    # persistence
    "restarts": _SAVED_LOG,
    "crashes-after-votes": _SAVED_VOTE,
    "figure-7": _REPAIR_LOG,
    "figure-8": _OWN_TERM,
    "crashing-leaders": _REPAIR_LOG | _UP_TO_DATE,
    "churn": _SAME_COMMANDS,
    "unreliable-churn": _SAME_COMMANDS,
    # snapshots
    "compaction": _AFTER_SNAPSHOT,
    "restart-from-snapshot": _AFTER_SNAPSHOT | _SAVED_LOG,
    "install-snapshot": _AFTER_SNAPSHOT | _TRUE_MESSAGES | _STEP_DOWN | _REFUSE_OLD_TERM,
    "vote-after-snapshot": _UP_TO_DATE | {SafetyRule.TRUE_REQUEST},
    "snapshot-over-conflict": _AFTER_SNAPSHOT | _REPAIR_LOG,
    "snapshot-within-log": _AFTER_SNAPSHOT | _KEEP_PROGRESS,
    "late-snapshot-replies": _KEEP_PROGRESS | _MAJORITY_OF_LOGS | _REFUSE_OLD_TERM,
    "overtaken-snapshot": _AFTER_SNAPSHOT | _KEEP_PROGRESS,
    "compacted-requests": _KEEP_PROGRESS | _REPAIR_LOG,
    "snapshot-for-crashed": set(),
    "unreliable-install": _AFTER_SNAPSHOT | _KEEP_PROGRESS,
    "snapshot-churn": _SAME_COMMANDS,
}
"""The rules by scenario. The set is empty for tests of traffic, heartbeats or determinism."""
