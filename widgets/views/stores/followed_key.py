"""Chooses the key that the stores' table keeps in sight."""

from raftcore.facts.logs import holds
from raftcore.narration.moment import Moment
from raftcore.vocabulary.commands import Command, Get, KeyCommand
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.membership import Configuration
from widgets.play.frame import Frame
from widgets.views.narration.narration import narration_of
from widgets.views.stores.stores import StoreKeys

LOOP_ROUNDS = 3
"""A key that was written this often in the last LOOP_ENTRIES entries is written by a loop."""
LOOP_ENTRIES = 16


def key_to_follow(keys: StoreKeys) -> str | None:
    """The key that changed last, unless a loop writes it in each round, after a new key.

    Then it is that new key, or the table would never leave the rows around the old one.
    """
    server = keys.reference
    entries = server.log.window(server.last_applied - LOOP_ENTRIES + 1, server.last_applied)
    written_keys = [
        entry.command.key
        for entry in reversed(entries)
        if isinstance(entry.command, KeyCommand) and not isinstance(entry.command, Get)
    ]
    if not written_keys or written_keys.count(written_keys[0]) < LOOP_ROUNDS:
        return keys.latest
    last_round = written_keys[: written_keys.index(written_keys[0], 1)]
    new_keys = (key for key in last_round if written_keys.count(key) == 1 and keys.has(key))
    return next(new_keys, keys.latest)


def key_of_step(frame: Frame) -> str | None:
    """The key of the command that the sentence is about, while the lab is paused at a step."""
    command = _narrated_command(frame) if frame.is_paused_at_event else None
    return command.key if isinstance(command, KeyCommand) else None


def _narrated_command(frame: Frame) -> Command | Configuration | None:
    """The command of the sentence's entry, or else that of the client which it names."""
    narration = narration_of(frame)
    if narration.entry:
        server = frame.view.servers.get(narration.servers[0])
        if server and holds(server.log, narration.entry):
            return server.log[narration.entry].command
    for event in Moment(frame.trace, frame.position).events:
        if isinstance(event, Completed) and event.client in narration.servers:
            return event.command
    pending = frame.view.pending
    return next((pending[name].command for name in narration.servers if name in pending), None)
