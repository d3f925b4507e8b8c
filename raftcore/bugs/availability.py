"""Bugs that leave clients without an answer, although safety holds (§8, thesis 6.2).

Each bug has wrong rules, in which a comment "wrong:" marks the mistake, and a trigger: a function
that drives a new cluster until the mistake shows.
"""

from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.bugs.sessions import lose_reply
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus.extensions.reads import has_lost_majority
from raftcore.consensus.replication import answer_client_request
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.staging import MANUAL_ELECTIONS, elect, settle
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Get, ReadMode, Result
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Entry
from raftcore.vocabulary.persistent_state import Session
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.sessions import answer_repeated_command

RETRYING_CLIENTS = replace(MANUAL_ELECTIONS, client_sessions=True, client_retry_ms=500.0)

GUARANTEED_LEADER = replace(
    MANUAL_ELECTIONS,
    election_timeout_ms=(1_000.0, 2_000.0),
    pre_vote=True,
    check_quorum=True,
    leader_guard=True,
    client_sessions=True,
    client_retry_ms=500.0,
    client_limit_ms=60_000.0,
)
"""Settings that guarantee a leader while a quorum stays connected, with patient clients."""

# ---- wrong rules


def never_lose_a_majority(me: NodeState) -> bool:
    """Whether this leader must step down because it has lost its majority."""
    # wrong: without a majority a leader must step down, or its followers elect no other
    # (thesis 6.2)
    return False


def keep_leading_while_joint(me: NodeState) -> bool:
    """Whether this leader must step down because it has lost its majority."""
    # wrong: another leader can complete the change (§6)
    return not me.configuration.is_joint and has_lost_majority(me)


def refuse_everything(me: NodeState, request: ClientRequest) -> ClientReply:
    """Refuse the request and name the leader."""
    # wrong: a leader must accept commands
    return ClientReply(
        request.client_id,
        request.sequence_num,
        me.id,
        ok=False,
        leader_id=me.leader_id,
        reason=Reason.NOT_LEADER,
    )


def ignore_repeated_request(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Append the command, unless it is already the last entry of the log."""
    last_entry = me.log.entries[-1] if me.role is LEADER and me.log.entries else None
    if last_entry and (last_entry.client_id, last_entry.sequence_num) == (
        request.client_id,
        request.sequence_num,
    ):
        # wrong: the entry may have been applied and its reply lost, so the client needs another
        # (§8)
        return None
    return answer_client_request(me, request)


def lead_without_no_op(me: NodeState) -> None:
    """Become leader."""
    # wrong: until it commits an entry of its own term, a leader can't answer reads (§8)
    me.become_leader()


def refuse_repeated_command(session: Session | None, entry: Entry) -> Result | None:
    """Refuse a command that its session has seen before, by acting as if there were no session."""
    is_repeated = session is not None and entry.sequence_num == session.sequence_num
    # wrong: the client needs the stored answer (thesis 6.3)
    return answer_repeated_command(None if is_repeated else session, entry)


# ---- triggers


def connect_leader_to_bridge_only(cluster: Cluster) -> None:
    """The leader S1 reaches only S2, and only S2 reaches a majority. Then a client writes."""
    cluster.run_for(1_000)
    elect(cluster, "S1")
    settle(cluster)
    for first, second in (
        ("S1", "S3"),
        ("S1", "S4"),
        ("S1", "S5"),
        ("S3", "S4"),
        ("S3", "S5"),
        ("S4", "S5"),
    ):
        cluster.cut(first, second)
    cluster.submit("SET x 1", through="S2")
    cluster.run_for(30_000)


def cut_replies_during_change(cluster: Cluster) -> None:
    """The leader S1 appends a joint configuration, and then hears from no other server."""
    cluster.run_for(1_000)
    elect(cluster, "S1")
    settle(cluster)
    for name in ("S2", "S3", "S4", "S5"):
        cluster.set_link(name, "S1", up=False)
    cluster.change_membership(["S1", "S2", "S3"])
    cluster.submit("SET x 1", through="S2")
    cluster.run_for(30_000)


def submit_to_leader(cluster: Cluster) -> None:
    """Submit a command to the leader S1."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(2_000)


def read_from_new_leader(cluster: Cluster) -> None:
    """Ask the leader S1 for a read, while nobody writes."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.submit(Get("x", ReadMode.READ_INDEX), through="S1")
    cluster.run_for(2_000)


AVAILABILITY = (
    PlantedBug(
        number="34",
        name="Leader without a majority stays",
        description="A leader that no longer hears from a majority does not step down.",
        property="Answered",
        seen_in="openraft#2080, RATIS-981",
        rules=Rules(has_lost_majority=never_lose_a_majority),
        trigger=connect_leader_to_bridge_only,
        size=5,
        config=GUARANTEED_LEADER,
    ),
    PlantedBug(
        number="35",
        name="Every command is refused",
        description="A server refuses every command and every read, even while it leads.",
        property="Answered",
        seen_in="openraft#1910",
        rules=Rules(answer_client_request=refuse_everything, answer_read=refuse_everything),
        trigger=submit_to_leader,
    ),
    PlantedBug(
        number="43",
        name="Retry never answered",
        description=(
            "A leader ignores a retry of a command that it has just appended, even if its reply "
            "was lost."
        ),
        property="Answered",
        seen_in="tests of this project",
        rules=Rules(answer_client_request=ignore_repeated_request),
        trigger=lose_reply,
        config=RETRYING_CLIENTS,
    ),
    PlantedBug(
        number="44",
        name="Reads wait for a write",
        description=(
            "A new leader does not append a no-op, so it answers reads only after some client "
            "has written."
        ),
        property="Answered",
        seen_in="tests of this project",
        rules=Rules(start_leading=lead_without_no_op),
        trigger=read_from_new_leader,
    ),
    PlantedBug(
        number="45",
        name="Retry refused",
        description=(
            "A server refuses a retry as if its session had expired, "
            "instead of repeating the answer."
        ),
        property="Answered",
        seen_in="tests of this project",
        rules=Rules(answer_repeated_command=refuse_repeated_command),
        trigger=lose_reply,
        config=RETRYING_CLIENTS,
    ),
    PlantedBug(
        number="47",
        name="No check-quorum in a joint configuration",
        description=(
            "A leader that no longer hears from a majority does not step down while its "
            "configuration is joint."
        ),
        property="Answered",
        seen_in="tests of this project",
        rules=Rules(has_lost_majority=keep_leading_while_joint),
        trigger=cut_replies_during_change,
        size=5,
        config=GUARANTEED_LEADER,
    ),
)
