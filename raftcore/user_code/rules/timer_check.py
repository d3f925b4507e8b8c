"""Reports a custom rule that handles an election timeout and starts no new one.

The timer would run out again immediately, forever.

This check is separate from guard.py because grading also uses the guard, on single calls. There,
this mistake must not cost a student the points for other criteria.
"""

from collections.abc import Callable
from functools import partial, wraps

from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.user_code.common.errors import rule_error, rule_title, rule_wrapper
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.vocabulary.basic_types import LEADER

TIMER_NOT_RESET = "Election timer not reset"
"""The name of this problem in hunts."""


def with_timer_check(rules: Rules) -> Rules:
    """Wrap the custom election rules to raise RuleError if they leave the timer expired."""
    return wrap_custom(rules, partial(_check_timer_after, rules))


def _check_timer_after(
    rules: Rules, name: str, rule: Callable[..., object]
) -> Callable[..., object]:
    if name not in ("start_election", "start_pre_vote"):
        return rule

    @rule_wrapper
    @wraps(rule)
    def checked_rule(me: NodeState) -> object:
        answer = rule(me)
        if me.deadline_ms <= me.now_ms and _is_called_again(name, me, rules):
            flaw = (
                "left the election timer expired, so it would be called again immediately; call "
                "me.reset_election_timer()"
            )
            failure = rule_error(f"{rule_title(name, rule)} {flaw}", rule)
            failure.finding = TIMER_NOT_RESET
            raise failure
        return answer

    return checked_rule


def _is_called_again(name: str, me: NodeState, rules: Rules) -> bool:
    """Whether an expired timer leads to this rule again.

    A sole voter wins in the same step, and a leader has no election timer.
    """
    handler = "start_pre_vote" if me.config.pre_vote else "start_election"
    if name != handler or me.role is LEADER:
        return False
    votes = me.pre_votes if me.config.pre_vote else me.votes
    has_won = bool(votes) and rules.is_quorum(me.configuration, votes)
    return not has_won
