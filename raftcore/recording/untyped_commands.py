"""Warns of a recording of release 0.3.0 in which a command would now have another effect.

The store keeps each value encoded as text. That release joined and compared those texts without
regard to type, so appending 2 to 1 gave the number 12, and not the string "12". The checks would
report this as a violation, and a fork would not repeat the run.
"""

import warnings

import pyarrow as pa

from raftcore._support.reprs import short_repr
from raftcore.checks.reference_kv import KeyState, expected_effect
from raftcore.recording.event_rows import EventRows
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Append, Cas


def check_untyped_commands(table: pa.Table, name: str) -> None:
    """Warn if an APPEND or CAS in the file with this name has changed its meaning."""
    commands = {}
    store: dict[str, KeyState] = {}
    last_applied = 0
    for _, event in EventRows(table).events(ev.EntriesAppended, ev.Called, ev.Applied):
        if isinstance(event, ev.EntriesAppended):
            for index, entry in enumerate(event.entries, event.first_index):
                commands[event.server, index] = entry.command
            continue
        if event.index <= last_applied:  # another server has applied this entry already
            continue
        if isinstance(event, ev.Called):
            store.update(event.changes)
            continue
        last_applied = event.index
        command = None if event.repeated else commands.get((event.server, event.index))
        if isinstance(command, Append | Cas) and _differs(command, store.get(command.key)):
            warnings.warn(
                f"{name} was recorded before APPEND and CAS respected the types of values, and "
                f"its command {short_repr(format_command(command))} would now have another "
                "result. Its tables are right, but a replay or a new check may take that for a "
                "violation; use release 0.3.0 for those",
                stacklevel=1,
            )
            return
        if event.changed_key is not None:
            store[event.changed_key] = event.new_value


def _differs(command: Append | Cas, old_value: KeyState) -> bool:
    """Whether the command's effect today differs from its effect in release 0.3.0."""
    effect = expected_effect(command, old_value)
    if isinstance(command, Cas):
        return effect.ok != (old_value == command.expected)
    return effect.after != (old_value or "") + command.value
