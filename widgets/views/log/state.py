"""What the browser gets to draw the logs.

What is NotRequired is absent in an exported page.
"""

from typing import NotRequired, TypeAlias, TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId, Term
from widgets.views.ring.state import RoleName, ServerPlace

EntryState: TypeAlias = tuple[Term, str, str, str]
"""An entry: its term, a label that fits its box, the full text, and "configuration", "session" or
"".
"""


class SnapshotState(TypedDict):
    """The compacted beginning of a log, up to `index`."""

    index: Index
    term: Term
    text: str


class LogRowState(TypedDict):
    """One server's log, up to index `last`.

    cells: positions in the list of entries, from index `first` on.

    commit: its commit index; of a crashed server, the one that it had.
    match, next: the latest leader's matchIndex and nextIndex for it. sending, sent: how it sends,
    in a word and in sentences.
    """

    id: ServerId
    alive: bool
    halted: str
    paused: bool
    place: ServerPlace
    role: RoleName
    term: Term
    commit: Index
    synced: Index
    snapshot: SnapshotState | None
    first: Index
    last: Index
    cells: list[int]
    match: Index | None
    next: Index | None
    sending: str
    sent: str


class CopiesState(TypedDict):
    """How many of the voters have the entry with this index and term.

    contested: whether others have another entry there.
    """

    index: Index
    term: Term
    count: int
    voters: int
    contested: bool


class LogState(TypedDict):
    """A window of all logs, from index `first` to `last`.

    begin, end: the first and last index of any. commit: the highest one.

    copies: for each index in the window that is not known to be committed.
    is_opaque: whether the rows show what opaque nodes have applied, instead of their logs.
    """

    begin: Index
    first: Index
    last: Index
    end: Index
    commit: Index
    is_opaque: bool
    copies: list[CopiesState]
    servers: list[LogRowState]
    entries: list[EntryState]
    can_ask: NotRequired[bool]
    violated: NotRequired[list[ServerId]]
    evidence: NotRequired[dict[ServerId, dict[str, list[str]]]]
