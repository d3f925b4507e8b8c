"""Runs a user's own commands.

An exception becomes a result, which is the same on every server. A timeout depends on the machine,
so it ends the run instead.

A verb is the name of a command in upper case. Servers may have different functions for one verb,
which are called its versions. A savepoint is a copy of a running simulation, from which a fork can
start. It shares frozen objects with the run instead of copying them.
"""

import inspect
import sys
from array import array
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, TypeAlias

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.advice import suggestion
from raftcore.arguments.server_names import EVERY_SERVER
from raftcore.errors import CommandError, ConfigError, Refused, RuleError
from raftcore.statemachine.command_text import RESERVED_VERBS
from raftcore.statemachine.store import Store
from raftcore.user_code.applications.functions import (
    Function,
    Functions,
    describe_error,
    functions_by_name,
    one_line_text,
)
from raftcore.user_code.applications.parameters import Parameters
from raftcore.user_code.common.names import name_rule
from raftcore.user_code.common.timeout import limited
from raftcore.vocabulary.basic_types import ServerId, is_server_name
from raftcore.vocabulary.commands import Call, CallOutcome, Command
from raftcore.vocabulary.custom_rule import CustomCommand
from raftcore.vocabulary.values import encode_value

type AnyCommands = Functions | Mapping[ServerId, Functions] | None

CommandsByServer: TypeAlias = Mapping[ServerId | None, Mapping[str, Function]]
"""The function of each verb on each server. None stands for every server."""


def commands_by_server(commands: AnyCommands) -> CommandsByServer:
    """Normalize the `commands` argument of a cluster. Raises ConfigError."""
    # `commands` has either the functions of all servers, or functions by server name or "*".
    is_by_server = isinstance(commands, Mapping) and any(map(_is_server_key, commands))
    functions_by_server: Any = commands if is_by_server else {EVERY_SERVER: commands}
    by_server = {}
    for server in sorted(functions_by_server, key=str):
        if not _is_server_key(server):
            raise ConfigError(
                f"{short_repr(server)} is not a server; give commands by server like this: "
                '{"*": [transfer], "S3": {"transfer": new_transfer}}'
            )
        if verbs := _by_verb(functions_by_server[server]):
            by_server[None if server == EVERY_SERVER else server] = verbs
    return by_server


def _is_server_key(key: object) -> bool:
    return key == EVERY_SERVER or is_server_name(key)


def _by_verb(functions: object) -> dict[str, Function]:
    by_verb = {
        name.upper(): function
        for name, function in functions_by_name("commands", functions).items()
    }
    for verb in by_verb:
        if verb in RESERVED_VERBS:
            raise ConfigError(f"{verb} is a built-in command; give your function another name")
    return by_verb


def name_command(server: ServerId | None, verb: str, function: Function) -> CustomCommand:
    """Describe a command for a scenario. Raises ConfigError if its parameters are unsuitable."""
    docstring = inspect.getdoc(function) if inspect.isroutine(function) else None
    summary = (docstring or "").partition("\n")[0]
    return CustomCommand(
        name_rule(server, verb, function), Parameters(verb, function).hints, summary
    )


class _CommandCode(Struct, frozen=True):
    """The function of a command. It is frozen, so savepoints share it."""

    title: str
    parameters: Parameters
    function: Function

    def run(self, store: Store, call: Call) -> CallOutcome:
        try:
            answer = self.function(store, *self.parameters.convert(call.arguments))
            value_text = None if answer is None else encode_value(answer)
            return CallOutcome(True, value_text, store.changes())
        except Refused as refusal:
            return CallOutcome(False, one_line_text(refusal) or None)
        except RuleError:
            raise
        except Exception as error:  # noqa: BLE001  the client gets it as the answer
            return CallOutcome(False, f"{call.name} {describe_error(error)}", raised=True)


class CommandFunction:
    """One version of a custom command, and its calls in one run."""

    __slots__ = ("calls", "code", "outcome_hashes")

    def __init__(self, verb: str, function: Function, timeout_s: float) -> None:
        title = f"the command {verb}"
        parameters = Parameters(verb, function)
        self.code = _CommandCode(title, parameters, limited(function, timeout_s, title))
        self.calls = 0
        self.outcome_hashes = array("q")
        """A hash of each outcome since the start or the savepoint.

        These let a fork be compared with its origin even if there is no trace.
        """

    def __call__(self, store: Store, call: Call) -> CallOutcome:
        """Run the function. Raises RuleError if it does not return."""
        outcome = self.code.run(store, call)
        self.calls += 1
        self.outcome_hashes.append(hash(outcome))
        changes = tuple((key, _intern(text)) for key, text in outcome.changes)
        return replace(outcome, value=_intern(outcome.value), changes=changes)

    def differs_from(self, other: CommandFunction) -> bool:
        """Whether any call had another outcome in `other`, which is this version in another run.

        Only the calls for which both runs have a hash are compared.
        """
        first_common_call = max(self.first_call, other.first_call)
        own_hashes = self.outcome_hashes[first_common_call - self.first_call :]
        other_hashes = other.outcome_hashes[first_common_call - other.first_call :]
        return own_hashes[: len(other_hashes)] != other_hashes[: len(own_hashes)]

    @property
    def first_call(self) -> int:
        """The number of the call with which `outcome_hashes` begins."""
        return self.calls - len(self.outcome_hashes)


def _intern(text: str | None) -> str | None:
    """A single shared copy of equal strings, so that the trace stores each only once."""
    return None if text is None else sys.intern(text)


class CommandSet:
    """The custom commands of all servers."""

    __slots__ = ("by_server",)

    def __init__(self, commands: CommandsByServer, timeout_s: float) -> None:
        self.by_server = {
            server: {
                verb: CommandFunction(verb, function, timeout_s) for verb, function in verbs.items()
            }
            for server, verbs in commands.items()
        }

    def empty_histories(self) -> list[tuple[object, object]]:
        """Each collection that grows with the run, and the empty one that a savepoint gets."""
        versions = [version for verbs in self.by_server.values() for version in verbs.values()]
        return [(version.outcome_hashes, array("q")) for version in versions]

    def of_server(self, server: ServerId) -> dict[str, CommandFunction]:
        """This server's version of each command."""
        common_commands = self.by_server.get(None, {})
        return common_commands | self.by_server.get(server, {})

    def differing_from(self, origin: CommandSet) -> dict[str, Function]:
        """The commands whose calls in this replay had other outcomes than in `origin`, by title."""
        functions_by_title = {}
        for server, verbs in self.by_server.items():
            for verb, version in verbs.items():
                if version.differs_from(origin.by_server[server][verb]):
                    functions_by_title[version.code.title] = version.code.function
        return functions_by_title

    def check_all(self, commands: Iterable[Command]) -> None:
        """Check each of these commands that is custom."""
        for command in commands:
            if isinstance(command, Call):
                self.check(command)

    def check(self, call: Call) -> None:
        """Raise CommandError unless some version of the command accepts these arguments."""
        self._try_versions(call.name, lambda parameters: parameters.convert(call.arguments))

    def bind(
        self, name: object, arguments: Sequence[object], keywords: Mapping[str, object]
    ) -> Call:
        """The command that calls a function with these Python arguments. Raises CommandError."""
        if not isinstance(name, str):
            example = getattr(name, "__name__", "transfer")
            raise CommandError(f"call needs the function's name; write call({example!r}, …)")
        verb = name.upper()
        texts = self._try_versions(verb, lambda parameters: parameters.bind(arguments, keywords))
        return Call(verb, texts)

    def _try_versions[T](self, verb: str, attempt: Callable[[Parameters], T]) -> T:
        """The result for the first version of a command that raises no CommandError."""
        versions = [verbs[verb] for verbs in self.by_server.values() if verb in verbs]
        if not versions:
            known_verbs = sorted({name for verbs in self.by_server.values() for name in verbs})
            hint = f" ({suggestion(verb, known_verbs)})" if known_verbs else ""
            raise CommandError(
                f"this cluster has no command {verb}{hint}; pass its function when you create the "
                f"cluster: Cluster(commands=[{verb.lower()}])"
            )
        errors = []
        for version in versions:
            try:
                return attempt(version.code.parameters)
            except CommandError as error:
                errors.append(error)
        raise errors[0]
