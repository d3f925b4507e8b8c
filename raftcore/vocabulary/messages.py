"""Log entries, the RPCs of Figure 2, and the requests of clients.

Fields are in the paper's order, and `frozen` makes them read-only. `gc`, `array_like` and `tag`
only affect speed and encoding: in MessagePack, arrays take half the space and time of maps.

Each message names its sender and can be interpreted alone, so late, repeated and reordered messages
do no harm.

The `term` of a reply is the term of its request, and the reply counts only in that term. The
exception is a refusal for a stale term (§5.1), which carries the later term and nothing else: its
receiver may lead that term by the time it arrives, and must not mistake the reply for one to a
current request.

An opaque node is another Raft implementation with its own message formats. `Opaque` wraps these.
"""

from typing import Any, TypeAlias, final

from msgspec import Struct

from raftcore.arguments.keywords import Replaceable
from raftcore.vocabulary.basic_types import Address, ClientId, Index, ServerId, Term
from raftcore.vocabulary.commands import VERBS, Command
from raftcore.vocabulary.extension_messages import ExtensionRpc, InstallSnapshotReply, PreVoteReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.reasons import Reason

Extra: TypeAlias = dict[str, int | float | bool | str] | None
"""Fields that another Raft adds to a message. The built-in one has none."""


class Entry(Struct, frozen=True, gc=False, array_like=True):
    """A log entry: the term in which a leader received it, and the command (§5.3).

    `client_id`, `sequence_num` and `session_id` identify the client's request (thesis, Figure 6.1).

    Attributes:
        command: A client's command, a new `Configuration` (§6), or None for a leader's no-op (§8).
        at_ms: The leader's time when it appended the entry. It never decreases along a log, and
            determines when sessions expire (thesis 6.3).
    """

    term: Term
    command: Command | Configuration | None = None
    client_id: ClientId = ""
    sequence_num: int = 0
    session_id: Index = 0
    at_ms: float = 0.0


class RequestVote(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """A candidate requests a vote (§5.2).

    Attributes:
        transferred: Whether the leader asked for this election, so that voters ignore the leader
            guard (thesis 4.2.3).
    """

    term: Term
    candidate_id: ServerId
    last_log_index: Index
    last_log_term: Term
    transferred: bool = False
    extra: Extra = None


class RequestVoteReply(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """The reply to RequestVote. If the vote was refused, `reason` says why."""

    term: Term
    voter_id: ServerId
    vote_granted: bool
    reason: Reason | None = None
    extra: Extra = None


@final
class AppendEntries(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """A leader replicates entries; without entries it is a heartbeat (§5.3).

    Attributes:
        round: The leader's latest heartbeat round. The reply repeats it, which proves that the
            follower knew of no later leader when that round was sent (thesis 6.4).
    """

    term: Term
    leader_id: ServerId
    prev_log_index: Index
    prev_log_term: Term
    entries: tuple[Entry, ...]
    leader_commit: Index
    round: int = 0
    extra: Extra = None


@final
class AppendEntriesReply(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """The reply to AppendEntries. A refusal for a stale term has only `term` and `reason`.

    Attributes:
        match_index: On success, the follower's log equals the leader's up to this index.
        prev_log_index: On refusal, copied from the request.
        conflict_term: The follower's term at `prev_log_index`, or 0 if its log is too short.
        conflict_index: The first index of that term, or else the first missing index. It lets the
            leader skip a whole term (end of §5.3).
        round: Copied from the request.
    """

    term: Term
    follower_id: ServerId
    success: bool
    match_index: Index = 0
    prev_log_index: Index = 0
    conflict_term: Term = 0
    conflict_index: Index = 0
    reason: Reason | None = None
    round: int = 0
    extra: Extra = None


@final
class Opaque(Struct, frozen=True, array_like=True, tag=True, omit_defaults=True):
    """A message between opaque nodes, which the lab delivers without interpreting it.

    Attributes:
        label: The name that the lab shows. A reply's label ends in "reply".
        body: A JSON object.
        term: The message's term, or 0 if it has none.
        sender_id: Set by the lab.
    """

    label: str
    body: dict[str, Any]
    term: Term = 0
    sender_id: ServerId = ""

    @property
    def fields(self) -> dict[str, Any]:
        """The body as the lab shows it: without the keys that begin with "_"."""
        return {name: value for name, value in self.body.items() if not name.startswith("_")}

    @property
    def is_reply(self) -> bool:
        """Whether its label ends in "reply", in upper or lower case."""
        return self.label.lower().endswith("reply")


class ClientRequest(Struct, frozen=True, gc=False, array_like=True, tag=True):
    """A client asks for a command to be applied (§8). Without a session, `session_id` is 0."""

    client_id: ClientId
    sequence_num: int
    command: Command
    session_id: Index = 0


class ClientReply(Struct, frozen=True, gc=False, array_like=True, tag=True):
    """The reply to ClientRequest: a result, or a refusal.

    - `is_answer`: the command was carried out. `ok` and `value` are the state machine's result.
      `index` is the command's log index, or for a read outside the log, the last applied index. If
      `ok` is False, the command failed for `reason` (such as MISMATCH), changed nothing and must
      not be retried.
    - `is_unknown`: it can no longer be determined whether the command was applied (SESSION_EXPIRED,
      OVERTAKEN).
    - Otherwise the request was refused (NOT_LEADER, TRANSFERRING, TOO_MANY_REQUESTS). Retry at
      `leader_id`, or later if it is None.
    """

    client_id: ClientId
    sequence_num: int
    server_id: ServerId
    ok: bool
    value: str | None = None
    index: Index = 0
    leader_id: ServerId | None = None
    reason: Reason | None = None

    @property
    def is_answer(self) -> bool:
        """Whether the command was carried out, even if it failed."""
        return self.reason is None or self.reason in _FAILURE_REASONS

    @property
    def is_unknown(self) -> bool:
        """Whether it can no longer be determined if the command was applied."""
        return self.reason in _UNKNOWN_OUTCOME_REASONS


_FAILURE_REASONS = {
    Reason.REFUSED,
    Reason.RAISED,
    *(kind.verb.failure for kind in VERBS.values() if kind.verb.failure),
}
_UNKNOWN_OUTCOME_REASONS = frozenset({Reason.SESSION_EXPIRED, Reason.OVERTAKEN})


Rpc: TypeAlias = AppendEntries | AppendEntriesReply | RequestVote | RequestVoteReply | ExtensionRpc
"""The messages between servers. Each except PreVote carries its sender's term."""

Message: TypeAlias = Rpc | ClientRequest | ClientReply | Opaque

Envelope: TypeAlias = tuple[Address, Message]
"""The target of a message, and the message."""

_REPLY_TYPES = AppendEntriesReply, RequestVoteReply, PreVoteReply, InstallSnapshotReply, ClientReply


def label_of(message: Message) -> str:
    """The name of the message's kind, such as "RequestVote"."""
    return message.label if type(message) is Opaque else type(message).__name__


def is_reply(message: Message) -> bool:
    """Whether the message answers the request of a server or a client."""
    return message.is_reply if type(message) is Opaque else isinstance(message, _REPLY_TYPES)
