"""A scenario: Config, seed and actions.

The same scenario produces the same trace, byte for byte.

A gesture is one call or click of the user. It may take several actions, which Undo treats as one.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path

import msgspec
from msgspec import UNSET, Raw, Struct, UnsetType
from msgspec.structs import asdict, force_setattr, replace

from raftcore._support.atomic_files import save_atomically
from raftcore._support.natural_order import sorted_naturally
from raftcore._support.reprs import BriefTuple, numbered_lines, short_repr, shortened, summary
from raftcore.arguments.file_sizes import check_file_size
from raftcore.arguments.keywords import KeywordsOnly
from raftcore.arguments.paths import check_export_path, check_path
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import as_float, int_argument
from raftcore.arguments.server_names import store_plain_names
from raftcore.errors import CommandError, ConfigError, ControlError, FileError, describe_damage
from raftcore.formats.migrations.scenarios import (
    LAST_FILE_VERSION_OF_2_1,
    OLDEST_FILE_VERSION,
    is_file_of_1_x,
    migrate_scenario_file,
    with_former_guard,
    with_former_snapshots,
)
from raftcore.vocabulary.actions import (
    ACTION_TYPES,
    CHANGEABLE,
    Action,
    CreateServer,
    SetConfig,
    StartWorkload,
    changed_config,
    check_action,
    given_fields,
)
from raftcore.vocabulary.basic_types import ServerId, Term, is_server_name
from raftcore.vocabulary.config import Config, check_config, remembering
from raftcore.vocabulary.custom_rule import Application, CustomCommand, CustomRule
from raftcore.vocabulary.initial_logs import check_logs
from raftcore.vocabulary.regions import check_placement
from raftcore.vocabulary.times import is_same_time
from raftcore.vocabulary.validation import is_valid_name

MAX_SERVERS = 99
SMALL_CLUSTER = 9
"""The most servers that the lab draws, and that live clusters and the model checker can have."""
MAX_SEED_BITS = 256
LIVE_RUN_IS_UNIQUE = "a live run can't be repeated, so it can't be forked or turned into code"


@public_class
class Scenario(
    Struct, metaclass=KeywordsOnly, frozen=True, kw_only=True, forbid_unknown_fields=True
):
    """Everything that determines a run. `Cluster.from_scenario` repeats it.

    Files with unknown fields are refused, because those might affect the run.

    Attributes:
        size: The initial number of servers.
        seed: The integer from which all random choices follow.
        config: The initial settings.
        rules: The names of the custom rules.
        logs: The terms of each server's initial entries, such as `{"S1": "1 1 4"}`. No server knows
            of a leader or of a committed entry.
        term: The initial term, in which no server has voted. 0 means the latest term in `logs`.
        actions: The actions, in chronological order.
        live: Whether the run used real processes. Such a run can't be repeated.
        application: The names of the custom commands and invariants, if there are any.
        gestures: A number for each action, if a call or click took several: those have the same
            number. Only Undo and challenges use them, so `==` ignores them. They no longer apply
            if you add or remove actions.
    """

    __all__ = (
        "actions",
        "application",
        "commands",
        "config",
        "from_json",
        "gestures",
        "invariants",
        "live",
        "load",
        "logs",
        "programs",
        "rules",
        "save",
        "seed",
        "size",
        "term",
        "to_json",
        "until",
    )

    size: int
    seed: int
    config: Config = Config()
    rules: tuple[CustomRule, ...] = ()
    logs: Mapping[ServerId, str] = {}
    term: Term = 0
    actions: tuple[Action, ...] = ()
    live: bool = False
    application: Application | UnsetType = UNSET
    gestures: tuple[int, ...] | UnsetType = UNSET

    __hash__ = None  # type: ignore[assignment]  # `logs` is a dict

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Scenario):
            return NotImplemented
        own_fields = asdict(self)
        other_fields = asdict(other)
        del own_fields["gestures"]
        del other_fields["gestures"]
        return own_fields == other_fields

    def __ne__(self, other: object) -> bool:  # Struct's own method would compare all fields
        return not self == other

    @property
    def commands(self) -> tuple[CustomCommand, ...]:
        """The names and parameters of the custom commands, once for each version."""
        return () if self.application is UNSET else self.application.commands

    @property
    def invariants(self) -> tuple[CustomRule, ...]:
        """The names of the user's invariants."""
        return () if self.application is UNSET else self.application.invariants

    @property
    def programs(self) -> tuple[str, ...]:
        """The names of the client programs that the actions start, each once."""
        workloads = [action for action in self.actions if isinstance(action, StartWorkload)]
        return tuple(
            dict.fromkeys(name for workload in workloads for name in workload.programs or ())
        )

    @property
    def has_fates(self) -> bool:
        """Whether the run starts in a state in which the lab can tell which entries will survive.

        That needs Raft's own rules and a complete trace. A live run may lack events, because a
        server that is killed loses its last ones.
        """
        return not self.rules and not self.live

    def __post_init__(self) -> None:
        store_plain_names(self)
        size = int_argument("size", self.size)
        seed = int_argument("seed", self.seed)
        if size is None or not 1 <= size <= MAX_SERVERS:
            raise ConfigError(
                f"a cluster can't have {short_repr(self.size)} servers; choose 1 to "
                f"{MAX_SERVERS}, preferably an odd number"
            )
        if seed is None or seed.bit_length() > MAX_SEED_BITS:
            raise ConfigError(
                f"seed={short_repr(self.seed)} must be a whole number of at most "
                f"{MAX_SEED_BITS} bits"
            )
        force_setattr(self, "size", size)
        force_setattr(self, "seed", seed)
        logs, term = check_logs(self.logs, self.term, size)
        force_setattr(self, "logs", logs)
        force_setattr(self, "term", term)
        self._check_tuple("rules", frozenset({CustomRule}), "CustomRule")
        self._check_tuple("actions", ACTION_TYPES, "actions, for example (Crash(100.0, 'S1'),)")
        if self.gestures is not UNSET:
            self._check_tuple("gestures", frozenset({int}), "whole numbers, one for each action")
        if not isinstance(self.application, Application | UnsetType):
            raise ConfigError(
                f"application={short_repr(self.application)} must come from another scenario; "
                "pass your functions to Cluster.from_scenario(scenario, commands=[…])"
            )
        check_config(self.config)
        check_placement(self.config, size)

    def _check_tuple(self, field: str, item_types: frozenset[type], description: str) -> None:
        """Store a field as a tuple. Raises ConfigError if an item has another type."""
        values = getattr(self, field)
        if not isinstance(values, tuple | list) or not set(map(type, values)) <= item_types:
            raise ConfigError(f"{field}={short_repr(values)} must be a tuple of {description}")
        force_setattr(self, field, BriefTuple(values))

    def __repr__(self) -> str:
        heading = summary(self, "size", "seed", "config", actions=len(self.actions))
        return f"{heading}\n{numbered_lines(self.actions)}".rstrip()

    def until(self, at_ms: float, actions: int | None = None) -> Scenario:
        """Return a copy without the later actions.

        Args:
            at_ms: Keep the actions up to and including this simulated time.
            actions: The maximum number of actions to keep.
        """
        until_ms = as_float(at_ms)
        if until_ms is None:
            raise ConfigError(
                f"at_ms={short_repr(at_ms)} is not a time in a run; "
                "give simulated milliseconds since its start"
            )
        positions = [
            position
            for position, action in enumerate(self.actions[:actions])
            if action.at_ms <= until_ms or is_same_time(action.at_ms, until_ms)
        ]
        return select_actions(self, positions)

    @property
    def latest_config(self) -> Config:
        """The Config after all actions."""
        changes = {}
        for action in self.actions:
            if isinstance(action, SetConfig):
                changes.update(given_fields(check_action(action), CHANGEABLE))
        return replace(self.config, **changes) if changes else self.config

    # ---- files

    def to_json(self) -> str:
        """The scenario as JSON (schema: docs/use/reference/scenario.schema.json).

        Raises:
            ConfigError: An action is invalid, is out of order, or names an unknown server.
            CommandError: A command is invalid or too large.
        """
        scenario = replace(self, actions=check_scenario(self))
        compact_json = msgspec.json.encode(ScenarioFile(scenario=scenario))
        return msgspec.json.format(compact_json, indent=2).decode() + "\n"

    @classmethod
    def from_json(cls, text: str | bytes, name: str = "this text") -> Scenario:
        """Parse a scenario from JSON.

        Args:
            text: The output of `to_json`.
            name: What error messages call the text, such as a file name.

        Raises:
            FileError: The text is not a valid scenario.
            ConfigError: `text` is neither a string nor bytes.
        """
        if not isinstance(text, str | bytes):
            raise ConfigError(
                f"{short_repr(text)} is not the text of a scenario; pass a str or bytes, or pass "
                "a path to Scenario.load"
            )
        try:
            # some editors put a byte order mark at the beginning
            if isinstance(text, bytes):
                data = text.decode("utf-8-sig").encode()
            else:
                data = text.removeprefix("\ufeff").encode()
        except UnicodeError as error:
            raise FileError(f"{name} is not a scenario: it is not UTF-8 text ({error})") from None
        try:
            return _read(data, name)
        except RecursionError:
            raise FileError(
                f"{name} is not a scenario: its lists or objects are nested too deeply"
            ) from None

    def save(self, path: str | Path) -> None:
        """Write the scenario to a JSON file, atomically.

        Raises:
            FileError: The file is a saved recording. Nothing is written.
            OSError: The file can't be written.
        """
        text = self.to_json().encode()
        save_atomically(check_export_path(path), lambda file: file.write_bytes(text))

    @classmethod
    def load(cls, path: str | Path) -> Scenario:
        """Read a file that `save` wrote.

        Raises:
            FileError: The file is damaged, has another format, or comes from another version.
            ConfigError: The path is invalid.
            OSError: The file can't be read.
        """
        file = check_path(path)
        check_file_size(file, "a scenario", FORMAT.encode())
        contents = file.read_bytes()
        if contents.startswith(b"PAR1"):
            raise FileError(
                f"{path} is a Parquet file, and not a scenario; for a recording, use "
                "Recording.load(path), which has a `scenario`"
            )
        return cls.from_json(contents, str(path))


def number_gestures(gestures: Iterable[object]) -> tuple[int, ...] | UnsetType:
    """The value of `Scenario.gestures`, given the call or click behind each action.

    A gesture's number is the position of its first action. If no two actions share a gesture, the
    result is UNSET.

    >>> number_gestures("aabca"), number_gestures("abc")
    ((0, 0, 2, 3, 0), UNSET)
    """
    first_positions: dict[object, int] = {}
    numbers = []
    for position, gesture in enumerate(gestures):
        first_positions.setdefault(gesture, position)
        numbers.append(first_positions[gesture])
    has_shared_gesture = len(first_positions) < len(numbers)
    return tuple(numbers) if has_shared_gesture else UNSET


def gesture_numbers(scenario: Scenario) -> Sequence[int]:
    """The number of each action's gesture. If they are unknown, each action has its own."""
    if scenario.gestures is UNSET or len(scenario.gestures) != len(scenario.actions):
        return range(len(scenario.actions))
    return scenario.gestures


def select_actions(scenario: Scenario, positions: Sequence[int]) -> Scenario:
    """A copy with only the actions at these positions, which keep their gestures."""
    numbers = gesture_numbers(scenario)
    return replace(
        scenario,
        actions=tuple(scenario.actions[position] for position in positions),
        gestures=number_gestures(numbers[position] for position in positions),
    )


def check_repeatable(scenario: object) -> None:
    """Raise ConfigError if this is not a scenario, and ControlError if it comes from a live run."""
    if not isinstance(scenario, Scenario):
        raise ConfigError(
            f"{short_repr(scenario)} is not a scenario; give cluster.scenario, "
            "or Scenario.load(path)"
        )
    if scenario.live:
        raise ControlError(LIVE_RUN_IS_UNIQUE)


def check_scenario(scenario: Scenario) -> tuple[Action, ...]:
    """The actions with normalised values.

    Raises ConfigError or CommandError, naming the action, if one is invalid.

    Actions must be in chronological order and name only servers that exist by then.
    """
    servers = {f"S{number}" for number in range(1, scenario.size + 1)}
    previous_ms = 0.0
    actions = []
    # Quantiles and regions are left out, since each SetConfig would check these long lists again.
    config = replace(scenario.config, delay_quantiles=(), reply_delays_ms=(), late_replies_ms=())
    config = replace(config, regions=(), round_trips_ms=())
    for number, raw_action in enumerate(scenario.actions, 1):
        try:
            action = check_action(raw_action)
            if isinstance(action, SetConfig):
                config = changed_config(config, action)
        except (ConfigError, CommandError) as error:
            raise type(error)(
                f"action {number} ({type(raw_action).__name__} "
                f"at {short_repr(raw_action.at_ms)} ms): {error}"
            ) from None
        if action.at_ms < previous_ms:
            raise ConfigError(
                f"{_describe_action(number, action)} comes after one at {previous_ms:g} ms; "
                "actions must be in chronological order"
            )
        previous_ms = action.at_ms
        if isinstance(action, CreateServer):
            _add_server(servers, action.server, _describe_action(number, action))
        for kind, name in action.names():
            if not is_valid_name(kind, name) or (is_server_name(name) and name not in servers):
                hint = (
                    f"at that point the servers are {', '.join(sorted_naturally(servers))}, and "
                    "clients are named C1, C2 …"
                )
                raise ConfigError(
                    f"{_describe_action(number, action)} names {short_repr(name)}; {hint}"
                )
        actions.append(action)
    return tuple(actions)


def _describe_action(number: int, action: Action) -> str:
    return f"action {number} ({type(action).__name__} at {action.at_ms:g} ms)"


def _add_server(servers: set[str], name: str, description: str) -> None:
    if name not in servers and len(servers) == MAX_SERVERS:
        raise ConfigError(
            f"{description} can't create {name}: a cluster has at most {MAX_SERVERS} servers"
        )
    servers.add(name)


def _read(text: bytes, name: str) -> Scenario:
    try:
        header = msgspec.json.decode(text, type=_FileHeader)
    except msgspec.ValidationError:
        raise FileError(
            f"{name} is JSON, but not a scenario from this lab: a scenario begins with the format "
            f"{FORMAT!r}"
        ) from None
    except msgspec.DecodeError as error:
        raise FileError(f"{name} is not a scenario, or is incomplete: {shortened(error)}") from None
    if header.format != FORMAT:
        raise FileError(
            f"{name} has the format {short_repr(header.format)}, but a scenario has {FORMAT!r}"
        )
    if header.version > VERSION:
        raise FileError(
            f"{name} is a scenario of version {short_repr(header.version)}, but this lab reads "
            f"only up to version {VERSION}; load it with a newer lab"
        )
    if header.version < 1:
        raise FileError(
            f"{name} is a damaged scenario: there is no version {short_repr(header.version)}; "
            "versions start at 1"
        )
    if header.version < OLDEST_FILE_VERSION:
        raise FileError(
            f"{name} is a scenario of version {header.version}, which this lab no longer reads; "
            "load it with release 0.3.0, and save it again"
        )
    try:
        scenario = msgspec.json.decode(text, type=ScenarioFile).scenario
        settings = listed_settings(text)
        if is_file_of_1_x(header.version):
            scenario = migrate_scenario_file(scenario, settings, header.version, name)
        else:
            scenario = _with_default_settings(scenario, settings)
            scenario = with_former_guard(scenario, settings, header.version)
        if header.version <= LAST_FILE_VERSION_OF_2_1:
            scenario = with_former_snapshots(scenario)
        check_scenario(scenario)
    except (msgspec.ValidationError, ConfigError, CommandError) as error:
        raise FileError(f"{name} is a damaged scenario: {describe_damage(error)}") from None
    return scenario


def _with_default_settings(scenario: Scenario, listed_names: Collection[str]) -> Scenario:
    """Give the settings that a handwritten file leaves out the same defaults as `Config` does."""
    if len(listed_names) == len(Config.__struct_fields__):
        return replace(scenario, config=as_in_file(scenario.config))
    settings = {name: getattr(scenario.config, name) for name in listed_names}
    return replace(scenario, config=Config(**settings))


def as_in_file(config: Config) -> Config:
    """Mark the settings that a file or a link gives, so that migrations/tasks.py keeps them.

    A guard that is off is the plain default, and still follows a switch of `pre_vote`.
    """
    guard_names = ["leader_guard"] if config.leader_guard else []
    return remembering(config, ["fast_backtracking", *guard_names])


class _SettingsOfScenario(Struct):
    config: dict[str, Raw] = {}


class ScenarioHolder(Struct):
    """Any JSON object with a scenario, of which only the names of the settings are decoded."""

    scenario: _SettingsOfScenario


def listed_settings(text: bytes) -> Collection[str]:
    """The settings that a scenario file or a recording's header lists."""
    return msgspec.json.decode(text, type=ScenarioHolder).scenario.config


FORMAT = "raftlab scenario"
VERSION = 7


class _FileHeader(Struct):
    """The fields that files of every version have."""

    format: str
    version: int


class ScenarioFile(Struct, kw_only=True):
    """The contents of a scenario file."""

    format: str = FORMAT
    version: int = VERSION
    scenario: Scenario
