"""Derives calls that random runs rarely produce from those that they do.

Each function takes the two arguments of a recorded call, and returns those of a new call. Its
docstring describes the new situation. If a call is not suitable, it is returned unchanged.

An exercise lists these functions as its `variations`, and a student's function is tested on the
derived calls too. The first argument is usually a server's state. The second is usually a message,
or None if the rule takes only one argument.
"""

from typing import Any

from msgspec.structs import asdict, replace

from raftcore.consensus import SnapshotTransfer
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.user_code.rules.state_copy import copy_state
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Entry
from raftcore.vocabulary.persistent_state import Session

SERVERS = ("S1", "S2", "S3", "S4", "S5", "S6", "S7")

SHORT_LOG = 3
"""Only calls with at most this many entries are moved to other clusters: they are easy to read."""


def in_joint_configuration(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """This server and one other are the old voters, and all others are the new ones."""
    voters = tuple(sorted((me.id, *me.peers[:1])))
    return _with_configuration(me, Configuration(voters, me.peers)), None


def with_learner(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """The last of the other servers is only a learner."""
    voters = tuple(sorted((me.id, *me.peers[:-1])))
    return _with_configuration(me, Configuration(voters, learners=me.peers[-1:])), None


def _with_configuration(me: NodeState, configuration: Configuration) -> NodeState:
    me = copy_state(me)
    me.configuration = configuration
    me.log.configuration = configuration
    me.log.configurations[-1] = me.log.configuration_index, configuration
    return me


def among_seven(me: NodeState, request: Any) -> tuple[NodeState, Any]:
    """The election takes place in a cluster of seven."""
    if me.leader_state or not _can_move_to_other_cluster(me):
        return me, request
    return _with_configuration(me, Configuration(SERVERS)), request


def with_spread_followers(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """Each server has a different number of new entries, so several are committed at once."""
    if not _can_move_to_other_cluster(me):
        return me, None
    return _with_new_entries(me, list(range(_other_size(me) + 1, 1, -1))), None


def stored_everywhere(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """All of three servers have two new entries."""
    if not _can_move_to_other_cluster(me):
        return me, None
    return _with_new_entries(me, [2, 2, 2]), None


def one_short_of_majority(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """A new entry needs one more copy."""
    if not _can_move_to_other_cluster(me):
        return me, None
    size = _other_size(me)
    copies = size // 2
    return _with_new_entries(me, [1] * copies + [0] * (size - copies)), None


def as_third_of_seven(
    me: NodeState, reply: AppendEntriesReply
) -> tuple[NodeState, AppendEntriesReply]:
    """The reply confirms the third copy of a new entry, which is too few among seven servers."""
    if not (me.leader_state and reply.success and _can_move_to_other_cluster(me)):
        return me, reply
    me = _with_new_entries(me, [1, 1, 0, 0, 0, 0, 0])
    return me, replace(reply, follower_id=max(me.progress), match_index=me.log.last_index)


def with_empty_successor(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """All old voters have a new entry, but the server that replaces them has an empty log."""
    if not _can_move_to_other_cluster(me):
        return me, None
    me = _with_new_entries(me, [1, 1, 1])
    successor = next(server for server in SERVERS if server not in me.configuration.voters)
    me.progress[successor] = Progress(next_index=1)
    return _with_configuration(me, Configuration(me.configuration.voters, (successor,))), None


def _can_move_to_other_cluster(me: NodeState) -> bool:
    return me.log.last_index <= SHORT_LOG and {me.id, *me.peers}.issubset(SERVERS)


def _other_size(me: NodeState) -> int:
    """A number of servers that varies from call to call. Most recorded runs have three."""
    sizes = (4, 5, 6, 7)
    return sizes[(me.current_term + me.log.last_index) % len(sizes)]


def _with_new_entries(me: NodeState, counts: list[int]) -> NodeState:
    """A leader of voters that have stored these numbers of new entries. Its own comes first."""
    own_count, *follower_counts = counts
    followers = [server for server in SERVERS if server != me.id][: len(follower_counts)]
    me = _with_configuration(me, Configuration(tuple(sorted((me.id, *followers)))))
    old_end = me.log.last_index
    me.commit_to(old_end)
    for _ in range(own_count):
        me.log.append(Entry(me.current_term, at_ms=me.now_ms))
    me.synced_index = me.log.last_index
    me.progress = {
        follower: Progress(next_index=me.log.last_index + 1, match_index=old_end + count)
        for follower, count in zip(followers, follower_counts, strict=True)
    }
    return me


def among_two_groups(
    configuration: Configuration, servers: frozenset[ServerId]
) -> tuple[Configuration, frozenset[ServerId]]:
    """The first three voters are being replaced by the last three."""
    voters = configuration.all_voters
    return Configuration(voters[:3], voters[-3:]), servers


def with_voter_demoted(
    configuration: Configuration, servers: frozenset[ServerId]
) -> tuple[Configuration, frozenset[ServerId]]:
    """The last voter is only a learner, unless it is the only one."""
    voters = configuration.all_voters
    if len(voters) == 1:
        return configuration, servers
    return Configuration(voters[:-1], learners=voters[-1:]), servers


def with_slow_disk(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """Only the committed entries are on this server's disk."""
    me = copy_state(me)
    me.synced_index = min(me.synced_index, me.commit_index)
    return me, None


def alone_with_slow_disk(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """The leader is the only server, so its own disk alone decides what is committed."""
    if not _can_move_to_other_cluster(me):
        return me, None
    me, _ = with_slow_disk(_with_configuration(me, Configuration((me.id,))), None)
    me.progress.clear()
    return me, None


def in_next_term(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """The leader was elected again, so all its entries are of earlier terms."""
    me = copy_state(me)
    me.current_term += 1
    return me, None


def with_later_commit(me: NodeState, _request: None) -> tuple[NodeState, None]:
    """The leader has appended another entry, and committed its whole log."""
    me = copy_state(me)
    me.log.append(Entry(me.current_term, at_ms=me.now_ms))
    me.commit_to(me.log.last_index)
    return me, None


def from_the_start(me: NodeState, request: AppendEntries) -> tuple[NodeState, AppendEntries]:
    """The leader has gone back to the start of the log, and sends a heartbeat."""
    index = me.log.base_index
    term = me.log.base_term
    return me, replace(request, prev_log_index=index, prev_log_term=term, entries=())


def with_first_entry(me: NodeState, request: AppendEntries) -> tuple[NodeState, AppendEntries]:
    """The leader has gone back to the start of the log, and repeats a committed entry."""
    _, request = from_the_start(me, request)
    count = min(1, me.commit_index - me.log.base_index)  # 0 if the log has no committed entry
    return me, replace(request, entries=tuple(me.log.after(me.log.base_index, count)))


def after_failed_command(session: Session | None, entry: Entry) -> tuple[Session | None, Entry]:
    """The entry repeats a compare-and-set that has found another value."""
    if session is None:
        return None, entry
    return replace(session, sequence_num=entry.sequence_num, ok=False, value="2"), entry


def after_missing_key(session: Session | None, entry: Entry) -> tuple[Session | None, Entry]:
    """The entry repeats a compare-and-set that has found no value."""
    session, entry = after_failed_command(session, entry)
    if session is None:
        return None, entry
    return replace(session, value=None), entry


def after_returned_value(session: Session | None, entry: Entry) -> tuple[Session | None, Entry]:
    """The entry repeats a command that has succeeded and returned a value."""
    session, entry = after_failed_command(session, entry)
    if session is None:
        return None, entry
    return replace(session, ok=True), entry


def after_next_command(session: Session | None, entry: Entry) -> tuple[Session | None, Entry]:
    """The client's next command has overtaken this one."""
    if session is None:
        return None, entry
    return replace(session, sequence_num=entry.sequence_num + 1), entry


def after_crash(me: NodeState, chunk: InstallSnapshot) -> tuple[NodeState, InstallSnapshot]:
    """The server has lost the chunks before this one."""
    me = copy_state(me)
    me.incoming_snapshot = None
    return me, chunk


def in_one_chunk(me: NodeState, chunk: InstallSnapshot) -> tuple[NodeState, InstallSnapshot]:
    """The whole snapshot arrives at once, while the server has chunks of an earlier one."""
    transfer = me.incoming_snapshot
    # The whole snapshot is known only if this chunk is the last, and completes the transfer.
    if not (chunk.done and transfer and transfer.matches(chunk)):
        return me, chunk
    if chunk.offset != len(transfer.data):
        return me, chunk
    me = copy_state(me)
    # With another index, the chunks that the server has now belong to a different snapshot.
    me.incoming_snapshot = SnapshotTransfer(replace(chunk, last_included_index=0))
    me.incoming_snapshot.data += transfer.data
    return me, replace(chunk, offset=0, data=bytes(transfer.data) + chunk.data)


def with_old_snapshot(me: NodeState, chunk: InstallSnapshot) -> tuple[NodeState, InstallSnapshot]:
    """The server's own snapshot arrives at once, after it has applied a later entry."""
    snapshot = me.snapshot
    if snapshot is None or me.last_applied <= snapshot.last_included_index:
        return me, chunk
    return me, replace(chunk, **asdict(snapshot), offset=0, done=True)


def with_new_member(me: NodeState, chunk: InstallSnapshot) -> tuple[NodeState, InstallSnapshot]:
    """The snapshot has a configuration that the server does not know."""
    return me, replace(chunk, configuration=replace(chunk.configuration, learners=("S99",)))
