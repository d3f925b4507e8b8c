"""What the lab must recognise in a Raft in order to check each rule.

A Raft written for MIT's course 6.5840 names its fields as its author likes. The lab works out which
of them are the fields of Figure 2; those that it can't find are "unknown".
"""

from collections.abc import Mapping
from enum import Flag, auto

from raftcore.vocabulary.step_rules import OBSERVABLE_RULES, VOTE_ONCE, ProgressRule, SafetyRule


class Fields(Flag):
    """A set of fields of Figures 2 and 13."""

    NONE = 0
    LOG = auto()
    """The saved log."""
    LAST_LOG = auto()
    """lastLogIndex and lastLogTerm."""
    VOTE_GRANTED = auto()
    ENTRIES = auto()
    """The entries of AppendEntries, with prevLogIndex and prevLogTerm."""
    LEADER_COMMIT = auto()
    SUCCESS = auto()
    LAST_INCLUDED = auto()
    """lastIncludedIndex and lastIncludedTerm."""

    ALL = LOG | LAST_LOG | VOTE_GRANTED | ENTRIES | LEADER_COMMIT | SUCCESS | LAST_INCLUDED


_REPLICATION = Fields.LOG | Fields.ENTRIES
# A server may apply as a follower what it committed as a leader, and the reverse. So both rules
# about commits need the fields of both roles.
_COMMITMENT = _REPLICATION | Fields.LEADER_COMMIT | Fields.SUCCESS

NEEDS: Mapping[str, Fields] = {
    VOTE_ONCE: Fields.VOTE_GRANTED,
    SafetyRule.ADOPT_TERM: Fields.NONE,
    SafetyRule.REFUSE_EARLIER_TERM: Fields.NONE,
    SafetyRule.ELECTION_RESTRICTION: Fields.LOG | Fields.LAST_LOG | Fields.VOTE_GRANTED,
    SafetyRule.COUNT_VOTES: Fields.VOTE_GRANTED,
    # only the votes show that a server has led and stepped down within one step
    SafetyRule.TRUE_REQUEST: Fields.ENTRIES | Fields.LEADER_COMMIT | Fields.VOTE_GRANTED,
    SafetyRule.CONSISTENCY_CHECK: _REPLICATION,
    SafetyRule.DELETE_ON_CONFLICT: _REPLICATION,
    SafetyRule.TRUE_REPLY: _REPLICATION | Fields.SUCCESS,
    SafetyRule.FOLLOWER_COMMIT: _COMMITMENT,
    SafetyRule.LEADER_COMMIT: _COMMITMENT,
    SafetyRule.LOG_AFTER_SNAPSHOT: _REPLICATION | Fields.LAST_INCLUDED,
    ProgressRule.LEAD: Fields.VOTE_GRANTED,
    ProgressRule.ACCEPT_ENTRIES: _REPLICATION | Fields.SUCCESS,
    ProgressRule.INSTALL_SNAPSHOT: Fields.LOG | Fields.LAST_INCLUDED,
}
"""The fields that each rule needs. Rules that are not listed need the Raft's private variables."""


def can_check(rule: str, unknown: Fields) -> bool:
    """Whether the rule can be checked without the unknown fields."""
    return rule in NEEDS and not NEEDS[rule] & unknown


def checked_rules(unknown: Fields) -> tuple[str, ...]:
    """The names of the rules of safety that can be checked without the unknown fields."""
    sees_votes = Fields.VOTE_GRANTED not in unknown
    sees_entries = Fields.ENTRIES not in unknown
    # either the saved log or the reply shows whether a follower has accepted entries
    sees_acceptance = Fields.LOG not in unknown or Fields.SUCCESS not in unknown
    if not sees_votes and not (sees_entries and sees_acceptance):
        return ()  # even the rules about terms need a request whose result is visible
    return tuple(rule for rule in OBSERVABLE_RULES if can_check(rule, unknown))
