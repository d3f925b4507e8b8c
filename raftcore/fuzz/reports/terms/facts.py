"""What a story can state about a run. Each fact is decided before it is worded.

A field that is described as a departure is empty in every run of correct Raft.
"""

from collections.abc import Mapping, Sequence
from typing import Literal, TypeAlias

from msgspec import Struct

from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.basic_types import Address, Index, ServerId, Term
from raftcore.vocabulary.events import Completed, Halted
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry
from raftcore.vocabulary.reasons import Reason

Names: TypeAlias = Sequence[ServerId]
Standing: TypeAlias = Literal["leads", "superseded", "stepped down", "down"]


class Acted(Struct):
    """An action with the lab's usual `text`. A new server can't reach the `outsiders`."""

    action: Action
    text: str
    restores_links: bool = False
    outsiders: list[Address] = []


class Rebooted(Struct):
    """A server crashes and restarts, with nothing to tell in between."""

    server: ServerId


class CutOff(Struct):
    """Some servers lose their links to all others. A partition also replaces all earlier cuts."""

    servers: Names
    down: Names
    is_partition: bool
    restores_links: bool = False
    reconnected: Names = ()


class Candidacy(Struct):
    """An election, as it has turned out by the end of the story.

    `votes` are those that it has counted, with its own. A vote of a supporter may not arrive.
    """

    server: ServerId
    term: Term
    outcome: Literal["won", "lost", "open"] = "open"
    votes: int = 1
    refusers: list[ServerId] = []
    has_supporter: bool = False


class Lost(Struct):
    candidacies: Sequence[Candidacy]


class Won(Struct):
    """`voters` are the other servers whose votes were counted. The later fields are departures."""

    server: ServerId
    term: Term
    voters: Names | None = None
    late_votes: dict[ServerId, Term] = {}
    other_votes: dict[ServerId, ServerId] = {}
    better_logs: list[ServerId] = []
    lacks_majority: bool = False
    repeaters: Names = ()
    reused_voters: list[ServerId] = []
    """They have voted once in this term, but a rival has won it with their late votes."""


class SteppedDown(Struct):
    """A leader becomes a follower in `term`. It heard of a later term from `source`, if known."""

    server: ServerId
    term: Term
    source: Address | None
    reason: Literal["election", "later term", "removed", "no majority", "unknown"] = "unknown"


class Cause(Struct):
    """The message that a server handles. It is late if a newer one has overtaken it."""

    source: ServerId
    message: AppendEntries | AppendEntriesReply
    is_late: bool
    is_stale: bool
    predates_crash: bool


class Repeat(Struct):
    """The earlier entry with the same request, and whether the client has sent that again."""

    index: Index
    term: Term
    is_retry: bool


class Replicated(Struct):
    leader: ServerId
    standing: Standing
    appended: Mapping[Index, Entry]
    repeats: Mapping[Index, Repeat]
    copied: Mapping[ServerId, list[Index]]


class Overwritten(Struct):
    """Followers delete conflicting entries. Departures: some were committed, or even applied."""

    leader: ServerId
    standing: Standing
    deleted: Mapping[ServerId, list[Index]]
    lost: set[Index]
    outdated_stores: Names


class Missed(Struct):
    """Followers don't get a leader's entries. All of them lack those at `indexes`."""

    leader: ServerId
    followers: Names
    reason: Reason
    indexes: set[Index]
    is_partitioned: bool
    is_topic: bool
    """Whether the stretch is about no other entries."""


class Miscount(Struct):
    """A matchIndex that is too high. `had_entry` tells of the moment of the reply, if known."""

    follower: ServerId
    match_index: Index
    had_entry: bool | None


class Committed(Struct):
    """A server is the first to commit these entries.

    Attributes:
        confirmers: The other voters whose replies have told the leader that they have them.
        down: The confirmers that have crashed since.
        replaced: A departure: the new entry, and the one that was committed at its index.
        only_holders: A departure: the servers that have the last entry, if they are too few.
        scarce_indexes: The entries that only those servers have.
        miscounts: A departure: the followers that the leader wrongly counts for its majority.
        earlier_term: A departure: the last entry's term, if it is older than the leader's.
        lacks_majority: A departure: too few have confirmed it.
    """

    server: ServerId
    indexes: list[Index]
    configuration: Configuration
    cause: Cause | None
    confirmers: Names = ()
    down: Names = ()
    replaced: tuple[Entry, Entry] | None = None
    only_holders: Names = ()
    scarce_indexes: Sequence[Index] = ()
    miscounts: Sequence[Miscount] = ()
    earlier_term: Term = 0
    lacks_majority: bool = False


class Deleted(Struct):
    """A deletion that a late message causes, or that no conflict calls for."""

    server: ServerId
    indexes: Sequence[Index]
    cause: Cause | None
    lost: Sequence[Index]
    commit_index: Index
    is_unconfirmed: bool
    """Whether the cause is a heartbeat that stops short of entries whose reply is awaited."""


class WronglyAppended(Struct):
    """A departure: a follower in `term` appends entries that Figure 2 would not."""

    server: ServerId
    term: Term
    indexes: Sequence[Index]
    cause: Cause
    flaw: Literal["stale term", "no match", "not sent"]


class Installed(Struct):
    """A follower installs the snapshot into which `leader` has compacted its log."""

    server: ServerId
    index: Index
    leader: ServerId | None


class Answered(Struct):
    answer: Completed
    server: ServerId | None
    sent_before: Literal["its crash", "the partition"] | None


class Note(Struct):
    """A remark that stands apart from the story, after its first `position` events."""

    position: int
    text: str


Fault: TypeAlias = Acted | Rebooted | CutOff
Election: TypeAlias = Candidacy | Lost | Won | SteppedDown
LogChange: TypeAlias = Replicated | Overwritten | Committed | Deleted | WronglyAppended | Installed
Fact: TypeAlias = Fault | Election | LogChange | Missed | Answered | Halted | Note


class Stretch(Struct):
    """The facts of one passage, which lasts between two positions in the trace."""

    start: int
    end: int
    facts: list[Fact]
