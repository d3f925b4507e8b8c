"""The parameters of a custom command, and how its arguments become text and back.

Arguments are stored as text, in the encoding of vocabulary/values.py: JSON, except that most
strings have no quotes. A word is one such argument of a command, as in `TRANSFER ada bo 30`.
"""

import inspect
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import reduce
from inspect import Parameter
from math import isfinite
from operator import or_
from typing import Annotated, Any, NewType, TypeAliasType, Union, get_args, get_origin

import msgspec

from raftcore._support.reprs import short_repr
from raftcore._support.signatures import SENTINEL, evaluate_hint, signature_of
from raftcore.arguments.scalars import is_whole_float
from raftcore.errors import UNREADABLE, CommandError, ConfigError
from raftcore.vocabulary.values import as_string, decode_value, encode_value

_POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)

_TYPE_NAMES = {
    str: "a string",
    int: "a whole number",
    float: "a number",
    bool: "true or false",
    list: "a list such as [1, 2]",
    dict: 'a dict such as {"a": 1}',
}


class Parameters:
    """The parameters of a custom command's function, after the first one, the store.

    Raises ConfigError if they can't be filled from the words of a typed command.
    """

    def __init__(self, verb: str, function: Callable[..., Any]) -> None:
        self._verb = verb
        parameters = _after_store(verb, function)
        self._signature = inspect.Signature(parameters)
        self._keyword_only = [
            name
            for name, parameter in signature_of(function).parameters.items()
            if parameter.kind is Parameter.KEYWORD_ONLY
        ]
        self._names = [parameter.name for parameter in parameters]
        self._types = [_type_of(verb, function, parameter) for parameter in parameters]
        self._required_count = sum(map(_is_required, parameters))
        self._is_variadic = any(
            parameter.kind is Parameter.VAR_POSITIONAL for parameter in parameters
        )
        self.hints = tuple(map(_hint, parameters))
        self._usage = " ".join([verb, *self.hints])
        first_name = next(iter(signature_of(function).parameters))
        if first_name != "store":  # The user may have left that parameter out.
            self._usage += f" (the function's first parameter, {first_name}, gets the store)"

    def bind(self, arguments: Sequence[object], keywords: Mapping[str, object]) -> tuple[str, ...]:
        """Encode Python arguments as texts that `convert` turns back. Raises CommandError."""
        texts = []
        for position, value in enumerate(self._by_position(arguments, keywords)):
            text = encode_value(value)
            parameter = min(position, len(self._names) - 1)  # extra arguments go to *args
            if not _has_type(decode_value(text), self._types[parameter]):
                raise self._wrong_type(parameter, value)
            texts.append(text)
        return tuple(texts)

    def convert(self, words: tuple[str, ...]) -> list[Any]:
        """The arguments for these words. Raises CommandError."""
        last = len(self._names) - 1
        has_too_many = len(words) > len(self._names) and not self._is_variadic
        if has_too_many or len(words) < self._required_count:
            amount = "many" if has_too_many else "few"
            raise CommandError(f"{self._verb} got too {amount} arguments; write {self._usage}")
        # Extra words all go to the last parameter, which is *args.
        return [self._argument(min(position, last), word) for position, word in enumerate(words)]

    def _by_position(
        self, arguments: Sequence[object], keywords: Mapping[str, object]
    ) -> tuple[object, ...]:
        """The arguments up to the last one that is given, with defaults for those in between."""
        for name in keywords:
            if name in self._keyword_only:
                raise CommandError(
                    f"the log holds arguments by position, so {self._verb} can't get its "
                    f"keyword-only parameter {name}; move it before the * in the function"
                )
        try:
            self._signature.bind_partial(*arguments, **keywords)  # names a misspelled keyword
            bound_arguments = self._signature.bind(*arguments, **keywords)
        except TypeError as error:
            raise CommandError(f"{self._verb}: {error}; the command is {self._usage}") from None
        bound_arguments.apply_defaults()
        count = max((self._names.index(name) + 1 for name in keywords), default=len(arguments))
        return bound_arguments.args[:count]

    def _argument(self, position: int, word: str) -> Any:
        try:
            return _convert(word, self._types[position])
        except (ValueError, *UNREADABLE):
            raise self._wrong_type(position, decode_value(word)) from None

    def _wrong_type(self, position: int, value: object) -> CommandError:
        kind = self._types[position]
        type_name = _TYPE_NAMES.get(kind) or inspect.formatannotation(kind)
        message = (
            f"{self._verb} needs {type_name} for {self._names[position]}, not {short_repr(value)}"
        )
        if kind is int and is_whole_float(value):
            message += "; that is a float, so convert it with int(…)"
        return CommandError(message)


def _has_type(value: object, kind: Any) -> bool:
    """Whether the value becomes this type without loss, as an int becomes a `float`."""
    try:
        converted = msgspec.convert(value, kind)
    except msgspec.ValidationError:
        return False
    as_json = msgspec.json.encode(converted, order="deterministic")
    return bool(msgspec.json.decode(as_json) == value)


def _convert(text: str, kind: Any) -> Any:
    """Convert an encoded argument to this type, or else parse it as a word that a user typed."""
    word = as_string(text)
    if kind is str or kind is int:
        return kind(word)
    if kind is float:
        if not isfinite(float(word)):
            raise ValueError(word)
        return float(word)
    with suppress(msgspec.ValidationError):
        return msgspec.convert(decode_value(text), kind)
    with suppress(msgspec.ValidationError):  # such as True, or 7 for `str | None`
        return msgspec.convert(word, kind, strict=False)
    return msgspec.json.decode(word, type=kind)  # a list or dict in quotes


def _after_store(verb: str, function: Callable[..., Any]) -> list[Parameter]:
    """The parameters that the words of a command fill."""
    try:
        parameters = list(signature_of(function).parameters.values())
    except ValueError:  # it is not written in Python
        parameters = []
    if not parameters or parameters[0].kind not in _POSITIONAL:
        raise ConfigError(f"{verb} must take the store first: def {verb.lower()}(store, …)")
    for parameter in parameters:
        if parameter.kind is Parameter.KEYWORD_ONLY and parameter.default is Parameter.empty:
            raise ConfigError(
                f"{verb} gets its arguments by position, so its keyword-only parameter "
                f"{parameter.name} needs a default; or move it before the *"
            )
    fillable_kinds = (*_POSITIONAL, Parameter.VAR_POSITIONAL)
    return [parameter for parameter in parameters[1:] if parameter.kind in fillable_kinds]


def _type_of(verb: str, function: Callable[..., Any], parameter: Parameter) -> Any:
    """A parameter's annotation, or else the type of its default, or else Any."""
    if parameter.annotation is Parameter.empty:
        return type(parameter.default) if type(parameter.default) in _TYPE_NAMES else Any
    kind = _plain_type(evaluate_hint(parameter.annotation, function))
    advice = "annotate it with str, int, float, bool, list or dict"
    try:
        # msgspec calls a type that it can't convert to a CustomType.
        if kind is object or not isinstance(
            msgspec.inspect.type_info(kind), msgspec.inspect.CustomType
        ):
            return kind | None if parameter.default is None else kind
    except NameError as error:
        advice = f"in the hint of one of its fields, {error}"
    except AttributeError, SyntaxError, TypeError, RecursionError:
        pass  # msgspec does not support the type
    raise ConfigError(
        f"{verb} can't convert text to {inspect.formatannotation(parameter.annotation)} for "
        f"{parameter.name}; {advice}"
    )


def _plain_type(kind: Any) -> Any:
    """The type without its other names, and without sentinels, which no word can stand for."""
    if isinstance(kind, TypeAliasType):
        return _plain_type(kind.__value__)
    if isinstance(kind, NewType):
        return _plain_type(kind.__supertype__)
    if get_origin(kind) is Annotated:
        return _plain_type(get_args(kind)[0])
    if get_origin(kind) is Union:
        members = [member for member in get_args(kind) if not isinstance(member, SENTINEL)]
        return reduce(or_, map(_plain_type, members)) if members else Any
    return kind


def _is_required(parameter: Parameter) -> bool:
    return parameter.kind in _POSITIONAL and parameter.default is Parameter.empty


def _hint(parameter: Parameter) -> str:
    if parameter.kind is Parameter.VAR_POSITIONAL:
        return f"[{parameter.name}…]"
    return parameter.name if _is_required(parameter) else f"[{parameter.name}]"
