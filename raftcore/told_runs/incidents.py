"""What a story can state about a run: the outcomes of single steps, with what its history adds.

Each incident is decided before it is worded. A field that is described as a departure is empty in
every run of correct Raft.
"""

from collections.abc import Mapping, Sequence
from typing import Literal, TypeAlias

from msgspec import Struct

from raftcore.facts import outcomes
from raftcore.facts.tallies import Tally
from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.basic_types import Address, Index, ServerId, Term
from raftcore.vocabulary.events import (
    Completed,
    Halted,
    MembershipChangeEnded,
    TransferEnded,
    TransferStarted,
)
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry
from raftcore.vocabulary.reasons import Reason

Names: TypeAlias = Sequence[ServerId]
CausingMessage: TypeAlias = AppendEntries | AppendEntriesReply | InstallSnapshot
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

    `votes` are those that have arrived, with its own. A vote of a supporter may not arrive.
    `refusers` are those that have refused by the end of its stretch. `joint_votes` are its votes
    if only one group of a joint configuration has given it a majority. It is "interrupted" if it
    is lost only after an action, so that its start is told alone.
    """

    server: ServerId
    term: Term
    outcome: Literal["won", "lost", "open", "interrupted"] = "open"
    votes: int = 1
    refusers: list[ServerId] = []
    is_behind: bool = False
    """Whether a server has refused because its own log is more up to date (§5.4.1)."""
    has_supporter: bool = False
    joint_votes: Tally | None = None


class Lost(Struct):
    """Lost elections. None of these servers wins any term from the first to the last."""

    candidacies: list[Candidacy]


class Won(Struct):
    """A win, and what is known of its votes from earlier steps.

    Attributes:
        last_term: The term of the winner's last entry.
        outranked: The voters that had an entry which it lacks, each with its earlier last term.
        late_votes: A departure: the votes of other terms that it has counted.
        other_votes: A departure: the rival for which a voter has also voted.
        better_logs: A departure: the voters whose logs were more up to date.
        repeaters: The voters whose votes have arrived more than once.
        lacked_index: A departure: an entry that it lacks, although an earlier term committed it.
    """

    outcome: outcomes.Won
    last_term: Term
    outranked: dict[ServerId, Term] = {}
    late_votes: dict[ServerId, Term] = {}
    other_votes: dict[ServerId, ServerId] = {}
    better_logs: list[ServerId] = []
    repeaters: list[ServerId] = []
    lacked_index: Index = 0


class SteppedDown(Struct):
    """`tells_election` if it also stands for the start of its source's election."""

    outcome: outcomes.SteppedDown
    tells_election: bool


class Cause(Struct):
    """The message that a server handles.

    It is late if a newer one has overtaken it, and told if it has also caused the previous
    incident.
    """

    source: ServerId
    message: CausingMessage
    is_late: bool
    is_stale: bool
    predates_crash: bool
    is_told: bool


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
    is_old: bool
    """Whether a later term has been won, whose leader may have other entries at these indexes."""


class Committed(Struct):
    """A server is the first to commit these entries.

    Attributes:
        confirmations: Those of a leader; None if they are unknown, or differ between the entries.
        is_by_majority: Whether Raft's rule has committed each entry, once a majority confirmed it.
        down: The confirmers that have crashed since.
        lackers: A departure: the confirmers without the last entry, and whether they had it when
            they confirmed it, if that is known.
        miscounts: A departure: the matchIndex of each follower that counts without a confirmation.
        only_holders: A departure: the servers that have the last entry, if they are too few.
        earlier_term: A departure: the last entry's term, if it is older than the leader's.
        replaced: A departure: an index, the new entry, and the one that was committed there.
        is_refused: A departure: whether the server refuses the message that makes it commit.
    """

    server: ServerId
    indexes: Sequence[Index]
    cause: Cause | None = None
    confirmations: Tally | None = None
    is_by_majority: bool = False
    down: Names = ()
    lackers: dict[ServerId, bool | None] = {}
    miscounts: dict[ServerId, Index] = {}
    only_holders: Names = ()
    earlier_term: Term = 0
    replaced: tuple[Index, Entry, Entry] | None = None
    is_refused: bool = False


class Deleted(Struct):
    """A deletion that no conflict is known to call for. The entries at `lost` were committed."""

    outcome: outcomes.Deleted
    cause: Cause | None
    lost: Sequence[Index]
    is_unconfirmed: bool
    """Whether the cause is a heartbeat that stops short of entries whose reply is awaited."""


class Appended(Struct):
    """Entries that a follower appends against Figure 2, or for no known reason."""

    outcome: outcomes.Appended
    cause: Cause | None


class Installed(Struct):
    """A follower installs the snapshot into which `leader` has compacted its log."""

    server: ServerId
    index: Index
    leader: ServerId | None


class Answered(Struct):
    answer: Completed
    server: ServerId | None
    sent_before: Literal["its crash", "the partition", "it stepped down"] | None
    is_superseded: bool = False
    """Whether the server still leads, although a later term has been won."""


class AbandonedTransfer(Struct):
    """A leader has stopped during this transfer. Its target may still take over."""

    start: TransferStarted


class Note(Struct):
    """A remark that stands apart from the story, after its first `position` events."""

    at_ms: float
    position: int
    text: str


Fault: TypeAlias = Acted | Rebooted | CutOff
Election: TypeAlias = Candidacy | Lost | Won | SteppedDown
LogChange: TypeAlias = Replicated | Overwritten | Committed | Deleted | Appended | Installed
Ending: TypeAlias = Answered | Halted | MembershipChangeEnded | TransferEnded | AbandonedTransfer
Incident: TypeAlias = Fault | Election | LogChange | Missed | Ending | Note


class Stretch(Struct):
    """The incidents of one passage, which lasts between two positions in the trace."""

    start: int
    end: int
    incidents: list[Incident]
