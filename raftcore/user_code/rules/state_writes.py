"""Checks what a custom rule wrote into the state.

A flaw is a clause that says what is wrong, or "" if nothing is. `log.changed_from` is the first
index that the current step has written, or 0 if it has written none.
"""

from collections.abc import Iterable, Mapping
from operator import attrgetter
from typing import Any, NamedTuple

from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import STATE_FIELDS, NodeState
from raftcore.user_code.rules.type_checks import WrongField, type_check
from raftcore.user_code.rules.value_text import as_code
from raftcore.vocabulary.basic_types import Index, is_server_name
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Snapshot, is_snapshot_data

READ_ONLY_FIELDS = (
    "clock_rate",
    "config",
    "draw",
    "heartbeat_ms",
    "id",
    "lease_ms",
    "max_timeout_ms",
    "now_ms",
    "min_timeout_ms",
    "quorum_rule",
    "timeout_range_ms",
)
"""Fields that rules must not write: the server's name, settings and clock."""

_WRITABLE_FIELDS = tuple(name for name in STATE_FIELDS if name not in READ_ONLY_FIELDS)

FIELD_TYPES: Mapping[str, Any] = {
    name: STATE_FIELDS[name] for name in _WRITABLE_FIELDS if name not in ("log", "outbox", "events")
}
"""The types of the writable fields, except those whose contents are checked separately."""

_INSTALLED_FIELD = "installed_snapshot"
"""Rules write this field through `install_snapshot`, so their authors don't know its name."""

_MUTABLE_FIELDS = {"votes", "pre_votes", "progress", "leader_state", "reads"}
_read_only_values = attrgetter(*READ_ONLY_FIELDS)
_writable_values = attrgetter(*_WRITABLE_FIELDS)

LOG_ADVICE = "wrote into me.log.entries; use me.log.append, me.log.merge or me.log.replace_from"


class InvalidWrite(NamedTuple):
    """What a rule wrote, such as "wrote me.votes = None; it must be …", and to which field."""

    flaw: str
    field: str


class StateWrites:
    """Remembers the state before a rule runs, to find and check what the rule writes.

    Until `stop` is called, `log.changed_from` reflects only this rule's writes.
    """

    def __init__(self, me: NodeState) -> None:
        self._read_only = _read_only_values(me)
        self._writable = _writable_values(me)
        self._deadline_ms = me.deadline_ms
        self._log = me.log
        self._entries = me.log.entries
        self._changed_from = me.log.changed_from
        self._written_from: Index = 0
        me.log.changed_from = 0

    def stop(self) -> None:
        """Combine the recorded changes of the log with those from earlier in the step.

        Must be called even if the rule raised.
        """
        log = self._log
        self._written_from = log.changed_from
        if self._changed_from and log.entries is self._entries:  # otherwise the log was reset
            if self._written_from:
                log.changed_from = min(self._written_from, self._changed_from)
            else:
                log.changed_from = self._changed_from

    def first_invalid(
        self, me: NodeState, received_entries: tuple[Entry, ...]
    ) -> InvalidWrite | None:
        """The first invalid write, or None.

        `received_entries` came from another server, so they need not be checked again.
        """
        for name, old_value, new_value in zip(
            READ_ONLY_FIELDS, self._read_only, _read_only_values(me), strict=True
        ):
            if old_value is not new_value:
                flaw = f"wrote me.{name} = {as_code(new_value)}; rules must not write it"
                return InvalidWrite(flaw, name)
        for name, old_value, new_value in zip(
            _WRITABLE_FIELDS, self._writable, _writable_values(me), strict=True
        ):
            may_have_changed = old_value is not new_value or name in _MUTABLE_FIELDS
            if not may_have_changed:
                continue
            if flaw := _flaw_of_field(me, name, old_value, new_value):
                return InvalidWrite(flaw, name)
        if me.deadline_ms != self._deadline_ms and me.deadline_ms < me.now_ms:
            flaw = (
                f"wrote me.deadline_ms = {me.deadline_ms:,g}; it must not be earlier than now, "
                f"{me.now_ms:,g} ms"
            )
            return InvalidWrite(flaw, "deadline_ms")
        if type(me.log.entries) not in (list, type(self._entries)):
            return InvalidWrite(LOG_ADVICE, "log")
        flaw = _flaw_of_log(me, self._written_from, received_entries)
        return InvalidWrite(flaw, "log") if flaw else None


def invalid_name(me: NodeState) -> InvalidWrite | None:
    """The first field that should name servers and holds other text, or None."""
    names_by_field: dict[str, Iterable[str | None]] = {
        "voted_for": [me.voted_for],
        "leader_id": [me.leader_id],
        "votes": sorted(me.votes),
        "pre_votes": sorted(me.pre_votes),
    }
    for field, names in names_by_field.items():
        for name in names:
            if name is not None and not is_server_name(name):
                flaw = (
                    f"wrote me.{field} = {as_code(getattr(me, field))}; "
                    f"{as_code(name)} is not a server's name, such as {me.id!r}"
                )
                return InvalidWrite(flaw, field)
    return None


def _flaw_of_field(me: NodeState, name: str, old_value: Any, new_value: Any) -> str:
    # The log, the outbox and the events are not in FIELD_TYPES, and must keep their type.
    kind = FIELD_TYPES.get(name) or type(old_value)
    if isinstance(new_value, LeaderState):  # a custom rule may use a subclass
        kind = type(new_value)
    mismatch = type_check(kind)(new_value)
    if name == "progress" and type(new_value) is dict:
        for follower, progress in new_value.items():
            if problem := _flaw_of_follower(progress, me.log.last_index):
                return f"wrote into me.progress[{as_code(follower)}]: {problem}"
        return str(mismatch) if mismatch else ""
    if not mismatch and isinstance(new_value, Snapshot):
        return _flaw_of_snapshot(name, new_value, me.log.last_index)
    if not mismatch:
        return ""
    if name == _INSTALLED_FIELD:
        return f"installed an invalid snapshot: {mismatch}"
    if isinstance(mismatch, WrongField):
        return f"wrote into me.{name}: {mismatch}"
    return f"wrote me.{name} = {as_code(new_value)}; {mismatch}"


def _flaw_of_snapshot(name: str, snapshot: Snapshot, last_index: Index) -> str:
    """Describe what is wrong with a snapshot that a rule constructed itself."""
    action = "installed" if name == _INSTALLED_FIELD else f"wrote me.{name},"
    if snapshot.last_included_index > last_index:
        return (
            f"{action} a snapshot up to {snapshot.last_included_index}; "
            f"me.log ends at {last_index} and must reach it"
        )
    if not snapshot.configuration.voters:
        return (
            f"{action} a snapshot whose configuration has no voters; "
            "give it that of the log: me.log.configuration_at(index)"
        )
    if not is_snapshot_data(snapshot.data):
        return (
            f"{action} a snapshot whose data can't be read; it must be the whole data of one "
            "snapshot, with all its pieces in order"
        )
    return ""


def _flaw_of_follower(progress: Any, last_index: Index) -> str:
    if mismatch := _check_progress(progress):
        return str(mismatch)
    if progress.next_index > last_index + 1:
        return (
            f"its next_index is {progress.next_index}, but me.log ends at {last_index}; a reply "
            "might not acknowledge any new entry: use reply.match_index + 1"
        )
    if progress.next_index >= 1 and progress.match_index >= 0:
        return ""
    indexes_text = (
        f"its next_index is {progress.next_index} and its match_index {progress.match_index}"
    )
    return f"{indexes_text}; even after a late refusal, next_index must stay above match_index"


_check_progress = type_check(Progress)


def _flaw_of_log(me: NodeState, written_from: Index, received_entries: tuple[Entry, ...]) -> str:
    """What is wrong with the entries that were written, or with the log's own count of them."""
    log = me.log
    if log.base_index + len(log.entries) != log.last_index:
        return LOG_ADVICE
    written_entries = log.after(written_from - 1, log.last_index) if written_from else ()
    if written_entries and written_entries == received_entries[-len(written_entries) :]:
        return ""
    check_entry = type_check(Entry)
    for entry in written_entries:
        if flaw := check_entry(entry):
            return f"wrote {as_code(entry)} into me.log; {flaw}"
    return ""
