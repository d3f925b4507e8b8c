"""Decides whether a missing log entry halts the server, or is blamed on a custom rule.

A rule is not at fault if the entry was lost before its call, since a right rule needs it too. The
decision uses only the state and the guard's RuleError, so it is the same for a rule in a sandbox.
"""

from collections.abc import Callable
from functools import wraps
from typing import Any

from raftcore.consensus.lost_entries import describe_loss
from raftcore.consensus.rule_table import Rules, rule_types
from raftcore.consensus.state import NodeState
from raftcore.errors import LogIndexError, RuleError
from raftcore.user_code.common.errors import rule_error, rule_title, rule_wrapper
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.messages import AppendEntriesReply


def with_halts(rules: Rules) -> Rules:
    """Wrap guarded rules, so that one which needs a lost entry halts its server."""
    return wrap_custom(rules, _with_halt)


def _with_halt(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    argument_types, _ = rule_types(name)
    if argument_types[0] is not NodeState:
        return rule

    @rule_wrapper
    @wraps(rule)
    def halting_rule(me: NodeState, *arguments: Any) -> Any:
        lacked_entries = _lacks_entries(me, arguments)
        try:
            return rule(me, *arguments)
        except RuleError as error:
            # Any IndexError counts, since a right rule may also read the list `me.log.entries`.
            may_need_entry = error.raised == "IndexError" or error.field == "progress"
            if lacked_entries and may_need_entry and (loss := describe_loss(me)):
                raise LogIndexError(loss) from None
            raise

    return halting_rule


def _lacks_entries(me: NodeState, arguments: tuple[Any, ...]) -> bool:
    """Whether the log ends before an index in the state or in the reply that a rule is given."""
    match arguments:
        case [AppendEntriesReply(term=me.current_term) as reply] if me.role is LEADER:
            if reply.match_index > me.log.last_index:
                return True
    return bool(describe_loss(me))


def check_acknowledgement(leader: NodeState, follower: NodeState, follower_rules: Rules) -> None:
    """Raise RuleError if a leader has halted because a custom rule acknowledged too much.

    The leader can't tell that from the loss of its own entries, but the follower's log can.
    """
    if "answer_append_entries" not in follower_rules.custom:
        return
    match_index = leader.progress[follower.id].match_index
    if match_index > max(follower.log.last_index, leader.log.last_index):
        rule = follower_rules.answer_append_entries
        failure = rule_error(
            f"{rule_title('answer_append_entries', rule)} replied with match_index {match_index}, "
            f"but the log of {follower.id} ends at index {follower.log.last_index}",
            rule,
        )
        failure.finding = "match_index past the end of the log"
        raise failure
