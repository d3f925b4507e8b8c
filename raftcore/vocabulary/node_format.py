"""Commands as another Raft (a node) sees them.

They are defined here because traces contain them, and views may not import `raftcore.nodes`.
"""

from typing import Annotated, TypeAlias

from msgspec import Meta, Struct

from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import MAX_COUNT
from raftcore.vocabulary.membership import Configuration

Number: TypeAlias = Annotated[int, Meta(ge=0, le=MAX_COUNT)]
"""A term or an index. Both start at 1; 0 means none."""


class ClientCommand(Struct, frozen=True, forbid_unknown_fields=True, gc=False, array_like=True):
    """The command of a node's entry: the client's request, which a node passes on unchanged."""

    client_id: ClientId
    sequence_num: int
    session_id: int
    at_ms: float
    operation: Command | Configuration | None


class CommandWithTerm(ClientCommand, frozen=True, array_like=True):
    """An opaque node's command. `term` is the node's term when it received the command."""

    term: Number
