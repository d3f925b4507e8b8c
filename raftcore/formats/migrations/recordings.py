"""Migrates the header of a recording. Its events are never changed."""

from collections.abc import Callable, Collection, Iterable
from typing import TYPE_CHECKING

from msgspec import Struct, json
from msgspec.structs import replace

from raftcore._support.natural_order import sorted_naturally
from raftcore._support.reprs import short_repr
from raftcore.formats.migrations.scenarios import (
    migrate_from_1_x,
    repeating_snapshots,
    warn_of_other_replay,
    warn_of_random_clients,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import StartWorkload, Submit, client_names
from raftcore.vocabulary.commands import Append, Cas
from raftcore.vocabulary.regions import region_of

if TYPE_CHECKING:
    from raftcore.formats.scenario import Scenario

OLDEST_VERSION = 7
"""This version has today's layout, but its APPEND and CAS treated all values as text.

Versions 7 and 8 lack `Completed.raised`.
"""

_LAST_RANDOM_CLIENT_VERSION = 9
"""Up to this version, workloads also chose clients that were busy."""

_LAST_VERSION_OF_1_X = 10
_LAST_VERSION_OF_2_1 = 12

_READ_BY_0_3_0 = range(3, 8)
"""The versions that release 0.3.0 reads. No release wrote an earlier one."""

UNTYPED_EVENTS = (ev.EntriesAppended, ev.Called, ev.Applied)
"""The kinds of events that `warn_of_untyped_commands` needs."""


class _OldHeader(Struct):
    spreads_clients: bool = False
    """Marks a file from after release 1.2.0, which put all unlisted clients in the first region."""


def advice_for_unreadable(version: int) -> str:
    """What to do with a recording that is older than OLDEST_VERSION."""
    return "load it with release 0.3.0" if version in _READ_BY_0_3_0 else "no release reads it"


def migrate_recorded_scenario(
    scenario: "Scenario",
    listed_settings: Collection[str],
    header_json: bytes,
    version: int,
    name: str,
) -> "Scenario":
    """Migrate the scenario in the header of a recording, which warnings call `name`."""
    if version > _LAST_VERSION_OF_1_X:
        return scenario
    if version <= _LAST_RANDOM_CLIENT_VERSION:
        warn_of_random_clients(scenario, name)
    scenario = migrate_from_1_x(scenario, listed_settings)
    if scenario.config.regions and not json.decode(header_json, type=_OldHeader).spreads_clients:
        return _with_clients_in_first_region(scenario)
    return scenario


def with_recorded_snapshots(
    scenario: "Scenario", version: int, message_kinds: Collection[str]
) -> "Scenario":
    """Make leaders send snapshots as up to 2.1.0, if the recording is that old and has any."""
    if version > _LAST_VERSION_OF_2_1 or scenario.live or "InstallSnapshot" not in message_kinds:
        return scenario
    return replace(scenario, config=repeating_snapshots(scenario.config))


def _with_clients_in_first_region(scenario: "Scenario") -> "Scenario":
    """List the clients that release 1.2.0 put in the first region, and that would now move."""
    config = scenario.config
    clients = {action.client for action in scenario.actions if isinstance(action, Submit)}
    for action in scenario.actions:
        if isinstance(action, StartWorkload):
            clients.update(client_names(action))
    regions = dict(config.regions)
    first_region = next(iter(regions))
    unlisted_clients = clients.difference(*regions.values())
    moved_clients = [name for name in unlisted_clients if region_of(config, name) != first_region]
    regions[first_region] += tuple(sorted_naturally(moved_clients))
    return replace(scenario, config=replace(config, regions=regions))


def warn_of_untyped_commands(
    events: Iterable[ev.Event],
    name: str,
    todays_effect: Callable[[Append | Cas, str | None], tuple[bool, str | None]],
) -> None:
    """Warn if an APPEND or CAS in a recording of OLDEST_VERSION has changed its meaning.

    The store keeps each value encoded as text. Release 0.3.0 joined and compared those texts
    without regard to type, so appending 2 to 1 gave the number 12, and not the string "12".

    Args:
        events: The recording's UNTYPED_EVENTS.
        name: What the warning calls the file.
        todays_effect: Whether a command succeeds on a value, and the value afterwards.
    """
    commands = {}
    store: dict[str, str | None] = {}
    last_applied = 0
    for event in events:
        if isinstance(event, ev.EntriesAppended):
            for index, entry in enumerate(event.entries, event.first_index):
                commands[event.server, index] = entry.command
            continue
        assert isinstance(event, ev.Called | ev.Applied)
        if event.index <= last_applied:  # another server has applied this entry already
            continue
        if isinstance(event, ev.Called):
            store.update(event.changes)
            continue
        last_applied = event.index
        command = None if event.repeated else commands.get((event.server, event.index))
        if isinstance(command, Append | Cas):
            old_value = store.get(command.key)
            if todays_effect(command, old_value) != _untyped_effect(command, old_value):
                warn_of_other_replay(
                    f"{name} is from release 0.3.0, whose {command.verb.name} of the key "
                    f"{short_repr(command.key)} ignored the types of values, so a new check may "
                    "take it for a violation"
                )
                return
        if event.changed_key is not None:
            store[event.changed_key] = event.new_value


def _untyped_effect(command: Append | Cas, old_value: str | None) -> tuple[bool, str | None]:
    if isinstance(command, Append):
        return True, (old_value or "") + command.value
    if old_value == command.expected:
        return True, command.value
    return False, old_value
