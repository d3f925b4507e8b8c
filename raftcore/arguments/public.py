"""Gives all public modules, classes and functions the same helpful errors for users' mistakes.

They list only their public names, suggest a name for an unknown one, and leave our frames out of
the traceback. The hooks are added at run time, so type checkers still report unknown names.
Don't use them on the engine's own classes: `__getattr__` slows down every attribute.
"""

import inspect
import sys
from collections.abc import Callable, Collection, Mapping
from functools import wraps
from importlib import import_module
from typing import Any, cast

from raftcore._support.signatures import signature_of
from raftcore._support.source_lines import drop_own_frames
from raftcore.arguments.advice import suggestion
from raftcore.arguments.keywords import refuse_unknown
from raftcore.arguments.read_only import USE_A_CLIENT, WRITING_METHODS, ReadOnly
from raftcore.arguments.server_names import SERVER_PARAMETERS, plain_names
from raftcore.errors import RaftLabError, Refused

EXPECTED_ERRORS = (RaftLabError, Refused)
"""The errors whose tracebacks are shortened. Any other error may be a bug of ours."""


def public_module(name: str, lazy: Mapping[str, str] | None = None) -> None:
    """Make `dir` list only a module's `__all__`, and suggest those names.

    Args:
        name: The module's `__name__`.
        lazy: The module of each name that is imported on first use, so that programs start faster.
    """
    module = sys.modules[name]

    def find(attribute: str) -> object:
        """The module's `__getattr__`, which Python calls for a name that the module lacks."""
        if lazy and attribute in lazy:
            return getattr(import_module(lazy[attribute]), attribute)
        try:
            raise _unknown_attribute_error(name, attribute, module.__all__)
        except AttributeError as error:
            drop_own_frames(error)
            raise

    # Sphinx respects __all__ only if dir lists it.
    vars(module).update(__getattr__=find, __dir__=lambda: ["__all__", *module.__all__])


def public_function[Function: Callable[..., Any]](
    function: Function, extra_keywords: Collection[str] = ()
) -> Function:
    """Raise ConfigError for an unknown keyword, and end an expected error at the user's line.

    If the function takes names of servers, it now also takes the servers themselves.

    Args:
        function: A function or a method.
        extra_keywords: The names that its `**` parameter takes. By default, it takes any.
    """
    title = function.__qualname__.removesuffix(".__init__").rpartition(".")[2]
    keywords = _accepted_keywords(function, extra_keywords)
    parameters = signature_of(function).parameters
    takes_servers = not SERVER_PARAMETERS.isdisjoint(parameters)
    first_argument = 1 if "self" in parameters else 0  # never replace `self` with its name

    @wraps(function)
    def call(*args: Any, **kwargs: Any) -> Any:
        try:
            if kwargs and keywords is not None:
                refuse_unknown(title, kwargs, keywords)
            if takes_servers:
                args = (*args[:first_argument], *map(plain_names, args[first_argument:]))
                kwargs = {name: plain_names(value) for name, value in kwargs.items()}
            return function(*args, **kwargs)
        except EXPECTED_ERRORS as error:
            drop_own_frames(error)
            raise
        except TypeError as error:
            # Without a deeper frame, the call itself failed: the arguments don't fit.
            if error.__traceback__ and not error.__traceback__.tb_next:
                drop_own_frames(error)
            raise

    @wraps(function)
    async def call_and_await(*args: Any, **kwargs: Any) -> Any:
        try:
            return await call(*args, **kwargs)
        except EXPECTED_ERRORS as error:
            drop_own_frames(error)
            raise

    return cast("Function", call_and_await if inspect.iscoroutinefunction(function) else call)


def public_class[Class: type](owner: Class) -> Class:
    """Apply `public_function` to a class's own methods, and refuse unknown attributes.

    If some members without an underscore are only for our other classes, list the public ones in
    the class's `__all__`. The class and our subclasses of it must declare each attribute without
    an underscore in their body, as in `title: str`.
    """
    names = ["__call__", "__contains__", "__getitem__", *public_members(owner)]
    # Users don't create read-only objects, and the lab creates too many to wrap their `__init__`.
    if not issubclass(owner, ReadOnly):
        names.append("__init__")
    for name in names:
        member = vars(owner).get(name)
        if inspect.isfunction(member):
            setattr(owner, name, public_function(member))
        elif isinstance(member, classmethod | staticmethod):
            setattr(owner, name, type(member)(public_function(member.__func__)))

    if not hasattr(owner, "__getattr__"):  # otherwise a base class already has the hooks
        hooks: dict[str, object] = {"__dir__": public_members, "__getattr__": _refuse_attribute}
        has_instance_dict = owner.__dictoffset__ != 0
        if has_instance_dict:  # a class with slots refuses unknown names by itself
            hooks["__setattr__"] = _assign
        for name, hook in hooks.items():
            setattr(owner, name, hook)
    return owner


def public_members(value: object) -> list[str]:
    """The names that an object or a class offers to users."""
    kind = value if isinstance(value, type) else type(value)
    names = dir(kind) if value is kind else object.__dir__(value)
    return sorted(name for name in getattr(kind, "__all__", names) if not name.startswith("_"))


def _accepted_keywords(
    function: Callable[..., Any], extra_keywords: Collection[str]
) -> list[str] | None:
    """The keywords that a function accepts, or None if it accepts any."""
    keywords: list[str] = []
    for name, parameter in signature_of(function).parameters.items():
        if parameter.kind is parameter.VAR_KEYWORD:
            return list(dict.fromkeys([*keywords, *extra_keywords])) if extra_keywords else None
        is_positional = parameter.kind in (parameter.POSITIONAL_ONLY, parameter.VAR_POSITIONAL)
        if not is_positional and name not in ("self", "cls"):
            keywords.append(name)
    return keywords


def _unknown_attribute_error(owner: str, name: str, known: Collection[str]) -> AttributeError:
    title = f"module {owner!r}" if owner in sys.modules else owner
    message = f"{title} has no attribute {name!r}"
    if not name.startswith("_"):  # libraries often probe for private names, and need no advice
        message += f"; {suggestion(name, known, owner)}"
    # With a name and no object, Python adds no suggestion of its own.
    return AttributeError(message, name=name)


def _refuse_attribute(instance: object, name: str) -> object:
    """Suggest a member in place of an unknown one."""
    if name.startswith("_") or hasattr(type(instance), name):
        # Python also calls this hook when a property raises AttributeError, and discards that
        # error. Reading the attribute again raises the original one.
        return object.__getattribute__(instance, name)
    try:
        raise _read_error(instance, name)
    except AttributeError as error:
        drop_own_frames(error)
        raise


def _read_error(instance: object, name: str) -> AttributeError:
    if name in WRITING_METHODS and isinstance(instance, ReadOnly):
        return AttributeError(f"can't call {name}: {USE_A_CLIENT}", name=name)
    return _unknown_attribute_error(type(instance).__name__, name, public_members(instance))


def _assign(instance: object, name: str, value: object) -> None:
    """Refuse an assignment that can only be a mistake."""
    if name.startswith("_"):
        object.__setattr__(instance, name, value)
        return
    try:
        if not _is_assignable(type(instance), name, value):
            raise _assignment_error(instance, name)
        object.__setattr__(instance, name, value)
    except (AttributeError, RaftLabError) as error:
        drop_own_frames(error)
        raise


def _is_assignable(kind: type, name: str, value: object) -> bool:
    if not hasattr(kind, name):
        # a user's subclass may have attributes that it does not declare
        return not _is_ours(kind) or _declares(kind, name)
    member = getattr(kind, name)
    if isinstance(member, property):
        return member.fset is not None
    if inspect.isfunction(member) or inspect.ismethod(member):
        return callable(value)  # traitlets and mocks replace methods
    return True


def _is_ours(kind: type) -> bool:
    return kind.__module__.partition(".")[0] in ("raftcore", "widgets")


def _declares(kind: type, name: str) -> bool:
    return any(name in inspect.get_annotations(base) for base in kind.__mro__ if _is_ours(base))


def _assignment_error(instance: object, name: str) -> AttributeError:
    owner = type(instance).__name__
    if not hasattr(type(instance), name):
        return _unknown_attribute_error(owner, name, public_members(instance))
    if not isinstance(getattr(type(instance), name), property):
        return AttributeError(f"{owner}.{name} is a method; call it instead of assigning to it")
    if name == "servers":
        return AttributeError(f"can't assign to {owner}.servers: {USE_A_CLIENT}")
    return AttributeError(f"{owner}.{name} is read-only")
