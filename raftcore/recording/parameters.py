"""The parameters of a run, by which the tables of several runs are told apart.

A setting that did not hold everywhere and throughout becomes a text that lists its changes. With
its first value, `groupby` would merge different runs, and with NaN it would drop them.
"""

from collections import defaultdict
from enum import Enum
from hashlib import sha256
from typing import TypeAlias

from msgspec import Struct
from msgspec.structs import asdict

from raftcore.recording.event_rows import EventRows
from raftcore.vocabulary.config import SIMULATED_ONLY
from raftcore.vocabulary.events import ConfigChanged, Created, DiskChanged, LinkChanged, MessageSent
from raftcore.vocabulary.scenario import Scenario

Parameters: TypeAlias = dict[str, int | float | str]

MAX_LISTED_CHANGES = 3


def run_parameters(scenario: Scenario, rows: EventRows) -> Parameters:
    """See `Recording.parameters`."""
    sent = rows.where(MessageSent)
    first_message = sent[0] if len(sent) else len(rows)
    settings = _Settings(_flat(scenario.config))
    for position, event in rows.events(ConfigChanged, LinkChanged, DiskChanged, Created):
        match event:
            case ConfigChanged() if event.at_ms == 0 and position < first_message:
                settings.initial = settings.current = _flat(event.config)
            case ConfigChanged():
                settings.change_everywhere(event.at_ms, _flat(event.config))
            case LinkChanged():
                link = f"{event.source}->{event.target}"
                settings.change_on(link, event.at_ms, _flat(event.link))
            case DiskChanged():
                settings.change_on(event.server, event.at_ms, _flat(event.disk))
            case Created():  # with a new disk
                settings.change_on(event.server, event.at_ms, settings.current)

    parameters: Parameters = {"size": scenario.size, "seed": scenario.seed, **settings.initial}
    if scenario.live:
        for name in parameters:
            if name.startswith(("seed", *SIMULATED_ONLY)):
                parameters[name] = "live"
    for name, changes in settings.changes.items():
        parameters[name] = f"{parameters[name]}, then {_listed(changes)}"
    return parameters


class _Settings:
    """Collects the changes of each parameter, in words."""

    def __init__(self, initial: Parameters) -> None:
        self.initial = initial
        self.current = initial
        self.changes: dict[str, list[str]] = defaultdict(list)
        self._overrides: dict[str, Parameters] = defaultdict(dict)
        """For each link or disk, the values that differ from the cluster's."""

    def change_everywhere(self, at_ms: float, values: Parameters) -> None:
        for name, value in values.items():
            if value != self.current[name]:
                self.changes[name].append(f"{value} from {at_ms:.10g} ms")
        self.current = values

    def change_on(self, place: str, at_ms: float, values: Parameters) -> None:
        overrides = self._overrides[place]
        for name in values.keys() & self.current.keys():
            value = values[name]
            before = overrides.pop(name, self.current[name])
            if value != before:
                self.changes[name].append(f"{value} on {place} from {at_ms:.10g} ms")
            if value != self.current[name]:
                overrides[name] = value


def _listed(changes: list[str]) -> str:
    """The first few changes. A digest of all of them keeps different runs apart."""
    text = ", ".join(changes[:MAX_LISTED_CHANGES])
    if len(changes) <= MAX_LISTED_CHANGES:
        return text
    digest = sha256(", ".join(changes).encode()).hexdigest()[:12]
    return f"{text} and {len(changes) - MAX_LISTED_CHANGES} more ({digest})"


def _flat(settings: Struct) -> Parameters:
    """The fields of a Config, a link or a disk, as values that fit into a table's cells."""
    flat: Parameters = {}
    for name, value in asdict(settings).items():
        if name in ("delay_quantiles", "reply_delays_ms", "late_replies_ms"):
            flat[name] = " ".join(map(str, value))
        elif isinstance(value, tuple):
            flat[f"{name}_min"], flat[f"{name}_max"] = value
        else:
            flat[name] = value.value if isinstance(value, Enum) else value
    return flat
