"""Validates user input before anything is changed: actions, commands and paths.

The returned values have Python's own types, so that a NumPy number or a pandas string leaves the
same bytes as one that was typed.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from collections.abc import Set as AbstractSet
from itertools import chain
from os import PathLike
from pathlib import Path
from typing import Any

from msgspec import UNSET
from msgspec.structs import astuple, fields, replace

from raftcore._support.reprs import member_name, short_repr
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.basic_types import Address, is_client_name, is_server_name
from raftcore.vocabulary.commands import (
    EXAMPLES,
    MAX_KEY_BYTES,
    MAX_VALUE_BYTES,
    VERBS,
    Call,
    Command,
    Get,
    OpenSession,
    ReadMode,
    Set,
    size_bytes,
)
from raftcore.vocabulary.config import MAX_COUNT, Config
from raftcore.vocabulary.custom_rule import SERVER_CLASS, CustomRule
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.errors import CommandError, ConfigError
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.scalars import (
    LONGEST_MS,
    as_bool,
    as_float,
    as_int,
    check_count,
    check_probability,
)
from raftcore.vocabulary.server_names import plain_name

TIMING = act.SetConfig.__struct_fields__[1:]
"""The fields of Config that can change during a run."""


# ---- commands


def check_command(command: Command) -> Command:
    """Return the command, or raise CommandError if it is invalid or not meant for clients."""
    # shortcuts for the two most frequent commands
    if (
        type(command) is Set
        and _is_short_ascii(command.key, MAX_KEY_BYTES)
        and _is_short_ascii(command.value, MAX_VALUE_BYTES)
    ):
        return command
    if (
        type(command) is Get
        and _is_short_ascii(command.key, MAX_KEY_BYTES)
        and command.mode is None
    ):
        return command
    if isinstance(command, OpenSession):
        raise CommandError(
            "a client opens a session automatically when it needs one; give it the command that "
            "you want it to run"
        )
    if isinstance(command, Call):
        return _check_call(command)
    if type(command) not in VERBS.values():
        raise CommandError(
            f"{short_repr(command)} is not a command; give one such as Set('x', '1'), or pass "
            f"its text to a client's run: {EXAMPLES}"
        )
    checked = type(command)(*map(_check_field, command.__struct_fields__, astuple(command)))
    if not checked.key:
        raise CommandError(f"the key is empty; write one: {command.verb.example}")
    return checked


def _check_call(call: Call) -> Call:
    name = _check_field("verb", call.name)
    if not name.isidentifier() or size_bytes(name) > MAX_KEY_BYTES:
        raise CommandError(f"{short_repr(name)} is not a verb; give the name of your function")
    if not isinstance(call.arguments, tuple | list):
        raise CommandError(
            f"the arguments {short_repr(call.arguments)} must be a tuple, such as ('ada', '30')"
        )
    arguments = tuple(_check_field("argument", argument) for argument in call.arguments)
    _check_field("list of arguments", " ".join(arguments))
    return Call(name.upper(), arguments)


def _is_short_ascii(text: object, limit_bytes: int) -> bool:
    return type(text) is str and text.isascii() and 0 < len(text) <= limit_bytes


def _check_mode(mode: object) -> ReadMode | None:
    if mode is not None and not isinstance(mode, ReadMode):
        modes = ", ".join(map(member_name, ReadMode))
        raise CommandError(f"{short_repr(mode)} is not a read mode; give one of {modes}, or None")
    return mode


def _check_field(field: str, text: object) -> Any:
    if field == "mode":
        return _check_mode(text)
    if field == "expected" and text is None:
        return None
    name = "expected value" if field == "expected" else field
    limit_bytes = MAX_KEY_BYTES if field == "key" else MAX_VALUE_BYTES
    if not isinstance(text, str):
        raise CommandError(
            f"the {name} {short_repr(text)} is not text; write {short_repr(text, show=str)!r}"
        )
    try:
        length_bytes = size_bytes(text)
    except UnicodeEncodeError as error:
        raise CommandError(
            f"the {name} is not text: its character {error.start + 1} is half of a surrogate pair"
        ) from None
    if length_bytes > limit_bytes:
        raise CommandError(
            f"the {name} is {length_bytes:,} bytes long; the limit is {limit_bytes:,}"
        )
    return str.__str__(text)


# ---- actions


def check_action(action: Action, at_ms: float | None = None) -> Action:
    """The action with normalised values.

    Raises ConfigError or CommandError if a value is never valid; names of servers are not checked.

    at_ms: a valid time in place of the action's own.
    """
    # a shortcut for the most frequent action
    if type(action) is act.Submit and type(action.client) is str and action.through is None:
        command = check_command(action.command)
        return act.Submit(
            check_time("act at", action.at_ms) if at_ms is None else at_ms, action.client, command
        )
    if type(action) not in ACTION_TYPES:
        raise ConfigError(
            f"{short_repr(action)} is not an action; "
            "give one such as raftcore.actions.Crash(at_ms, 'S1')"
        )
    check = _CHECKS.get(type(action))
    changes = check(action) if check else {}
    for field in _NAME_FIELDS[type(action)]:
        value = getattr(action, field)
        if type(value) is not str and value is not None:
            changes[field] = plain_name(value)
    return replace(
        action, at_ms=check_time("act at", action.at_ms) if at_ms is None else at_ms, **changes
    )


def check_time(doing: str, ms: object) -> float:
    """The simulated time in milliseconds. Raises ConfigError.

    doing: the words that follow "can't" in the error, such as "act at".
    """
    time_ms = as_float(ms)
    if time_ms is None or not 0 <= time_ms <= LONGEST_MS:
        raise ConfigError(
            f"can't {doing} {short_repr(ms)} ms; give a finite number that is not negative, "
            f"at most {LONGEST_MS:g}"
        )
    return time_ms


def check_seeds(seeds: int | Iterable[int]) -> Iterator[int]:
    """The seeds to run: 0, 1, … for a number of seeds, or the given ones.

    Raises ConfigError; for a later seed, only when the iteration reaches it.
    """
    count = as_int(seeds)
    if count is not None:
        numbers = iter(range(count))
    elif isinstance(seeds, Iterable):
        numbers = iter(seeds)
    else:
        numbers = iter(())
    first = next(numbers, None)  # without any seeds, `check` refuses the None

    def check(number: object) -> int:
        seed = as_int(number)
        if seed is None:
            raise ConfigError(
                f"seeds={short_repr(seeds)} must be a number of seeds, 1 or more, "
                "or an iterable of whole numbers"
            )
        return seed

    return chain([check(first)], map(check, numbers))


def check_kinds(kinds: object) -> frozenset[type[Event]]:
    """The event types in a collection. Raises ConfigError."""
    found = as_list(kinds)
    if found is None or not all(
        isinstance(kind, type) and issubclass(kind, Event) for kind in found
    ):
        raise ConfigError(
            f"{short_repr(kinds)} is not a set of event types; write them in braces: "
            "{RoleChanged, Crashed}"
        )
    return frozenset(found)


def as_group(names: object) -> tuple[Address, ...]:
    """The names of a group; those of a set are sorted. Raises ConfigError."""
    found = as_list(names)
    if found is None:
        raise ConfigError(
            f'{short_repr(names)} is not a group of servers; write their names in braces: {{"S1", '
            f'"S2"}}'
        )
    members = tuple(map(plain_name, found))
    return tuple(sorted(members, key=str)) if isinstance(names, AbstractSet) else members


def check_server_arguments(method: str, servers: tuple[object, ...]) -> None:
    """Raise ConfigError unless a method such as `crash` got separate, different names."""
    if not servers:
        raise ConfigError(f'{method} needs the name of at least one server: {method}("S1")')
    for server in servers:
        if isinstance(server, list | tuple | set | frozenset):
            raise ConfigError(
                f"{method} takes each name as its own argument: {method}(*{short_repr(server)})"
            )
    names = [server for server in servers if isinstance(server, str)]
    for name in names:
        if names.count(name) > 1:
            raise ConfigError(f"{method} got {short_repr(name)} twice; name each server once")


def sorted_names(names: object) -> tuple[Address, ...]:
    """The names of a group, in order. Raises ConfigError."""
    return tuple(sorted(as_group(names), key=str))


def as_list(values: object) -> list[Any] | None:
    """The items of an iterable; None for text, and for a value that is not iterable.

    >>> as_list({1: 2}), as_list("S1"), as_list(5)
    ([1], None, None)
    """
    if isinstance(values, str | bytes) or not isinstance(values, Iterable):
        return None
    return list(values)


def names_in_action(action: Action) -> Iterator[tuple[str, object]]:
    """The names in an action, each with its kind: "server", "client" or "address" (either)."""
    match action:
        case act.Submit():
            yield "client", action.client
            if action.through is not None:
                yield "server", action.through
        case act.SetTimers():
            yield from (("server", name) for name in action.remaining_ms)
        case act.SetLink():
            yield from (("address", name) for name in (action.source, action.target))
        case act.Partition():
            yield from (("address", name) for members in action.groups for name in members)
        case act.ChangeMembership():
            yield from (("server", name) for name in (*action.voters, *action.learners))
        case act.TransferLeadership():
            yield "server", action.target
        case act.Heal() | act.SetConfig() | act.MessageAction() | act.SwapRules(server=None):
            return
        case act.StartWorkload() | act.StopWorkload() | act.StartNemesis() | act.StopNemesis():
            return
        case _:
            yield "server", action.server


def is_valid_name(kind: str, name: object) -> bool:
    """Whether the name has the right form for its kind, as `names_in_action` gives it."""
    if kind == "server":
        return is_server_name(name)
    if kind == "client":
        return is_client_name(name)
    return is_server_name(name) or is_client_name(name)


# ---- the checks of each kind of action, which return the fields that they have normalised


def _check_link(action: act.SetLink) -> dict[str, Any]:
    changes = given_fields(action, Link.__struct_fields__)
    link = Link(**({"delay_ms": (0.0, 0.0)} | changes))
    return {name: getattr(link, name) for name in changes}


def _check_disk(action: act.SetDisk) -> dict[str, Any]:
    changes = given_fields(action, DiskState.__struct_fields__)
    state = DiskState(**changes)
    return {name: getattr(state, name) for name in changes}


def _check_config(action: act.SetConfig) -> dict[str, Any]:
    changes = given_fields(action, TIMING)
    # These stand in for the settings that the action leaves out, and fit any valid change.
    others: dict[str, Any] = {"election_timeout_ms": (LONGEST_MS, LONGEST_MS), "heartbeat_ms": 1.0}
    config = Config(**(others | changes))
    return {name: getattr(config, name) for name in changes}


def changed_config(config: Config, action: act.SetConfig) -> Config:
    """The Config after this action. Raises ConfigError if it is inconsistent."""
    return replace(config, **given_fields(action, TIMING))


def given_fields(action: Action, names: Iterable[str]) -> dict[str, Any]:
    """The values of these fields of the action, without those that are unset."""
    return {name: getattr(action, name) for name in names if getattr(action, name) is not UNSET}


def _check_partition(action: act.Partition) -> dict[str, Any]:
    given_groups = as_list(action.groups)
    if given_groups is None:
        raise ConfigError(
            f'groups={short_repr(action.groups)} must be groups of servers, for example (("S1", '
            '"S2"), ("S3",))'
        )
    groups = tuple(map(as_group, given_groups))
    names = Counter(name for name in chain(*groups) if is_valid_name("address", name))
    for name, count in names.items():
        if count > 1:
            raise ConfigError(f"{name} is in two groups of the partition; name it once")
    if not any(groups):
        raise ConfigError(
            'a partition needs at least one non-empty group, for example {"S1", "S2"}; the '
            "remaining servers form another group"
        )
    return {"groups": groups}


def _check_membership(action: act.ChangeMembership) -> dict[str, Any]:
    return {"voters": as_group(action.voters), "learners": as_group(action.learners)}


def _check_clock_rate(action: act.SetClockRate) -> dict[str, Any]:
    rate = as_float(action.rate)
    if rate is None or not 0.01 <= rate <= 100:
        raise ConfigError(
            f"rate={short_repr(action.rate)} must be a number from 0.01 to 100; 1 is an accurate "
            "clock"
        )
    return {"rate": rate}


def _check_crash(action: act.Crash) -> dict[str, Any]:
    power_loss = as_bool(action.power_loss)
    if power_loss is None:
        raise ConfigError(
            f"power_loss={short_repr(action.power_loss)} must be True (the machine loses power) or "
            "False (only the process crashes)"
        )
    return {"power_loss": power_loss}


def _check_created(action: act.CreateServer) -> dict[str, Any]:
    if not is_server_name(action.server):
        raise ConfigError(
            f"{short_repr(action.server)} can't be a server's name; servers are named S1, S2 …"
        )
    return {}


def _check_timers(action: act.SetTimers) -> dict[str, Any]:
    given: object = action.remaining_ms
    if not isinstance(given, Mapping) or not given:
        raise ConfigError(
            f"remaining_ms={short_repr(given)} must map servers to times, for example "
            '{"S1": 20, "S2": 20}'
        )
    times = {
        plain_name(name): check_time(f"let the timer of {short_repr(name)} run for", ms)
        for name, ms in given.items()
    }
    return {"remaining_ms": dict(sorted(times.items(), key=lambda one: str(one[0])))}


def _check_message(action: act.MessageAction) -> dict[str, Any]:
    message = as_int(action.message)
    if message is None or not 1 <= message <= MAX_COUNT:
        raise ConfigError(
            f"message={short_repr(action.message)} must be the id of a message, such as 17; "
            "view.messages lists them"
        )
    return {"message": message}


def _check_swapped_rules(action: act.SwapRules) -> dict[str, Any]:
    given: object = action.rules
    if not isinstance(given, tuple) or not all(isinstance(rule, CustomRule) for rule in given):
        raise ConfigError(
            f"rules={short_repr(given)} must be a tuple of CustomRule; "
            "cluster.swap_rules(Rules(…)) creates them"
        )
    for rule in action.rules:
        if rule.server is not None or rule.rule == SERVER_CLASS:
            raise ConfigError(
                f"{short_repr(rule)} can't be swapped; it needs server=None and a rule such as "
                "'answer_request_vote'"
            )
    return {}


def _check_within(name: str, value: object, least: float, most: float, unit: str) -> float:
    number = as_float(value)
    if number is None or not least <= number <= most:
        raise ConfigError(f"{name}={short_repr(value)} must be from {least:g} to {most:g} {unit}")
    return number


def _check_workload(action: act.StartWorkload) -> dict[str, Any]:
    _check_within("clients", action.clients, 1, act.MAX_WORKLOAD_CLIENTS, "clients")
    _check_within("keys", action.keys, 1, 1e9, "keys")
    return {
        "clients": check_count("clients", action.clients),
        "rate": _check_within("rate", action.rate, 0.001, 100_000, "commands a second"),
        "read_share": check_probability("read_share", action.read_share),
        "keys": check_count("keys", action.keys),
        "requests": UNSET if action.requests is UNSET else _check_requests(action.requests),
        "programs": UNSET if action.programs is UNSET else _check_programs(action),
    }


def _check_programs(action: act.StartWorkload) -> tuple[str, ...]:
    names = as_list(action.programs)
    if not names or not all(isinstance(name, str) and name.isidentifier() for name in names):
        raise ConfigError(
            f"programs={short_repr(action.programs)} must be a list of names of client programs"
        )
    if action != act.StartWorkload(action.at_ms, action.clients, programs=action.programs):
        raise ConfigError(
            "client programs choose their own commands and pace; leave out requests, rate, "
            "read_share and keys"
        )
    if action.clients < len(names):
        raise ConfigError(
            f"clients={action.clients} must be at least {len(names)}, so that every program runs"
        )
    return tuple(map(str, names))


def _check_requests(given: object) -> tuple[Command, ...]:
    requests = as_list(given)
    if not requests:
        raise ConfigError(f"requests={short_repr(given)} must be a list of at least one command")
    return tuple(map(check_command, requests))


def _check_nemesis(action: act.StartNemesis) -> dict[str, Any]:
    kinds: list[object] = as_list(action.kinds) or [action.kinds]
    for kind in kinds:
        if not isinstance(kind, str) or kind not in act.FAULT_KINDS:
            raise ConfigError(
                f"{short_repr(kind)} is not a kind of fault; kinds must be one or more of "
                f"{', '.join(map(repr, act.FAULT_KINDS))}"
            )
    every_ms = _check_within("every_ms", action.every_ms, 1, LONGEST_MS, "ms")
    duration_ms = action.duration_ms
    if duration_ms is not None:
        duration_ms = _check_within(
            "duration_ms", duration_ms, 1, every_ms, "ms, which is every_ms"
        )
    return {
        "kinds": tuple(kind for kind in act.FAULT_KINDS if kind in kinds),
        "every_ms": every_ms,
        "duration_ms": duration_ms,
        "leader_share": check_probability("leader_share", action.leader_share),
    }


_CHECKS: Mapping[type, Callable[[Any], dict[str, Any]]] = {
    act.StartWorkload: _check_workload,
    act.StartNemesis: _check_nemesis,
    act.Crash: _check_crash,
    act.SetLink: _check_link,
    act.SetDisk: _check_disk,
    act.SetConfig: _check_config,
    act.Partition: _check_partition,
    act.ChangeMembership: _check_membership,
    act.SetClockRate: _check_clock_rate,
    act.CreateServer: _check_created,
    act.SwapRules: _check_swapped_rules,
    act.SetTimers: _check_timers,
    act.DropMessage: _check_message,
    act.DuplicateMessage: _check_message,
    act.HoldMessage: _check_message,
    act.ReleaseMessage: _check_message,
    act.DelayMessage: lambda action: (
        _check_message(action) | {"by_ms": check_time("delay a message by", action.by_ms)}
    ),
    act.Submit: lambda action: {"command": check_command(action.command)},
}

ACTION_TYPES = frozenset(Action.__args__)

_NAME_FIELDS = {
    kind: [field.name for field in fields(kind) if field.type in (str, str | None)]
    for kind in ACTION_TYPES
}
"""For each kind of action, the fields that hold the name of a server or a client."""


# ---- paths


def check_path(path: object) -> Path:
    """Convert to a Path and expand ~. Raises ConfigError."""
    if not isinstance(path, str | PathLike):
        raise ConfigError(
            f'{short_repr(path)} is not a path; give a string or a Path, for example "run.json"'
        )
    found = Path(path)
    # a name such as ~old.json is not a user's folder
    return found.expanduser() if found.parts[:1] == ("~",) else found
