"""Changes of a recorded call, for situations that random runs seldom reach.

Each changes a copy of the state, and returns the request.
"""

from msgspec.structs import replace

from raftcore.consensus.state import NodeState
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries


def in_joint_configuration(me: NodeState, _request: None) -> None:
    """This server and one other are the old voters, and all others are the new ones."""
    if me.peers:
        _configure(me, Configuration(tuple(sorted((me.id, me.peers[0]))), me.peers))


def with_learner(me: NodeState, _request: None) -> None:
    """One other server has no vote."""
    voters = tuple(sorted((me.id, *me.peers[:-1])))
    _configure(me, Configuration(voters, learners=me.peers[-1:]))


def with_slow_disk(me: NodeState, _request: None) -> None:
    """Only the committed entries are on this server's disk."""
    me.synced_index = min(me.synced_index, me.commit_index)


def from_the_start(me: NodeState, request: AppendEntries) -> AppendEntries:
    """The leader has gone back to the start of the log, and sends a heartbeat."""
    log = me.log
    return replace(request, prev_log_index=log.base_index, prev_log_term=log.base_term, entries=())


def _configure(me: NodeState, configuration: Configuration) -> None:
    me.configuration = me.log.configuration = configuration
    me.log.configurations[-1] = me.log.configuration_index, configuration
