"""Migrates the run in a link. A link of 1.7.0 or earlier has no version number, and counts as 1."""

from collections.abc import Collection, Iterable
from hashlib import sha256
from typing import TYPE_CHECKING

from msgspec import msgpack
from msgspec.structs import asdict, replace

from raftcore.formats.migrations.scenarios import (
    SETTINGS_OF_1_0,
    with_former_snapshots,
    with_workloads_of_1_x,
)
from raftcore.vocabulary.events import ConfigChanged, Event

if TYPE_CHECKING:
    from raftcore.formats.scenario import Scenario

VERSION_OF_1_X = 1
_LAST_VERSION_OF_2_1 = 3

CODE_FIELD = "edited"
"""Links of release 0.3.0 carried code in this field."""


def migrate_linked_scenario(
    scenario: "Scenario", listed_settings: Collection[str], version: int
) -> "Scenario":
    """Migrate the scenario in a link of this version, which lists these settings."""
    if version <= _LAST_VERSION_OF_2_1:
        scenario = with_former_snapshots(scenario)
    if version > VERSION_OF_1_X:
        return scenario
    # Release 1.1.0 had no overload protection. Later ones list it beside a limited bandwidth.
    if scenario.config.bandwidth_mbps and "overload_protection" not in listed_settings:
        scenario = replace(scenario, config=replace(scenario.config, overload_protection=False))
    return with_workloads_of_1_x(scenario)


def digest_of_1_0(events: Iterable[Event]) -> str:
    """What a link of 1.0.0 holds: a hash of the encoded events, which even rewording changes."""
    return sha256(b"".join(map(_encoded_as_in_1_0, events))).hexdigest()[:12]


def _encoded_as_in_1_0(event: Event) -> bytes:
    if type(event) is ConfigChanged:
        settings = asdict(event.config)
        settings_of_1_0 = {name: settings[name] for name in settings if name in SETTINGS_OF_1_0}
        event = replace(event, config=settings_of_1_0)
    return msgpack.encode(event)
