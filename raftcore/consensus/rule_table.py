"""The table of rules that a server follows.

A student's function or a planted bug can replace any of them: `Rules(answer_request_vote=mine)`
"""

from collections.abc import Callable
from collections.abc import Set as AbstractSet
from functools import cache
from operator import is_
from typing import Any, get_args, get_type_hints

from msgspec.structs import astuple

from raftcore._support.reprs import changed_fields, short_repr
from raftcore._support.signatures import signature_of
from raftcore.arguments.keywords import KeywordsOnly, Replaceable
from raftcore.consensus import election, replication
from raftcore.consensus.extensions import (
    membership,
    pre_vote,
    reads,
    snapshots,
    stickiness,
    transfer,
)
from raftcore.consensus.state import NodeState
from raftcore.errors import ConfigError
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.commands import Result
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Session
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.sessions import answer_repeated_command


class Rules(Replaceable, metaclass=KeywordsOnly, frozen=True, kw_only=True):
    """The rules of Figure 2 and of the thesis. The defaults are correct.

    Replace a rule by keyword: `Cluster(rules=Rules(answer_request_vote=mine))`. What your function
    returns, sends and writes is validated on every call.

    A custom rule may assign fields as Figure 2 does (`me.voted_for = …`, `me.commit_index = …`) or
    call the state's methods (`me.vote_for(…)`). Only leadership must start with
    `me.become_leader()` and end with `me.step_down()` or `me.become_follower(term)`.

    The lab's checks always judge a run by the paper's rules.

    Attributes:
        start_election: Starts a term as a candidate: after an election timeout, a successful
            pre-vote, or a TimeoutNow (§5.2).
        answer_request_vote: Grants or refuses a vote, unless `hears_leader` has refused it (§5.2).
        handle_request_vote_reply: Counts a vote (§5.2).
        is_quorum: Tells whether these servers can decide: in elections, pre-votes, commits, reads,
            leases and check-quorum (§5.2, §6). The servers may include some without a vote. Your
            other rules follow it if they call `me.is_quorum` or `me.quorum_index`.
        start_leading: Takes over after winning an election (§8).
        hears_leader: Tells whether to refuse a vote or a pre-vote because there is a leader. The
            built-in rule says no without `leader_guard` (thesis 4.2.3).
        start_pre_vote: Asks for pre-votes after an election timeout, with `pre_vote` (thesis 9.6).
        answer_pre_vote: Grants or refuses a pre-vote, unless `hears_leader` has refused it.
        handle_pre_vote_reply: Counts a pre-vote.
        answer_timeout_now: Tells whether the target of a leadership transfer starts an election
            (thesis 3.10).
        advance_transfer: Continues a transfer on the leader, at each heartbeat and reply.
        answer_client_request: Takes a client's command, or a read with the mode "log" (§5.3, §8).
        start_append_entries: Sends a follower the entries that it lacks (§5.3).
        start_heartbeat: Sends a follower a heartbeat (§5.2).
        answer_append_entries: Takes entries or a heartbeat, and sets a follower's commit index.
        handle_append_entries_reply: Updates nextIndex and matchIndex (§5.3).
        advance_commit_index: Sets a leader's commit index, after a reply or a sync (§5.4.2).
        take_snapshot: Compacts the log, once the state machine has made a snapshot (§7).
        answer_install_snapshot: Takes a chunk of a snapshot (Figure 13).
        handle_install_snapshot_reply: Sends the next chunk, or goes back to entries (§7).
        why_no_change: Says why a membership change can't start, or returns "" (§6).
        advance_change: Takes the next step of a membership change on the leader (§6).
        is_removed: Tells a leader at each heartbeat whether to step down because it was removed. It
            does not decide who may start an election (thesis 4.2.2).
        answer_read: Takes a read with any mode other than "log" (thesis 6.4).
        has_lost_majority: Tells a leader at each heartbeat whether to step down because it is cut
            off. The built-in rule says no without `check_quorum` (thesis 6.2).
        answer_repeated_command: Recognizes a repeated command as its entry is applied, with
            `client_sessions` (thesis 6.3).

    Raises:
        ConfigError: A value is not callable, or does not accept the rule's arguments.
    """

    start_election: Callable[[NodeState], None] = election.start_election
    answer_request_vote: Callable[[NodeState, RequestVote], RequestVoteReply] = (
        election.answer_request_vote
    )
    handle_request_vote_reply: Callable[[NodeState, RequestVoteReply], None] = (
        election.handle_request_vote_reply
    )
    is_quorum: Callable[[Configuration, AbstractSet[ServerId]], bool] = is_quorum
    start_leading: Callable[[NodeState], None] = election.start_leading
    hears_leader: Callable[[NodeState, RequestVote | PreVote], bool] = stickiness.hears_leader

    start_pre_vote: Callable[[NodeState], None] = pre_vote.start_pre_vote
    answer_pre_vote: Callable[[NodeState, PreVote], PreVoteReply | None] = pre_vote.answer_pre_vote
    handle_pre_vote_reply: Callable[[NodeState, PreVoteReply], None] = (
        pre_vote.handle_pre_vote_reply
    )
    answer_timeout_now: Callable[[NodeState, TimeoutNow], bool] = transfer.answer_timeout_now
    advance_transfer: Callable[[NodeState], None] = transfer.advance_transfer

    answer_client_request: Callable[[NodeState, ClientRequest], ClientReply | None] = (
        replication.answer_client_request
    )
    start_append_entries: Callable[[NodeState, ServerId], None] = replication.start_append_entries
    start_heartbeat: Callable[[NodeState, ServerId], None] = replication.start_heartbeat
    answer_append_entries: Callable[[NodeState, AppendEntries], AppendEntriesReply] = (
        replication.answer_append_entries
    )
    handle_append_entries_reply: Callable[[NodeState, AppendEntriesReply], None] = (
        replication.handle_append_entries_reply
    )
    advance_commit_index: Callable[[NodeState], None] = replication.advance_commit_index

    take_snapshot: Callable[[NodeState, Index, bytes], None] = snapshots.take_snapshot
    answer_install_snapshot: Callable[[NodeState, InstallSnapshot], InstallSnapshotReply] = (
        snapshots.answer_install_snapshot
    )
    handle_install_snapshot_reply: Callable[[NodeState, InstallSnapshotReply], None] = (
        snapshots.handle_install_snapshot_reply
    )

    why_no_change: Callable[[NodeState, Configuration], str] = membership.why_no_change
    advance_change: Callable[[NodeState], None] = membership.advance_change
    is_removed: Callable[[NodeState], bool] = membership.is_removed

    answer_read: Callable[[NodeState, ClientRequest], ClientReply | None] = reads.answer_read
    has_lost_majority: Callable[[NodeState], bool] = reads.has_lost_majority
    answer_repeated_command: Callable[[Session | None, Entry], Result | None] = (
        answer_repeated_command
    )

    def __post_init__(self) -> None:
        for name in self.custom:
            _check_rule(name, getattr(self, name))

    def __repr__(self) -> str:
        return changed_fields(self)

    @property
    def custom(self) -> list[str]:
        """The names of the rules that were replaced."""
        # Usually no rule is replaced, and this test is much faster than the loop below.
        if all(map(is_, astuple(self), self.__struct_defaults__, strict=True)):
            return []
        defaults = zip(self.__struct_fields__, self.__struct_defaults__, strict=True)
        return [name for name, default in defaults if getattr(self, name) is not default]


@cache
def rule_types(name: str) -> tuple[list[Any], Any]:
    """The types of a rule's arguments and of its result, from the annotations of the table."""
    arguments, result = get_args(get_type_hints(Rules)[name])
    return arguments, result


def _check_rule(name: str, rule: object) -> None:
    """Raise ConfigError unless `rule` can be called with the arguments of the rule `name`."""
    if not callable(rule):
        raise ConfigError(
            f"{name}={short_repr(rule)} is not a rule; pass a function: Rules({name}=mine)"
        )
    argument_types, _ = rule_types(name)
    try:
        parameters = signature_of(rule)
    except ValueError:  # some built-in functions have no signature
        return
    try:
        parameters.bind(*argument_types)
    except TypeError:
        function_name = getattr(rule, "__qualname__", short_repr(rule))
        type_names = ", ".join(
            kind.__name__ if isinstance(kind, type) else "a message" for kind in argument_types
        )
        raise ConfigError(
            f"the rule {name} gets ({type_names}), "
            f"but {function_name}{parameters} does not accept that"
        ) from None
