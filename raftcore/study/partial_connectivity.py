"""Clusters in which some links fail, and Raft may keep no leader although a majority is connected.

The two examples are those of Howard and Abraham, "Raft does not Guarantee Liveness in the face of
Network Faults" (2020).
"""

from collections.abc import Mapping

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function, public_module
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.errors import ConfigError
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import FIGURE_2

__all__ = ["FAILURES", "lose_links"]

public_module(__name__)


class Failure(Struct, frozen=True):
    """What fails while `leader` leads: links, in both directions, and servers."""

    leader: ServerId
    links: tuple[tuple[ServerId, ServerId], ...]
    servers: tuple[ServerId, ...] = ()


NOT_HEARD_BY_ALL = Failure(
    "S3", (("S1", "S4"), ("S1", "S5"), ("S2", "S5"), ("S3", "S4"), ("S4", "S5"))
)
"""S1, S2 and S3 are still connected. S4 reaches only S2, and S5 only the leader."""

NO_MAJORITY = Failure("S4", (("S1", "S4"), ("S3", "S4")), ("S5",))
"""S1, S2 and S3 are still connected. The leader reaches only S2, and S5 has crashed."""

FAILURES: Mapping[str, Failure] = {
    "leader not heard by all": NOT_HEARD_BY_ALL,
    "leader without a majority": NO_MAJORITY,
}
"""Both examples, for `grid(what=FAILURES)`."""


@public_function
def lose_links(
    seed: int,
    what: Failure = NOT_HEARD_BY_ALL,
    *,
    pre_vote: bool = False,
    check_quorum: bool = False,
) -> Cluster:
    """Run five servers with some failed links, for `campaign(lose_links, measure=availability)`.

    The run ends ten simulated seconds after the failure.

    Args:
        seed: The seed of the run.
        what: The links and servers that fail, such as a value of FAILURES.
        pre_vote: Turns on pre-vote together with `leader_guard`, as in thesis 9.6.
        check_quorum: Whether a leader steps down when it can't reach a majority.

    Raises:
        ConfigError: An argument is not valid.
    """
    if not isinstance(what, Failure):
        raise ConfigError(f"what={short_repr(what)} must be a Failure, such as NO_MAJORITY")
    cluster = Cluster(
        5,
        seed,
        replace(
            FIGURE_2,
            pre_vote=pre_vote,
            leader_guard=pre_vote,
            check_quorum=check_quorum,
            fast_backtracking=True,
        ),
    )
    shortest, longest = cluster.config.election_timeout_ms
    # Let the intended leader's timer run out first, so that it wins the first election.
    cluster.set_timers(
        {
            server: shortest + 10 if server == what.leader else longest
            for server in cluster.server_ids
        }
    )
    run_until_won(simulation_of(cluster))
    for one_end, other_end in what.links:
        cluster.cut(one_end, other_end)
    for server in what.servers:
        cluster.crash(server)
    cluster.run_for(10_000)
    return cluster
