"""Lets a server stand for its name. The engine, traces and scenarios get only plain names."""

from typing import Any

from raftcore.vocabulary.basic_types import ServerId

SERVER_PARAMETERS = frozenset(
    {"server", "servers", "through", "source", "target", "one", "other"}
    | {"logs", "rules", "node", "commands"}
)
"""A public function with one of these parameters gets its arguments through `plain_names`."""


class NamedServer:
    """The base class of `ServerState`, for the packages that can't import it."""

    __slots__ = ("_id",)

    _id: ServerId

    @property
    def id(self) -> ServerId:
        """Its name, such as "S1"."""
        return self._id


def plain_name(value: Any) -> Any:
    """A server's name, or a string subclass converted to `str`; any other value unchanged."""
    if isinstance(value, NamedServer):
        return value.id
    return str.__str__(value) if isinstance(value, str) else value


def plain_names(value: Any) -> Any:
    """The argument with a name in place of a server, also among the keys of a dict."""
    if isinstance(value, dict) and any(isinstance(key, NamedServer) for key in value):
        return {plain_name(key): item for key, item in value.items()}
    return value.id if isinstance(value, NamedServer) else value
