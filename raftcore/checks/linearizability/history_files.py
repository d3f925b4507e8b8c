"""Reads client histories from files: Jepsen's `history.edn`, the logs of Jepsen tests, and the
output of `run.to_edn`.

Each line is a call or an outcome (github.com/jepsen-io/jepsen, `jepsen.history`). Malformed and
misplaced lines raise an error, since an incomplete history would get a wrong verdict.
"""

import re
from codecs import BOM_UTF8
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from types import NoneType
from typing import Any, TypeAlias

from msgspec import UNSET, Struct, UnsetType
from msgspec.structs import replace

from raftcore.checks.linearizability.client_history import Operation
from raftcore.checks.linearizability.edn_parser import EdnError, Form, Keyword, parse_forms
from raftcore.checks.linearizability.models import Nil
from raftcore.checks.reference_kv import KeyCommand
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary.commands import Append, Cas, Delete, Get, Set
from raftcore.vocabulary.errors import FileError
from raftcore.vocabulary.keywords import shortened
from raftcore.vocabulary.validation import check_path

REGISTER_KEY = "register"
"""The key of the single register in a history without keys."""

_Op: TypeAlias = dict[Keyword, Any]
"""An operation as a map, like in Jepsen."""

_EDN_FORM = (
    "{:process 0, :type :invoke|:ok|:fail|:info, :f :read|:write|:cas|:append|:delete, :value 1}, "
    "with :key or [key value] for a map"
)
_LOG_FORM = (
    "INFO jepsen.util - PROCESS :invoke|:ok|:fail|:info :read|:write|:cas VALUE, "
    "where VALUE is nil, 1, [1 2] or :timed-out"
)

_VERBS: dict[str, type[KeyCommand]] = {
    "read": Get,
    "get": Get,
    "r": Get,
    "write": Set,
    "put": Set,
    "w": Set,
    "cas": Cas,
    "append": Append,
    "delete": Delete,
}
_TYPES = ("invoke", "ok", "fail", "info")
_WITH_RESULT = ((Append, "ok"), (Cas, "fail"))
"""The outcomes whose `:result` is the key's value.

In others, a Jepsen test may keep anything under this name.
"""
_NEMESIS, _TIMED_OUT = Keyword("nemesis"), Keyword("timed-out")
_MALFORMED = "is not a line of a history"
MAX_SHOWN = 80
"""The number of characters of a line that an error shows."""


class _JepsenOp(Struct, frozen=True):
    """A parsed operation.

    asked: the command, or only its type if an outcome does not repeat it. value: the key's value
    then.
    """

    process: str
    kind: str
    asked: KeyCommand | type[KeyCommand]
    value: str | UnsetType | None = UNSET


class _MalformedError(Exception):
    """A line is no operation, or does not fit the lines before it."""


def read_edn(path: str | Path, *, failed_cas_is_evidence: bool = False) -> tuple[Operation, ...]:
    """The client operations in a file of EDN maps, in the order of their calls: Jepsen's
    `history.edn` or the output of `run.to_edn`.

    The operations are on one register, or on a map with keys in `:key` or, as in
    jepsen.independent, in `:value [key value]`. Lines of the nemesis are ignored. An operation that
    ends with `:info` has no answer. A compare-and-set that ends with `:fail` did not happen, as in
    Jepsen and Knossos, and is left out, unless `:result` has the key's value. The value nil means
    that the key is absent.

    failed_cas_is_evidence: such a `:fail` means that the key had another value, as in porcupine's
    test data.

    Raises FileError with the line number, ConfigError if `path` is no path, and OSError.
    """
    history = _History(check_path(path), _EDN_FORM, failed_cas_is_evidence)
    history.absorb_maps()
    return history.operations()


def read_kv(path: str | Path) -> tuple[Operation, ...]:
    """Like `read_edn`, for a store in which an absent key has the value "", as in porcupine's test
    data.
    """
    history = _History(check_path(path), _EDN_FORM, False, empty_is_absent=True)
    history.absorb_maps()
    return history.operations()


def read_jepsen(path: str | Path, *, failed_cas_is_evidence: bool = False) -> tuple[Operation, ...]:
    """Like `read_edn`, for the log of a Jepsen test, or for its `history.txt`.

    Other messages are ignored too.
    """
    history = _History(check_path(path), _LOG_FORM, failed_cas_is_evidence)
    history.absorb_log()
    return history.operations()


class _History:
    """Collects the operations of a file."""

    def __init__(
        self, path: Path, form: str, failed_cas_is_evidence: bool, empty_is_absent: bool = False
    ) -> None:
        self._path, self._form = path, form
        self._failed_cas_is_evidence, self._empty_is_absent = (
            failed_cas_is_evidence,
            empty_is_absent,
        )
        self._calls: dict[int, Operation] = {}  # by place in the file
        self._waiting: dict[str, int] = {}  # by process: the place of its unanswered call
        self._key_types: dict[str, type] = {}  # by text: the type that had this text
        self._value_types: dict[str, type] = {}
        self._has_keys: bool | None = None  # None before the first call
        self._place = 0

    def operations(self) -> tuple[Operation, ...]:
        return tuple(self._calls.values())

    # ---- files

    def absorb_maps(self) -> None:
        text = self._read()
        try:
            for form in parse_forms(text):
                for place, item in enumerate(
                    form.value if isinstance(form.value, tuple) else (form.value,)
                ):
                    try:
                        self._absorb(item)
                    except _MalformedError as error:
                        start = _offset_of_item(text, form, place)
                        raise self._refusal(
                            text.count("\n", 0, start) + 1,
                            text[start : start + MAX_SHOWN],
                            str(error),
                        ) from None
        except EdnError as error:
            start = text.rfind("\n", 0, error.offset) + 1
            number = text.count("\n", 0, start) + 1
            raise self._refusal(
                number, text[start : start + MAX_SHOWN], f"{_MALFORMED}: {error}"
            ) from None

    def absorb_log(self) -> None:
        is_continuation = False
        for number, line in enumerate(self._read().split("\n"), 1):
            if not line.strip():
                continue
            try:
                found = _in_log(line, is_continuation)
                if found is not None:
                    self._absorb(found)
            except EdnError as error:
                raise self._refusal(number, line, f"{_MALFORMED}: {error}") from None
            except _MalformedError as error:
                raise self._refusal(number, line, str(error)) from None
            is_continuation = found is None or bool(_REASON.search(line))

    def _read(self) -> str:
        data = self._path.read_bytes().removeprefix(BOM_UTF8)
        try:
            return data.decode()
        except UnicodeDecodeError as error:
            # replacement characters would make different values equal
            start = data.rfind(b"\n", 0, error.start) + 1
            begin = data[start : start + MAX_SHOWN].decode(errors="replace")
            raise self._refusal(data.count(b"\n", 0, start) + 1, begin, "is no UTF-8") from None

    def _refusal(self, line: int, begin: str, why: str) -> FileError:
        shown = begin.partition("\n")[0][:MAX_SHOWN]
        return FileError(f"{self._path.name}, line {line}: {shown!r} {why}; a line is {self._form}")

    # ---- operations

    def _absorb(self, op: Any) -> None:
        """Take in a call or an outcome. Operations of the nemesis are ignored."""
        fields = {key.name: value for key, value in op.items()} if isinstance(op, dict) else {}
        if fields.get("process") == _NEMESIS:
            return
        self._place += 1
        self._apply(self._parse(fields))

    def _apply(self, op: _JepsenOp) -> None:
        if op.kind == "invoke":
            if op.process in self._waiting:
                raise _MalformedError(
                    f"is a second call of process {shortened(op.process)}, "
                    "whose first call has no answer yet"
                )
            if isinstance(op.asked, type):
                raise _MalformedError("is a call without a complete command")
            self._waiting[op.process] = self._place
            self._calls[self._place] = Operation(op.process, op.asked, self._place)
            return
        if op.process not in self._waiting:
            raise _MalformedError(
                f"is an answer to process {shortened(op.process)}, which has no pending call"
            )
        call = self._waiting.pop(op.process)
        asked = self._calls[call]
        if op.asked not in (asked.command, type(asked.command)):
            raise _MalformedError(
                f"does not match the call of process {shortened(op.process)}: "
                f"{shortened(format_command(asked.command))}"
            )
        if op.kind == "fail" and isinstance(asked.command, Cas) and not self._is_evidence(op):
            del self._calls[call]
        elif op.kind != "info":
            self._calls[call] = replace(
                asked, ended=self._place, ok=op.kind == "ok", value=op.value
            )

    def _is_evidence(self, failed: _JepsenOp) -> bool:
        return failed.value is not UNSET or (
            self._failed_cas_is_evidence and not isinstance(failed.asked, type)
        )

    def _parse(self, op: dict[str, Any]) -> _JepsenOp:
        process, kind, verb = op.get("process"), op.get("type"), op.get("f")
        if (
            type(process) not in (int, Keyword)
            or not isinstance(kind, Keyword)
            or kind.name not in _TYPES
            or not isinstance(verb, Keyword)
        ):
            raise _MalformedError(_MALFORMED)
        if verb.name == "txn":
            raise _MalformedError("is a transaction; only operations on one key are supported")
        if verb.name not in _VERBS:
            raise _MalformedError(f"has the unknown operation {shortened(verb)}")
        command = _VERBS[verb.name]
        key, value = self._key_and_value(op, command)
        if kind.name == "invoke":
            self._check_keys(key is not None)
        key = REGISTER_KEY if key is None else key
        if value == _TIMED_OUT or (
            isinstance(value, Keyword | NoneType) and kind.name in ("fail", "info")
        ):
            if kind.name == "ok":
                raise _MalformedError(_MALFORMED)
            # an outcome with a reason, such as :timed-out
            return _JepsenOp(str(process), kind.name, command)
        if command is Set and "value" not in op:  # more probably a mistake than a write of nil
            raise _MalformedError(_MALFORMED)
        asked = self._command(command, key, value)
        if command is Get and kind.name == "ok":
            return _JepsenOp(str(process), kind.name, asked, self._held(value))
        has_result = (command, kind.name) in _WITH_RESULT and type(op.get("result", UNSET)) in (
            str,
            int,
            float,
            NoneType,
        )
        return _JepsenOp(
            str(process), kind.name, asked, self._held(op["result"]) if has_result else UNSET
        )

    def _check_keys(self, has_key: bool) -> None:
        """Either all calls have a key or none.

        Otherwise a key is where it is not looked for, and the verdict would be wrong.
        """
        if self._has_keys not in (None, has_key):
            raise _MalformedError(f"has {'a' if has_key else 'no'} key, unlike the calls before it")
        self._has_keys = has_key

    def _key_and_value(
        self, op: dict[str, Any], command: type[KeyCommand]
    ) -> tuple[str | None, Any]:
        value = op.get("value")
        if "key" in op:
            return self._as_text(op["key"], self._key_types), value
        key, inner = _pair(value) or (None, None)
        if key is not None and (command is not Cas or isinstance(inner, tuple) or self._has_keys):
            return self._as_text(key, self._key_types), inner
        return None, value

    def _command(self, command: type[KeyCommand], key: str, value: Any) -> KeyCommand:
        if command is Get:
            return Get(key)
        if command is Delete:
            return Delete(key)
        if command is Cas:
            pair = _pair(value)
            if pair is None:
                raise _MalformedError(_MALFORMED)
            return Cas(key, *map(self._value_or_nil, pair))
        if command is Set and value is None:
            return Set(key, self._value_or_nil(value))
        text = self._as_text(value, self._value_types)
        # writing "" deletes the key, and appending "" only reads it
        if self._empty_is_absent and not text:
            return Delete(key) if command is Set else Get(key)
        return Set(key, text) if command is Set else Append(key, text)

    def _value_or_nil(self, value: Any) -> str:
        text = self._held(value)
        if text is not None:
            return text
        # it equals the text "nil", which no other value may therefore be
        self._as_text(Nil.NIL, self._value_types)
        return Nil.NIL

    def _held(self, value: Any) -> str | None:
        """The value of a key; None if it is absent."""
        text = None if value is None else self._as_text(value, self._value_types)
        return None if self._empty_is_absent and not text else text

    def _as_text(self, value: Any, types: dict[str, type]) -> str:
        """A key or value as text.

        Raises if two different ones have the same text. types: by text, those of its kind so far.
        """
        if not isinstance(value, str | int | float | Keyword):  # bool is a subclass of int
            raise _MalformedError(_MALFORMED)
        text = str(value).lower() if isinstance(value, bool) else str(value)
        if types.setdefault(text, type(value)) is not type(value):
            raise _MalformedError(
                f"has {shortened(text)} both as a text and as a number, keyword or nil; "
                "they can't be told apart"
            )
        return text


def _offset_of_item(text: str, form: Form, place: int) -> int:
    """Where an operation begins. A form is one operation, or a collection of them."""
    if not isinstance(form.value, tuple):
        return form.begin
    inside = form.begin + (2 if text.startswith("#{", form.begin) else 1)
    return inside + next(islice(parse_forms(text[inside : form.end - 1]), place, None)).begin


def _pair(value: Any) -> tuple[Any, Any] | None:
    return value if isinstance(value, tuple) and len(value) == 2 else None


# ---- logs

_HEADERS = (
    r"(?P<level>[A-Z]+) \s+ (?P<logger>[\w.$-]+) \s+ - \s+",
    r"(?P<level>[A-Z]+) \s+ \[[\d\-: ,.]+\] \s+ .{0,200}? \s - \s+ (?P<logger>[\w.$-]+) \s+",
    (
        r"\d{4}-\d\d-\d\d [ T] [\d:,.]++ \S*+ \s+ (?P<level>[A-Z]+) \s+ \[[^\]]{0,200}\] \s+ "
        r"(?P<logger>[\w.$-]+) : \s*"
    ),
)
"""The beginning of a line in the log4j patterns of Jepsen 0.0, 0.1 and 0.2."""
_BEGINS = [re.compile(rf"\s* {header} (?P<rest>.*)", re.VERBOSE | re.DOTALL) for header in _HEADERS]
_OPERATION = re.compile(r"(\d+|:[\w-]+) \s+ :(invoke|ok|fail|info) \s", re.VERBOSE)
_BROKEN_OPERATION = re.compile(
    r"^\d+ \s+ (\S+ \t)? : | (?<!\S) \d+ \s+ :(invoke|ok|fail|info) \s+ (:|$)", re.VERBOSE
)
"""A line without a known header that is no continuation: it begins like a line of history.txt, or
has an operation after other text.
"""
_OPERATION_LOGGERS = ("jepsen.util", "jepsen.print")
_OTHER_MESSAGE = re.compile(r"[A-Za-z] (?! .* \s:(invoke|ok|fail|info)\b )", re.VERBOSE)
"""What these loggers write besides operations, such as "Waiting for port 2379"."""
_REASON = re.compile(r"\t:(ok|fail|info) \t[^\t]++ \t[^\t]++ \t", re.VERBOSE)
"""An outcome with a reason after its value.

Jepsen writes that unquoted, so the message of an exception may continue in the next lines.
"""
_FIELDS = ("process", "type", "f", "value")


def _in_log(line: str, is_continuation: bool) -> _Op | None:
    """The operation in a line of a log; None for other messages.

    is_continuation: the text of the previous line may go on.
    """
    match = next(filter(None, (begin.match(line) for begin in _BEGINS)), None)
    rest = match["rest"] if match else line  # history.txt has operations only
    if not _OPERATION.match(rest):
        has_operations = (
            match and match["logger"] in _OPERATION_LOGGERS and match["level"] == "INFO"
        )
        is_cut_off = (
            has_operations and not _OTHER_MESSAGE.match(rest)
            if match
            else _BROKEN_OPERATION.search(line)
        )
        # a continuation is a stack trace, for example
        if is_cut_off or not (match or is_continuation):
            raise _MalformedError(_MALFORMED)
        return None
    if rest.split(maxsplit=1)[0] == str(_NEMESIS):  # its value need not be EDN
        return {Keyword("process"): _NEMESIS}
    values = _first_values(rest)
    if len(values) != len(_FIELDS):
        raise _MalformedError(_MALFORMED)
    return {Keyword(name): value for name, value in zip(_FIELDS, values, strict=True)}


def _first_values(rest: str) -> list[Any]:
    """The first values in a line. The reason for a failure may follow, as EDN or as plain text."""
    found: Iterator[Any] = (form.value for form in parse_forms(rest))
    return [value for _, value in zip(_FIELDS, found, strict=False)]
