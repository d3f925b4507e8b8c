"""What the browser gets to draw the logs.

What is NotRequired is absent in an exported page.
"""

from typing import Literal, NotRequired, TypeAlias, TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId, Term
from widgets.views.ring.state import RoleName, ServerPlace

EntryState: TypeAlias = tuple[Term, str, str, str, str]
"""An entry: its term, the two lines of its cell, the full text, and its kind.

The kind is "command" if the lines are a user's data, which may be shortened. Otherwise it is
"configuration", "session" or "filler".
"""


class SnapshotState(TypedDict):
    """The compacted beginning of a log, up to `index`."""

    index: Index
    term: Term
    text: str


class LogRowState(TypedDict):
    """One server's log, up to index `last`.

    Attributes:
        commit: Its commit index; of a crashed server, the one that it had.
        cells: For each ranked index, a position in the list of entries, or None.
        terms: The first index, last index and term of each colour in its folds.
        fates: The ranked indexes whose entries have a marked fate, each with that fate.
        overwritten_from: The index from which its entries will be overwritten.
        match, next: The latest leader's matchIndex and nextIndex for it.
        sending, sent: How the leader replicates to it, in a word and in sentences.
    """

    id: ServerId
    alive: bool
    halted: str
    paused: bool
    place: ServerPlace
    role: RoleName
    commit: Index
    synced: Index
    snapshot: SnapshotState | None
    last: Index
    cells: list[int | None]
    terms: list[tuple[Index, Index, Term]]
    fates: list[tuple[Index, str]]
    overwritten_from: Index | None
    match: Index | None
    next: Index | None
    sending: str
    sent: str


class CopiesState(TypedDict):
    """How many of the voters have the entry with this index and term."""

    index: Index
    term: Term
    count: int
    voters: int


class LogState(TypedDict):
    """All logs at the indexes `ranked`, of which the first is the most important.

    Attributes:
        begin, end: The first and the last index over all logs.
        is_scrolled: Whether a fold is open.
        leader: The latest leader, or "".
        is_figure: Whether fillers show their term alone.
        fate: The fate that matters most, or "".
        fate_wordings: Increasingly short sentences about it.
        source: Whether the rows show the logs that the servers report, the logs that they have
            saved, or the entries that they have applied.
        copies: The number of replicas of each ranked index that is not known to be committed.
    """

    begin: Index
    end: Index
    ranked: list[Index]
    is_scrolled: bool
    leader: ServerId
    fate: str
    fate_wordings: list[str]
    is_figure: bool
    source: Literal["reported", "saved", "applied"]
    copies: list[CopiesState]
    servers: list[LogRowState]
    entries: list[EntryState]
    can_ask: NotRequired[bool]
    violated: NotRequired[list[ServerId]]
    evidence: NotRequired[dict[ServerId, dict[str, list[str]]]]
