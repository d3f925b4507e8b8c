"""Wraps custom rules to validate what they return, send and write.

A violation raises a RuleError that names the rule and the line (errors.py). Fields that the rule
assigned directly produce the same events as the state's methods (inferred_events.py).

Habits with only one possible meaning are accepted: returning a value that nobody reads, 1, 0 or
None for a reply's True or False, and a role as text.

In this package, a flaw is a clause that says what is wrong, or "" if nothing is.
"""

from collections.abc import Callable, Iterator
from functools import cache, wraps
from types import CoroutineType, GeneratorType, NoneType
from typing import Any

from msgspec import Struct
from msgspec.structs import fields, replace

from raftcore._support.reprs import member_name
from raftcore.consensus.rule_table import Rules, rule_types
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.facts.rule_effects import Unread
from raftcore.user_code.common.errors import (
    raised_error,
    rule_error,
    rule_title,
    rule_wrapper,
)
from raftcore.user_code.common.wrapping import wrap_custom
from raftcore.user_code.rules.completion import complete
from raftcore.user_code.rules.inferred_events import (
    emit_inferred_events,
    emit_lost_votes,
    reported_state,
)
from raftcore.user_code.rules.state_writes import InvalidWrite, StateWrites, invalid_name
from raftcore.user_code.rules.type_checks import WrongValue, type_check
from raftcore.user_code.rules.value_text import as_code
from raftcore.vocabulary.basic_types import LEADER, Address, Index, Role
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import AppendEntries, Message


def guarded(rules: Rules) -> Rules:
    """Wrap each custom rule, so that an invalid result raises RuleError."""
    return wrap_custom(rules, _guarded)


def _guarded(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    argument_types, _ = rule_types(name)
    guard = _guard_state_rule if argument_types[0] is NodeState else _guard_pure_rule
    return guard(name, rule)


def _guard_pure_rule(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a rule that only computes a result. It gets frozen copies of the state's sets."""
    check_result = _return_type_check(name, rule)

    @rule_wrapper
    @wraps(rule)
    def checked_rule(*arguments: Any) -> Any:
        failure = None
        answer = None
        try:
            copies = [
                frozenset(argument) if isinstance(argument, set) else argument
                for argument in arguments
            ]
            answer = rule(*copies)
        except KeyboardInterrupt:
            raise
        except BaseException as error:  # noqa: BLE001  a rule may also call sys.exit
            failure = raised_error(rule_title(name, rule), error)
        if failure:  # raised outside `except`, so that it is not chained to the original
            raise failure
        return check_result(answer)

    return checked_rule


def _guard_state_rule(name: str, rule: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a rule that changes state, to validate its result, writes, events and messages."""
    check_result = _return_type_check(name, rule)

    @rule_wrapper
    @wraps(rule)
    def checked_rule(me: NodeState, *arguments: Any) -> Any:
        failure = None
        answer = None
        # Remember the state, to find out afterwards what the rule has changed, added or replaced.
        before = reported_state(me)
        last_applied = me.last_applied
        event_count = len(me.events)
        outbox_length = len(me.outbox)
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
        # Also after an error, since the grader judges what the rule did until then.
        if type(me.role) is not Role:
            me.role = _as_role(me.role)
        if failure:  # raised outside `except`, so that it is not chained to the original
            raise failure
        answer = check_result(answer)
        received_entries = arguments[0].entries if name == "answer_append_entries" else ()
        write = writes.first_invalid(me, received_entries)
        if write is None:
            write = _write_to_reserved_field(me, last_applied)
        if write:
            raise _write_error(name, rule, write)
        if me.events is not events or len(events) < event_count:
            flaw = "removed events from me.events; add events with me.emit(event)"
            raise rule_error(f"{rule_title(name, rule)} {flaw}", rule)
        answer = complete(me, name, arguments, answer, before)  # adds the fields beyond Figure 2
        emit_lost_votes(me, before, event_count, votes)
        emit_inferred_events(me, before, event_count)
        if me.outbox is not outbox:  # the rule replaced the list, so check all of it
            outbox_length = 0
        for flaw in _flaws_emitted(me, event_count, outbox_length):  # only the first is reported
            if write := invalid_name(me):  # the user wrote this field, and its event was inferred
                raise _write_error(name, rule, write)
            raise rule_error(f"{rule_title(name, rule)} {flaw}", rule)
        return answer

    return checked_rule


def _write_error(name: str, rule: Callable[..., Any], write: InvalidWrite) -> RuleError:
    error = rule_error(f"{rule_title(name, rule)} {write.flaw}", rule)
    error.field = write.field
    return error


def _return_type_check(name: str, rule: Callable[..., Any]) -> Callable[[Any], Any]:
    """A function that returns the rule's answer as Raft will use it, or raises RuleError."""
    kind = rule_types(name)[1] or NoneType
    check = type_check(kind)

    def check_result(answer: Any) -> Any:
        if not check(answer):
            return answer
        has_run = not isinstance(answer, GeneratorType | CoroutineType)
        if kind is NoneType and has_run:
            return Unread.VALUE
        exact_answer = _with_booleans(answer)
        mismatch = check(exact_answer)
        if not mismatch:
            return exact_answer
        if kind is NoneType:
            requirement = "it must be an ordinary function, without yield or async"
        elif isinstance(mismatch, WrongValue):
            requirement = f"it must return {mismatch.expected}"
        else:
            requirement = str(mismatch)
        raise rule_error(
            f"{rule_title(name, rule)} returned {as_code(answer)}; {requirement}", rule
        )

    return check_result


def _with_booleans(answer: Any) -> Any:
    """The answer, with True or False where a boolean field has 1, 0 or None."""
    if not isinstance(answer, Struct):
        return answer
    for name in _boolean_fields(type(answer)):
        value = getattr(answer, name)
        if value is None or (type(value) is int and value in (0, 1)):
            answer = replace(answer, **{name: bool(value)})
    return answer


@cache
def _boolean_fields(kind: type) -> list[str]:
    return [field.name for field in fields(kind) if field.type is bool]


def _as_role(value: Any) -> Any:
    """The role that equals a text such as "candidate". Any other value is returned as it is."""
    return Role(value) if type(value) is str and value in list(Role) else value


def _write_to_reserved_field(me: NodeState, last_applied: Index) -> InvalidWrite | None:
    """Detect a write to `role` or `last_applied`, which rules may not assign directly."""
    is_leader = me.role is LEADER
    has_leader_state = me.leader_state is not None
    if is_leader != has_leader_state:
        advice = (
            "leadership begins with me.become_leader(), and ends with me.step_down() or "
            "me.become_follower(term)"
        )
        return InvalidWrite(f"wrote me.role = {member_name(me.role)}; {advice}", "role")
    # Only installing a leader's snapshot may move last_applied.
    if me.last_applied != last_applied and me.installed_snapshot is None:
        advice = "set me.commit_index instead, and the server will apply the entries"
        return InvalidWrite(f"wrote me.last_applied; {advice}", "last_applied")
    return None


def _flaws_emitted(me: NodeState, event_count: int, outbox_length: int) -> Iterator[str]:
    """Yield the flaws of the events and messages that the rule added after these counts."""
    for event in me.events[event_count:]:
        if mismatch := _check_event(event):
            yield f"produced {as_code(event)}; {mismatch}"
        elif event.at_ms != me.now_ms:
            at_ms = as_code(event.at_ms)
            yield f"produced {as_code(event)} at {at_ms} ms; its at_ms must be me.now_ms"
    for envelope in me.outbox[outbox_length:]:
        if type(envelope) is not tuple or len(envelope) != 2:
            yield f"put {as_code(envelope)} into me.outbox; use me.send(target, message)"
            return
        target, message = envelope
        if flaw := _check_address(target) or _flaw_of_message(me, target, message):
            yield f"produced {as_code(message)} to {as_code(target)}; {flaw}"


def _flaw_of_message(me: NodeState, target: Address, message: Any) -> str:
    is_from_own_log = (
        type(message) is AppendEntries
        and type(message.entries) is tuple
        and type(message.prev_log_index) is int
        and me.log.after(message.prev_log_index, len(message.entries)) == message.entries
    )
    if is_from_own_log:  # these entries were checked when they were written
        message = replace(message, entries=())
    if mismatch := _check_message(message):
        return str(mismatch)
    if type(message) is InstallSnapshot:
        return _flaw_of_chunk(me, target, message)
    return ""


def _flaw_of_chunk(me: NodeState, target: Address, chunk: InstallSnapshot) -> str:
    """The flaw of a chunk whose bytes are not from one of this server's snapshots; otherwise "".

    A follower must not install a state that never existed.
    """
    end = chunk.offset + len(chunk.data)
    snapshot_in_transfer = me.progress[target].snapshot if target in me.progress else None
    for snapshot in (me.snapshot, snapshot_in_transfer):
        if snapshot is None:
            continue
        is_done_too_early = chunk.done and end != len(snapshot.data)
        if snapshot.data[chunk.offset : end] == chunk.data and not is_done_too_early:
            return ""
    return "it must be a chunk of me.snapshot, with done set only in the last chunk"


_check_event = type_check(AnyEvent)
_check_address = type_check(Address)
_check_message = type_check(Message)
