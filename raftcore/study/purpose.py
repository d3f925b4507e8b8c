"""What the rows of a campaign were made with. A dataset is continued only with the same functions, settings and rules."""

import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from hashlib import sha256
from importlib import import_module
from inspect import getclosurevars, getsource
from linecache import getline
from types import CodeType, FunctionType, MethodType, ModuleType, SimpleNamespace

from msgspec import Struct, structs

from raftcore.study.parameters import Named, Point
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.source_lines import all_instructions, global_names, is_user_code

LONGEST_TEXT = 100_000
"""Each file of a dataset holds the texts, so a longer one is replaced by its hash."""


def purpose_of(run: object, measure: object, parameters: Sequence[Point], tables: Iterable[str]) -> dict[str, str]:
    """What tells whether a dataset belongs to a campaign: it does if nothing that both have differs.

    Of the parameters, these are the names, and each value that has a name, since its column does not show it.
    """
    values = {f"{name}={value.name}": value.value for point in parameters for name, value in point.items() if isinstance(value, Named)}
    texts = {name: source_of(value) for name, value in {"run": run, "measure": measure, **values}.items()}
    return texts | {"parameters": ", ".join(sorted(parameters[0])), "tables": ", ".join(tables)}


def source_of(value: object) -> str:
    """A text that differs if the value does, or the user's code that it consists of and uses. It is the same in each process."""
    text = _Description().of(value)
    return text if len(text) <= LONGEST_TEXT else sha256(ascii(text).encode()).hexdigest()


class _Description:
    """Describes each function and class once, and ends where objects contain each other."""

    def __init__(self) -> None:
        self._described: dict[int, object] = {}

    def of(self, value: object) -> str:
        if type(value) is float:  # only for speed: an array may have millions
            return repr(value)
        if id(value) in self._described:
            return getattr(value, "__qualname__", "…")
        parts = _parts(value)
        if parts is None:
            return short_repr(value, sys.maxsize)
        self._described[id(value)] = value
        texts = [self.of(part) for part in parts]
        if not isinstance(value, FunctionType | type):
            del self._described[id(value)]
        return f"{type(value).__name__}({', '.join(sorted(texts) if isinstance(value, set | frozenset) else texts)})"


def _parts(value: object) -> Iterable[object] | None:
    """What the value consists of; None if its `repr` says everything."""
    match value:
        case list() | tuple() | set() | frozenset():
            return value
        case Mapping():
            return value.items()
        case partial():
            return value.func, value.args, value.keywords
        case ModuleType():
            file = getattr(value, "__file__", None)
            return value.__name__, _attributes(value) if file and is_user_code(file) else None
        case SimpleNamespace():
            return [vars(value)]
        case property():
            return value.fget, value.fset
        case MethodType():
            return value.__func__, value.__self__
        case FunctionType() if is_user_code(value.__code__.co_filename):
            used = {name: it for name, it in global_names(value) if it is not None} | dict(_imports(value.__code__))
            return _text_of(value.__code__), value.__defaults__, value.__kwdefaults__, getclosurevars(value).nonlocals, used
        case _ if hasattr(value, "__wrapped__"):  # by a library's decorator, such as `functools.cache`
            return [value.__wrapped__]
        case FunctionType():
            return value.__module__, value.__qualname__
        case type() if _is_of_user(value):
            return value.__bases__, _attributes(value)
        case Struct():
            return type(value), structs.asdict(value)
        case _ if _is_of_user(type(value)):
            return type(value), value.__getstate__()
    for convert in ("to_dict", "tolist"):  # of pandas and numpy, whose `repr` leaves out most of a long table
        if callable(getattr(type(value), convert, None)):
            return [getattr(value, convert)()]
    return None


def _attributes(value: ModuleType | type) -> dict[str, object]:
    """What a user's module or class defines."""
    return {name: it for name, it in vars(value).items() if isinstance(it, FunctionType) or not name.startswith("__")}


def _imports(code: CodeType) -> Iterator[tuple[str, object]]:
    """The modules that a function imports itself."""
    for step in all_instructions(code):
        if step.opname == "IMPORT_NAME":
            with suppress(ImportError, ValueError):  # the function may handle that, or import relatively
                yield step.argval, import_module(step.argval)


def _is_of_user(kind: type) -> bool:
    """Whether a class is written by a user."""
    file = getattr(sys.modules.get(kind.__module__), "__file__", None)
    return kind.__module__ == "__main__" or (file is not None and is_user_code(file))


def _text_of(code: CodeType) -> str:
    """The source text of a function; its name if there is none.

    Of a lambda, only what it returns: the rest of its line may be a call with more seeds next time.
    """
    try:
        text = getsource(code)
    except OSError:
        return code.co_name
    places = [(line, column or 0, end_line, end) for line, end_line, column, end in code.co_positions() if line and end_line and end]
    if code.co_name != "<lambda>" or not places:
        return text
    (first, begin), (last, end) = min(place[:2] for place in places), max(place[2:] for place in places)
    lines = [getline(code.co_filename, line).encode() for line in range(first, last + 1)]
    lines[-1] = lines[-1][:end]  # first, since it may be the same line
    return b"".join([lines[0][begin:], *lines[1:]]).decode()
