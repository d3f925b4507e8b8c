"""The leader guard (thesis 4.2.3): a server that hears from a leader does not vote."""

from raftcore.consensus.extensions.reads import confirm_rounds
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import RequestVote


def hears_leader(me: NodeState, request: RequestVote | PreVote) -> bool:
    """Whether this server heard from a leader within the minimum election timeout.

    If so, it refuses to vote (thesis 4.2.3), even in a term that it has already entered, since the
    leader's lease depends on that (thesis 6.4.1). An election that the leader asked for is exempt.

    A leader refuses too, for as long as a majority answers it. To find that out, it first counts
    the replies that have arrived, which may extend its lease. Other servers are left unchanged.
    """
    is_exempt = isinstance(request, RequestVote) and request.transferred
    if not me.config.leader_guard or is_exempt:
        return False
    if me.leader_state:
        confirm_rounds(me, me.leader_state)
        heard_ms = me.leader_state.quorum_heard_ms
    else:
        heard_ms = me.leader_heard_ms
    return me.now_ms - heard_ms < me.scaled_ms(me.config.election_timeout_ms[0])
