"""Derives calls that random runs rarely produce from those that they do.

Each function takes the two arguments of a recorded call, and returns those of a new call. Its
docstring describes the new situation. If a call is not suitable, it is returned unchanged.

An exercise lists these functions as its `variations`, and a student's function is tested on the
derived calls too. The first argument is usually a server's state. The second is usually a message,
or None if the rule takes only one argument.
"""

from msgspec.structs import asdict, replace

from raftcore.consensus import SnapshotTransfer
from raftcore.consensus.state import NodeState
from raftcore.user_code.state_copy import copy_state
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, Entry
from raftcore.vocabulary.persistent_state import Session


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
