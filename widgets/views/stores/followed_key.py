"""Chooses the key that the stores' table keeps in sight."""

from raftcore.vocabulary.commands import Get, KeyCommand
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
