"""Runs a user's application: custom commands, and invariants of the store.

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

from raftcore._support.arguments import takes_one_argument
from raftcore._support.code_use import code_run_by
from raftcore._support.console import Capture, unattended
from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import code_of, is_user_code, user_frame
from raftcore.arguments.advice import suggestion
from raftcore.arguments.scalars import as_bool
from raftcore.arguments.server_names import EVERY_SERVER
from raftcore.errors import CommandError, ConfigError, Refused, RuleError
from raftcore.statemachine.command_text import RESERVED_VERBS
from raftcore.statemachine.store import MissingKeyError, Store
from raftcore.user_code.applications.bytecode import is_silent_check
from raftcore.user_code.applications.parameters import Parameters
from raftcore.user_code.common.errors import safe_repr
from raftcore.user_code.common.names import name_rule
from raftcore.user_code.common.timeout import limited
from raftcore.vocabulary.basic_types import Index, ServerId, is_server_name
from raftcore.vocabulary.commands import Call, CallOutcome, Command, InvariantVerdict
from raftcore.vocabulary.custom_rule import CustomCommand
from raftcore.vocabulary.values import encode_value

Function: TypeAlias = Callable[..., Any]

type Functions = Sequence[Function] | Mapping[str, Function]
"""Functions under their own names, or under the keys of a dict."""

type AnyCommands = Functions | Mapping[ServerId, Functions] | None
type AnyInvariants = Functions | None

CommandsByServer: TypeAlias = Mapping[ServerId | None, Mapping[str, Function]]
"""The function of each verb on each server. None stands for every server."""

MAX_KEYS_SHOWN = 6
"""How many keys the sentence about a violated invariant quotes."""


# ---- the arguments of Cluster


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


def invariants_by_name(invariants: AnyInvariants) -> dict[str, Function]:
    """Normalize the `invariants` argument of a cluster. Raises ConfigError."""
    by_name = _by_name("invariants", invariants)
    for name, function in by_name.items():
        if not takes_one_argument(function):
            raise ConfigError(f"the invariant {name} must take only the store: def {name}(store)")
    return by_name


def _is_server_key(key: object) -> bool:
    return key == EVERY_SERVER or is_server_name(key)


def _by_verb(functions: object) -> dict[str, Function]:
    by_verb = {name.upper(): function for name, function in _by_name("commands", functions).items()}
    for verb in by_verb:
        if verb in RESERVED_VERBS:
            raise ConfigError(f"{verb} is a built-in command; give your function another name")
    return by_verb


def _by_name(argument: str, functions: object) -> dict[str, Function]:
    if isinstance(functions, Mapping):
        pairs = list(functions.items())
    elif isinstance(functions, list | tuple):
        pairs = [(getattr(function, "__name__", None), function) for function in functions]
    else:
        raise ConfigError(f"{argument}={short_repr(functions)} must be a list of functions")
    by_name: dict[str, Function] = {}
    for name, function in pairs:
        runs_later = (
            inspect.iscoroutinefunction(function)
            or inspect.isgeneratorfunction(function)
            or inspect.isasyncgenfunction(function)
        )
        if runs_later or not callable(function):
            raise ConfigError(
                f"{argument} must be functions without async or yield, not {short_repr(function)}"
            )
        if not isinstance(name, str) or not name.isidentifier():
            raise ConfigError(
                f"{short_repr(function)} needs a name of letters, digits and underscores; define "
                f'it with def, or pass {argument}={{"my_name": function}}'
            )
        if name.upper() in map(str.upper, by_name):
            raise ConfigError(f"two {argument} are named {name}; rename one of them")
        by_name[name] = function
    return by_name


def name_command(server: ServerId | None, verb: str, function: Function) -> CustomCommand:
    """Describe a command for a scenario. Raises ConfigError if its parameters are unsuitable."""
    docstring = inspect.getdoc(function) if inspect.isroutine(function) else None
    summary = (docstring or "").partition("\n")[0]
    return CustomCommand(
        name_rule(server, verb, function), Parameters(verb, function).hints, summary
    )


# ---- commands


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
            return CallOutcome(False, _one_line_text(refusal) or None)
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


# ---- invariants


class _Problem(Struct, frozen=True):
    """How an invariant fails. The text follows the invariant's name in a sentence."""

    text: str
    is_wrong_type: bool = False
    may_be_early: bool = False
    """Whether a correct invariant does this too, until the store is set up."""


class _InvariantCode(Struct, frozen=True):
    """The functions of the invariants. It is frozen, so savepoints share it."""

    by_name: Mapping[str, Function]
    originals: Mapping[str, Function]
    """The functions as the user wrote them, without the time limit."""


class StoreInvariants:
    """Checks the user's invariants once for each index, on the first server that applies it."""

    __slots__ = ("_checked_index", "_code", "_holds", "_holds_by_none", "_why_unchecked")

    def __init__(self, invariants: Mapping[str, Function], timeout_s: float) -> None:
        functions = {
            name: limited(function, timeout_s, f"the invariant {name}")
            for name, function in invariants.items()
        }
        self._code = _InvariantCode(functions, invariants)
        self._holds_by_none: set[str] = set()
        """The invariants that have run an assert or the like, so that None is a proper result."""
        self._why_unchecked: dict[str, str] = {}
        """What each invariant last did instead of giving its first verdict."""
        self._checked_index: Index = 0
        self._holds: dict[str, bool] = {}
        """The latest verdict of each invariant that has had one."""

    def __call__(
        self, kv_store: Mapping[str, str], index: Index, at_ms: float, changed_keys: set[str]
    ) -> list[InvariantVerdict]:
        """Check the invariants after the entry at `index`, and return the verdicts that changed."""
        if index <= self._checked_index:
            return []
        self._checked_index = index
        verdicts = []
        for name in self._code.by_name:
            store = Store(kv_store, index=index, now_ms=at_ms)
            problem = self._find_problem(name, store)
            if problem and problem.may_be_early and name not in self._holds:
                self._why_unchecked[name] = problem.text
                continue
            holds = problem is None
            if holds != self._holds.get(name):
                sentence = ""
                if problem:
                    sentence = self._sentence(name, problem, store, kv_store, changed_keys)
                verdicts.append(InvariantVerdict(name, holds, sentence))
                self._holds[name] = holds
        return verdicts

    def require_checked(self, has_answered: bool) -> None:
        """Raise RuleError if an invariant has no verdict after a call, or after any answer."""
        for name in self._code.by_name:
            if name in self._holds or not (has_answered or name in self._why_unchecked):
                continue
            reason = self._why_unchecked.get(name, "waits for the first change of the store")
            raise RuleError(f"the invariant {name} was never checked: it {reason}")

    def _find_problem(self, name: str, store: Store) -> _Problem | None:
        """Run an invariant, and return its problem, or None if it holds."""
        try:
            answer = self._code.by_name[name](store)
            if answer is not None:
                return _problem_of_answer(answer)
            if name in self._holds_by_none or self._runs_silent_check(name, store):
                self._holds_by_none.add(name)
                return None
        except RuleError:
            raise
        except Exception as error:  # noqa: BLE001  it is reported as a violation
            return _Problem(describe_error(error), may_be_early=isinstance(error, MissingKeyError))
        text = "returned None; `return` its condition, or end it with `return True` if it raises"
        return _Problem(text, is_wrong_type=True, may_be_early=True)

    def _runs_silent_check(self, name: str, store: Store) -> bool:
        """Whether the invariant asserts, or calls something that does for this store."""
        code = code_of(self._code.originals[name])
        if is_silent_check(code):
            return True
        # Watching every call would be slow, so this one is repeated, without its output.
        with unattended():
            codes = code_run_by(lambda: Capture().call(self._code.by_name[name], store))
        return is_silent_check(code, codes)

    def _sentence(
        self,
        name: str,
        problem: _Problem,
        store: Store,
        kv_store: Mapping[str, str],
        changed_keys: set[str],
    ) -> str:
        sentence = f"{name} {problem.text}"
        keys = [key for key in store.used_keys() if key in kv_store]
        if len(keys) > MAX_KEYS_SHOWN:  # the changed keys are the likely cause
            keys.sort(key=lambda key: key not in changed_keys)
        values = [f"{key} = {short_repr(kv_store[key], show=str)}" for key in keys[:MAX_KEYS_SHOWN]]
        if len(keys) > MAX_KEYS_SHOWN:
            values.append("…")
        if values:
            sentence += f", with {', '.join(values)}"
        if name not in self._holds and not problem.is_wrong_type:
            sentence += (
                ". This was its first check; if the store is not set up yet, make it return True "
                "until then"
            )
        return sentence


def _problem_of_answer(answer: object) -> _Problem | None:
    holds = as_bool(answer)
    if holds is None:
        answer_text = f"{_one_line_text(answer)} ({type(answer).__name__})"
        text = f"must return True, False or None, but returned {answer_text}"
        return _Problem(text, is_wrong_type=True)
    return None if holds else _Problem("returned False")


# ---- errors


def _one_line_text(value: object) -> str:
    """A value as valid text on one line, without memory addresses, which differ between calls."""
    text = safe_repr(value, show=str)
    return " ".join(text.encode(errors="replace").decode().split())


def describe_error(error: BaseException) -> str:
    """What a function raised, and at which line.

    This becomes part of the trace, so it names no file or cell: running a cell again renames it.
    """
    kind, place = kind_and_place(error)
    # the text of a RecursionError depends on the caller's stack
    message = "" if isinstance(error, RecursionError) else _one_line_text(error)
    description = f"raised {kind}: {message}" if message else f"raised {kind}"
    return f"{description} ({place})" if place else description


def kind_and_place(error: BaseException) -> tuple[str, str]:
    """The name of an exception, and the user's line that raised it or ""."""
    if isinstance(error, RecursionError):  # its line depends on the caller's stack
        return "RecursionError", ""
    kind = "KeyError" if isinstance(error, MissingKeyError) else type(error).__name__
    assert error.__traceback__
    frame = user_frame(error.__traceback__)
    code = frame.tb_frame.f_code
    if not is_user_code(code.co_filename):
        return kind, ""
    return kind, f"line {frame.tb_lineno}, in {code.co_name}"
