"""The rules of Figures 2 and 13 against which each step of a node is checked (nodes/steps).

A node is another Raft implementation, and a step is its reaction to one input. An opaque node has
its own formats for messages and saved state, so fewer rules can be checked.
"""

from collections.abc import Sequence
from enum import StrEnum


class SafetyRule(StrEnum):
    """The rules that every safe Raft follows. Each value is the `property` of its violation."""

    ADOPT_TERM = "Adopt a Later Term"
    REFUSE_EARLIER_TERM = "Refuse an Earlier Term"
    ELECTION_RESTRICTION = "Election Restriction"
    COUNT_VOTES = "Count Each Vote Once"
    TRUE_REQUEST = "Truthful Requests"
    CONSISTENCY_CHECK = "Consistency Check"
    DELETE_ON_CONFLICT = "Delete Only on Conflict"
    TRUE_REPLY = "Truthful Replies"
    FOLLOWER_COMMIT = "Commit Only What Matches"
    MATCH_INDEX = "Match Only What Is Acknowledged"
    LEADER_COMMIT = "Commit Only on a Majority"
    LOG_AFTER_SNAPSHOT = "Log After a Snapshot"

    @property
    def section(self) -> str:
        """The section of the paper that states the rule."""
        return "Figure 13" if self is SafetyRule.LOG_AFTER_SNAPSHOT else "Figure 2"


VOTE_ONCE = "Vote Once"

OBSERVABLE_RULES = (
    VOTE_ONCE,
    *(rule.value for rule in SafetyRule if rule is not SafetyRule.MATCH_INDEX),
)
"""The rules that can be checked in an opaque node, if its messages and its log are recognised."""


def observed_rules_text(checked_rules: Sequence[str]) -> str:
    """Say which of OBSERVABLE_RULES are checked in an opaque node."""
    if not checked_rules:
        return "Steps are not checked, so only outcomes are judged."
    text = f"Steps are checked for: {', '.join(checked_rules)}."
    unchecked_rules = [rule for rule in OBSERVABLE_RULES if rule not in checked_rules]
    if unchecked_rules:
        text += f" They are not checked for: {', '.join(unchecked_rules)}."
    return text


class ProgressRule(StrEnum):
    """The steps of Figure 2 that a correct Raft may take later, or in another way."""

    # all servers
    ADOPT_TERM = "adopt a later term"
    RESET_VOTE = "reset votedFor"
    ANSWER_CANDIDATE = "answer a candidate"
    ANSWER_LEADER = "answer a leader"
    APPLY = "apply what is committed"
    RELEASE_LOCK = "release its lock"
    # elections
    GRANT_VOTE = "grant the vote"
    KEEP_ELECTION_TIMER = "keep an election timer"
    RESET_ELECTION_TIMER = "reset the election timer"
    LEAVE_ELECTION_TIMER = "let the election timer run"
    RANDOM_TIMEOUT = "draw a random timeout"
    START_ELECTION = "start an election"
    LEAD = "lead with a majority"
    FOLLOW = "follow the leader"
    SEND_HEARTBEATS = "send heartbeats"
    # replication
    APPEND_COMMAND = "append the command"
    ACCEPT_ENTRIES = "accept matching entries"
    REPORT_MATCH = "reply with the matching index"
    FOLLOWER_COMMIT = "follow leaderCommit"
    LOWER_NEXT_INDEX = "lower nextIndex"
    RAISE_NEXT_INDEX = "raise nextIndex"
    RAISE_MATCH_INDEX = "raise matchIndex"
    RESET_MATCH_INDEX = "reset matchIndex"
    LEADER_COMMIT = "commit on a majority"
    SEND_SNAPSHOT = "send the snapshot"
    INSTALL_SNAPSHOT = "install the snapshot"
