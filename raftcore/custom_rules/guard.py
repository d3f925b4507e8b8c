"""Wraps custom rules to validate what they return, send and write.

A violation raises a RuleError that names the rule and the line (errors.py). Fields that the rule
assigned directly produce the same events as the state's methods (inferred_events.py).
"""

from collections.abc import Callable, Iterator
from functools import wraps
from types import NoneType
from typing import Any

from msgspec.structs import replace

from raftcore.consensus.rule_table import Rules, rule_types
from raftcore.consensus.state import NodeState
from raftcore.custom_rules.completion import complete
from raftcore.custom_rules.errors import (
    raised_error,
    rule_error,
    rule_title,
    rule_wrapper,
    safe_repr,
)
from raftcore.custom_rules.inferred_events import (
    emit_inferred_events,
    emit_lost_votes,
    reported_state,
)
from raftcore.custom_rules.state_writes import StateWrites
from raftcore.custom_rules.type_checks import type_check
from raftcore.vocabulary.basic_types import LEADER, Address, Index
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import AppendEntries, Message
from raftcore.vocabulary.reprs import member_name


def guarded(rules: Rules) -> Rules:
    """Wrap each custom rule, so that an invalid result raises RuleError."""
    custom = rules.custom
    return (
        replace(rules, **{name: _guarded(name, getattr(rules, name)) for name in custom})
        if custom
        else rules
    )


def _guarded(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    given, _ = rule_types(name)
    guard = _guard_state_rule if given[0] is NodeState else _guard_pure_rule
    return guard(name, rule)


def _guard_pure_rule(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a rule that only computes a result. It gets copies of sets, which it may modify."""
    check_result = _return_type_check(name, rule)

    @rule_wrapper
    @wraps(rule)
    def checked_rule(*arguments: Any) -> Any:
        failure = None
        answer = None
        try:
            answer = rule(
                *[
                    frozenset(argument) if isinstance(argument, set) else argument
                    for argument in arguments
                ]
            )
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # noqa: BLE001  a rule may also call sys.exit
            failure = raised_error(rule_title(name, rule), error)
        if failure:
            raise failure
        check_result(answer)
        return answer

    return checked_rule


def _guard_state_rule(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a rule that changes state, to validate its result, writes, events and messages."""
    check_result = _return_type_check(name, rule)

    @rule_wrapper
    @wraps(rule)
    def checked_rule(me: NodeState, *arguments: Any) -> Any:
        failure = None
        answer = None
        before = reported_state(me)
        applied = me.last_applied
        emitted = len(me.events)
        sent = len(me.outbox)
        outbox = me.outbox
        events = me.events
        votes = me.votes
        writes = StateWrites(me)
        try:
            answer = rule(me, *arguments)
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # noqa: BLE001  a rule may also call sys.exit
            failure = raised_error(rule_title(name, rule), error)
        finally:
            writes.stop()
        if failure:
            raise failure
        check_result(answer)
        known = arguments[0].entries if name == "answer_append_entries" else ()
        flaw = writes.flaw(me, known) or _flaw_of_role_change(me, applied)
        if me.events is not events or len(events) < emitted:
            flaw = flaw or "removed events from me.events; add events with me.emit(event)"
        if flaw:
            raise rule_error(f"{rule_title(name, rule)} {flaw}", rule)
        answer = complete(me, name, arguments, answer, before)
        emit_lost_votes(me, before, emitted, votes)
        emit_inferred_events(me, before, emitted)
        sent = sent if me.outbox is outbox else 0
        for flaw in _flaws_emitted(me, emitted, sent):
            raise rule_error(f"{rule_title(name, rule)} {flaw}", rule)
        return answer

    return checked_rule


def _return_type_check(name: str, rule: Callable[..., Any]) -> Callable[[Any], None]:
    kind = rule_types(name)[1] or NoneType
    check = type_check(kind)

    def check_result(answer: Any) -> None:
        flaw = check(answer)
        if flaw:
            wanted = (
                "it must return nothing and write its decision to the state"
                if kind is NoneType
                else flaw
            )
            sentence = (
                f"{rule_title(name, rule)} returned {safe_repr(answer)}; "
                f"{wanted.replace('it must be', 'it must return', 1)}"
            )
            raise rule_error(sentence, rule)

    return check_result


def _flaw_of_role_change(me: NodeState, applied: Index) -> str:
    """Whether the rule assigned a field that only the state's methods or the server may change."""
    if (me.role is LEADER) is (me.leader_state is None):  # a leader also needs a LeaderState
        moves = (
            "leadership begins with me.become_leader(), and ends with me.step_down() or "
            "me.become_follower(term)"
        )
        return f"wrote me.role = {member_name(me.role)}; {moves}"
    if me.last_applied != applied and me.installed_snapshot is None:
        return (
            "wrote me.last_applied; set me.commit_index instead, and the server will apply the "
            "entries"
        )
    return ""


def _flaws_emitted(me: NodeState, emitted: int, sent: int) -> Iterator[str]:
    """What is wrong with the events and messages of this rule."""
    for event in me.events[emitted:]:
        if flaw := _EVENT(event) or (
            "" if event.at_ms == me.now_ms else "its at_ms must be me.now_ms"
        ):
            yield f"produced {safe_repr(event)}; {flaw}"
    for envelope in me.outbox[sent:]:
        if type(envelope) is not tuple or len(envelope) != 2:
            yield f"put {safe_repr(envelope)} into me.outbox; use me.send(target, message)"
            return
        target, message = envelope
        if flaw := _ADDRESS(target) or _flaw_of_message(me, target, message):
            yield f"produced {safe_repr(message)} to {safe_repr(target)}; {flaw}"


def _flaw_of_message(me: NodeState, target: Address, message: Any) -> str:
    if type(message) is AppendEntries and type(message.entries) is tuple:
        own = (
            me.log.after(message.prev_log_index, len(message.entries))
            if type(message.prev_log_index) is int
            else ()
        )
        if own == message.entries:  # checked when they were written
            message = replace(message, entries=())
    return _MESSAGE(message) or (
        _flaw_of_chunk(me, target, message) if type(message) is InstallSnapshot else ""
    )


def _flaw_of_chunk(me: NodeState, target: Address, chunk: InstallSnapshot) -> str:
    """What is wrong with a chunk that does not come from a snapshot of this server.

    A follower must not install a state that never existed.
    """
    end = chunk.offset + len(chunk.data)
    for held in (me.snapshot, me.progress[target].snapshot if target in me.progress else None):
        if (
            held
            and held.data[chunk.offset : end] == chunk.data
            and (end == len(held.data) or not chunk.done)
        ):
            return ""
    return "it must be a chunk of me.snapshot, with done set only in the last chunk"


_EVENT = type_check(AnyEvent)
_ADDRESS = type_check(Address)
_MESSAGE = type_check(Message)
