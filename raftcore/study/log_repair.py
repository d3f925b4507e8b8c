"""The logs of the paper's Figure 7: how many messages a new leader needs until each follower has
its log (§5.3).
"""

from msgspec.structs import replace

from raftcore.cluster.cluster import Cluster
from raftcore.consensus.replication import handle_append_entries_reply
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.custom_rules.rulebook import AnyNode
from raftcore.study.measures import recording_of
from raftcore.study.parameters import Value
from raftcore.trace.run import Run
from raftcore.vocabulary.config import FIGURE_2
from raftcore.vocabulary.initial_logs import FIGURE_7
from raftcore.vocabulary.messages import AppendEntriesReply

CALM = replace(FIGURE_2, election_timeout_ms=(5_000.0, 10_000.0), heartbeat_ms=4_000.0)
"""No other server becomes a candidate, and no heartbeats are counted."""


def step_back_one_entry(me: NodeState, reply: AppendEntriesReply) -> None:
    """Decrement nextIndex by one after a refusal, as in Figure 2, whatever the follower says about
    its log.
    """
    handle_append_entries_reply(
        me, replace(reply, conflict_term=0, conflict_index=reply.prev_log_index)
    )


BACKTRACKING = {
    "one entry": Rules(handle_append_entries_reply=step_back_one_entry),
    "one term": Rules(),
}
"""How far the leader goes back after each refusal, for `grid(rules=BACKTRACKING)`: as in Figure 2,
or as at the end of §5.3.
"""


def repair_logs(seed: int = 1, rules: Rules | None = None, node: AnyNode = None) -> Cluster:
    """A cluster with the logs of Figure 7, one simulated second after S1 became a candidate.

    By then, all logs are equal.
    """
    cluster = Cluster(len(FIGURE_7), seed, CALM, rules, logs=FIGURE_7, node=node)
    cluster.time_out("S1")
    cluster.run_for(1_000)
    return cluster


def messages_to_repair(run: Run) -> dict[str, Value]:
    """After `repair_logs`: how many AppendEntries the leader sent to each of the followers "a" to
    "f", with the final one.
    """
    messages = recording_of(run).messages
    sent = messages.loc[messages["kind"] == "AppendEntries", "target"].value_counts()
    return {
        letter: int(sent.get(follower, 0))
        for letter, follower in zip("abcdef", run.server_ids[1:], strict=False)
    }
