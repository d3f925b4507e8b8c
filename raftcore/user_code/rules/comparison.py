"""Compares each call of a custom rule with a reference rule, up to the first difference.

The reference is executed first, on a copy of the state (state_copy.py), so the run is the same as
without it. The comparison covers what the rule returns, the state of Figure 2, the log, and the
messages and events that it adds. Two correct rules may differ in how far they lower `next_index`,
in the time that a leader gives a new entry, and in the order of messages to different servers:
these do not count as differences.

A comparison takes about as long as two calls of a custom rule (0.07 ms), however long the log is.

What a call does is collected as its effects (facts/rule_effects.py). For a call that raises an
exception, the only effect is "raised".
"""

from collections.abc import Callable, Iterator
from functools import partial, wraps
from operator import attrgetter
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftcore.checks.violation import RuleDifference, Violation
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.facts.departures import RuleDeparture, differing_effects
from raftcore.facts.rule_effects import (
    DECREASED,
    LEADER_FIELDS,
    LOG_FIELDS,
    LOWERED,
    MATCH_INDEX,
    NEW_ENTRIES,
    NEXT_ABOVE_MATCH,
    READS,
    REWRITTEN,
    TIMER,
    UNREAD_VALUE,
    NewEntries,
    Unread,
    field_effect,
)
from raftcore.trace.trace import Trace
from raftcore.user_code.common.errors import rule_title, rule_wrapper, safe_repr
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.user_code.rules.departure_text import call_text, difference_table, given_values
from raftcore.user_code.rules.state_copy import copy_state
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, SNAPSHOT, Index, ServerId
from raftcore.vocabulary.clock import Clock
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply
from raftcore.vocabulary.reasons import STALE_TERM

REFERENCE_RULE = "Raft's Own Rule"
"""The property that a custom rule breaks when it does not do what its reference does."""


class Explanation(NamedTuple):
    """Why a reference behaves as it does in a call, and the fields of the state that it reads.

    `effect` is the difference that the reason is about, or "" for the first one.
    """

    reason: str = ""
    state: tuple[tuple[str, str], ...] = ()
    effect: str = ""


type Explain = Callable[[RuleDeparture], Explanation | None]
"""Explains the departure of a call. None means that it is not to be reported."""


class ExplainingRules(Rules, frozen=True):
    """Reference rules that can say why they behave as they do."""

    def explainer(self, name: str, arguments: tuple[Any, ...]) -> Explain:
        """Prepare to explain a call of this rule, before the call changes its arguments."""
        raise NotImplementedError


class RuleComparison:
    """Compares custom rules with a reference, and calls `on_difference` for the first mismatch."""

    def __init__(
        self, reference: Rules, trace: Trace | None, on_difference: Callable[[Violation], object]
    ) -> None:
        self._reference = reference
        self._trace = trace
        self._on_difference = on_difference
        self.difference: Violation | None = None

    def watch(self, rules: Rules, server: ServerId, clock: Clock) -> Rules:
        """Wrap this server's custom rules, to compare each call until one differs."""
        return wrap_custom(rules, partial(self._with_comparison, server=server, clock=clock))

    def _with_comparison(
        self, name: str, rule: Callable[..., Any], server: ServerId, clock: Clock
    ) -> Callable[..., Any]:
        reference = getattr(self._reference, name)
        title = rule_title(name, rule)

        def report(explain: Explain, departure: RuleDeparture) -> None:
            explanation = explain(departure)
            if explanation is None:
                return
            error = departure.actual.get("raised", "")
            if "raised" in departure.expected:
                error = safe_repr(departure.expected["raised"], show=str)
            self.difference = RuleDifference(
                REFERENCE_RULE,
                clock.now_ms,
                f"on {server}, {call_text(title, departure, explanation.effect)}",
                (server,),
                (len(self._trace) - 1,) if self._trace else (),
                rule=name,
                values=difference_table(departure, explanation.effect),
                given=(*explanation.state, *given_values(departure.request)),
                reason=explanation.reason,
                error=str(error),
            )
            self._on_difference(self.difference)

        @rule_wrapper
        @wraps(rule)
        def compare(*arguments: Any) -> Any:
            if self.difference is not None:
                return rule(*arguments)
            call = RuleCall(arguments)
            explain = self._explainer(name, arguments)
            expected = call.try_on_copy(reference)
            try:
                answer = rule(*arguments)
            except RuleError as error:
                if "raised" not in expected:
                    report(explain, RuleDeparture(call.request, expected, {"raised": error}))
                raise
            actual = call.effects(answer)
            if any(differing_effects(expected, actual)):
                report(explain, RuleDeparture(call.request, expected, actual))
            return answer

        return compare

    def _explainer(self, name: str, arguments: tuple[Any, ...]) -> Explain:
        if isinstance(self._reference, ExplainingRules):
            return self._reference.explainer(name, arguments)
        return lambda _departure: Explanation()


class RuleCall:
    """One call of a rule: its arguments before the call, and its effects."""

    def __init__(self, arguments: tuple[Any, ...]) -> None:
        self._arguments = arguments
        self._me = arguments[0] if isinstance(arguments[0], NodeState) else None
        """The server's state, or None for a rule that only computes a result."""
        self.request = arguments[-1] if len(arguments) > 1 else None
        self._start = _StartState.of(self._me, self.request) if self._me else None

    def try_on_copy(self, rule: Callable[..., Any]) -> dict[str, Any]:
        """The effects that this rule would have. The state stays as it is."""
        me = copy_state(self._me) if self._me else None
        arguments = (me, *self._arguments[1:]) if me else self._arguments
        try:
            answer = rule(*arguments)
        except Exception as error:  # noqa: BLE001
            # a custom rule may have left a state that the reference can't work with
            return {"raised": error}
        start = self._start
        if start:  # the copy begins without messages, events or writes
            start = start._replace(outbox_length=0, event_count=0, written_from=0)
        return dict(_list_effects(answer, me, start))

    def effects(self, answer: Any) -> dict[str, Any]:
        """The effects of the rule that was called, by description."""
        return dict(_list_effects(answer, self._me, self._start))


class _StartState(NamedTuple):
    """The parts of the state before a call that are needed to find the call's effects."""

    outbox_length: int
    event_count: int
    deadline_ms: float
    written_from: Index
    """The first index that this step had already written, or 0."""
    new_index: Index
    """The first index that the rule may write."""
    entry_count: int
    """How many entries from `new_index` on are compared."""
    refused_next_index: tuple[ServerId, Index] | None
    """A follower whose nextIndex the rule must lower, and that nextIndex."""
    indexes: dict[str, Index]
    """The indexes that must not decrease."""
    is_stale: bool
    """Whether the rule is given an AppendEntriesReply of an earlier term."""

    @classmethod
    def of(cls, me: NodeState, request: Any) -> _StartState:
        if isinstance(request, AppendEntries):
            new_index = request.prev_log_index + 1
            entry_count = len(request.entries)
        else:
            new_index = me.log.last_index + 1
            entry_count = 1
        is_reply = isinstance(request, AppendEntriesReply)
        return cls(
            outbox_length=len(me.outbox),
            event_count=len(me.events),
            deadline_ms=me.deadline_ms,
            written_from=me.log.changed_from,
            new_index=new_index,
            entry_count=entry_count,
            refused_next_index=_refused_next_index(me, request) if is_reply else None,
            indexes=monotonic_indexes(me),
            is_stale=is_reply and request.term < me.current_term,
        )


def monotonic_indexes(me: NodeState) -> dict[str, Index]:
    """The indexes that "increase monotonically" (Figure 2), by their expression in Python."""
    match_indexes = {
        f"me.progress[{follower!r}].match_index": progress.match_index
        for follower, progress in me.progress.items()
    }
    return {"me.commit_index": me.commit_index, **match_indexes}


def _first_decrease(before: dict[str, Index], after: dict[str, Index]) -> str:
    """The first index that has decreased, such as "me.commit_index from 3 to 2"; otherwise ""."""
    for name, index in after.items():
        if index < before.get(name, 0):
            return f"{name} from {before[name]} to {index}"
    return ""


def _refused_next_index(me: NodeState, reply: AppendEntriesReply) -> tuple[ServerId, Index] | None:
    """The follower and its nextIndex, if the reply refuses the entry just before that index.

    Raft then always lowers nextIndex (§5.3). Returns None for any other reply.
    """
    progress = me.progress.get(reply.follower_id)
    is_current = reply.term == me.current_term and reply.reason is not STALE_TERM
    if progress is None or progress.state is SNAPSHOT or reply.success or not is_current:
        return None
    is_just_before_next = reply.prev_log_index == progress.next_index - 1
    is_unconfirmed = reply.prev_log_index > progress.match_index
    if is_just_before_next and is_unconfirmed:
        return reply.follower_id, progress.next_index
    return None


def _list_effects(
    answer: Any, me: NodeState | None, start: _StartState | None
) -> Iterator[tuple[str, Any]]:
    """Yield the name and value of each effect of a call."""
    if isinstance(answer, str):  # a reason to object, which two correct rules may word differently
        yield "objected:", bool(answer)
    elif answer is Unread.VALUE:
        yield "returned", None
        yield UNREAD_VALUE, True
    else:
        yield "returned", answer
    if me is None or start is None:
        return
    yield DECREASED, _first_decrease(start.indexes, monotonic_indexes(me))
    yield from _state_effects(me)
    if me.role is not LEADER:
        yield TIMER, me.deadline_ms != start.deadline_ms
    log = me.log
    # `changed_from` is the first index written in this step, or 0. The rule has rewritten older
    # entries if it has moved that index to before `new_index`.
    has_rewritten = (
        log.changed_from
        and log.changed_from < start.new_index
        and log.changed_from != start.written_from
    )
    yield REWRITTEN, log.changed_from if has_rewritten else start.new_index
    new_entries = log.after(max(start.new_index - 1, log.base_index), start.entry_count)
    if me.role is LEADER:
        # Two correct rules may give a new entry different times.
        new_entries = tuple(replace(entry, at_ms=0.0) for entry in new_entries)
    yield NEW_ENTRIES, NewEntries(start.new_index - 1, new_entries)
    if start.refused_next_index:
        follower, next_index = start.refused_next_index
        yield LOWERED, follower in me.progress and me.progress[follower].next_index < next_index
    if start.is_stale:  # a reply of an earlier term must leave every nextIndex as it is
        yield (
            field_effect("next_index"),
            {peer: progress.next_index for peer, progress in me.progress.items()},
        )
    yield "sent", sorted(me.outbox[start.outbox_length :], key=lambda envelope: envelope[0])
    events = (
        event for event in me.events[start.event_count :] if not isinstance(event, _STATE_EVENTS)
    )
    yield "emitted", sorted({type(event).__name__ for event in events})


def _state_effects(me: NodeState) -> Iterator[tuple[str, Any]]:
    """The state of Figure 2 that matters in this role, and that of the enabled extensions."""
    config = me.config
    leader_state = me.leader_state
    for name in ("role", "current_term", "voted_for", "commit_index", "snapshot"):
        yield field_effect(name), getattr(me, name)
    for name in LOG_FIELDS:
        yield field_effect(name), attrgetter(name)(me)
    if me.role is CANDIDATE:
        yield field_effect("votes"), sorted(me.votes)
    if me.role is FOLLOWER:
        yield field_effect("leader_id"), me.leader_id
    if config.pre_vote:
        yield field_effect("pre_votes"), sorted(me.pre_votes)
    if config.leader_guard or config.pre_vote:
        yield field_effect("leader_heard_ms"), me.leader_heard_ms
    yield READS, list(me.reads)
    if leader_state:
        followers = me.progress.items()
        yield MATCH_INDEX, {peer: progress.match_index for peer, progress in followers}
        yield (
            NEXT_ABOVE_MATCH,
            {peer: progress.next_index > progress.match_index for peer, progress in followers},
        )
        for name in LEADER_FIELDS:
            yield field_effect(name), attrgetter(name)(me)
        # Check-quorum and reads both rely on which round each server has answered.
        if config.check_quorum or config.reads is not ReadMode.LOG:
            yield field_effect("leader_state.answered"), leader_state.answered


_STATE_EVENTS = (
    ev.Committed,
    ev.LeaderRecognized,
    ev.ProgressChanged,
    ev.QuorumHeard,
    ev.RoleChanged,
    ev.VoteCounted,
    ev.VoteGranted,
)
"""Events that only repeat a change of the state. Comparing the state covers them."""
