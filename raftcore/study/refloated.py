"""The experiment of "Raft Refloated" (Howard et al., 2015) on the timers of candidates."""

from random import Random

from msgspec.structs import replace

from raftcore.arguments.public import public_function, public_module
from raftcore.arguments.scalars import check_range
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.consensus import election
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.study.networks import normal
from raftcore.study.parameters import Value
from raftcore.study.published import lines_from
from raftcore.study.raft_paper import SHORTEST_TIMEOUT_MS
from raftcore.trace.run import Run, require_run
from raftcore.user_code.rulebook import AnyNode
from raftcore.vocabulary.basic_types import CANDIDATE
from raftcore.vocabulary.config import FIGURE_2
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import RequestVote

__all__ = ["AUTHORS_TIMERS", "REFLOATED", "TIMERS", "elect_leader", "election_time"]

public_module(__name__)

REFLOATED = lines_from(
    (5, 25, 50, 75, 95, 99),
    {
        ("original", "150–151"): (570, 1_164, 1_778, 2_660, 4_809, 7_014),
        ("original", "150–155"): (116, 283, 460, 742, 1_311, 1_826),
        ("original", "150–175"): (92, 110, 131, 152, 321, 563),
        ("original", "150–200"): (95, 113, 132, 153, 174, 328),
        ("original", "150–300"): (102, 128, 150, 172, 207, 235),
        ("original", "12–24"): (16, 20, 28, 46, 77, 111),
        ("backoff", "150–151"): (543, 847, 1_180, 1_617, 2_978, 4_962),
        ("backoff", "150–155"): (112, 283, 457, 612, 941, 1_321),
        ("fixed", "150–151"): (126, 151, 175, 198, 308, 360),
        ("fixed", "150–155"): (114, 142, 166, 191, 281, 341),
        ("both", "150–151"): (123, 152, 184, 233, 332, 385),
        ("both", "150–155"): (115, 143, 175, 214, 303, 337),
    },
)
"""Raft Refloated (Howard et al., 2015): 1,000 simulated elections for each line, by `rules` and
`timeout_ms`, from the raw data.
"""


NETWORK = replace(FIGURE_2, sync_ms=0.0, fast_backtracking=True, **normal(5, 3))
"""Delays are normally distributed, with mean 5 ms and deviation 3 ms; disks take no time."""

SHORT_MS = 23.0
"""The shortest timeout of a candidate in the variants "fixed" and "both".

The longest is twice that.
"""


@public_function
def elect_leader(
    seed: int,
    timeout_ms: tuple[float, float] = (150.0, 300.0),
    *,
    rules: Rules | None = None,
    node: AnyNode = None,
) -> Cluster:
    """Run until a leader is elected, for `campaign(elect_leader, measure=election_time)`.

    The timers of all five servers start together. The published results fit if all five take part:
    with four, more votes would be split.

    Args:
        seed: The seed of the run.
        timeout_ms: The range of election timeouts. The heartbeat interval is half the shortest.
        rules: Custom rules, as for Cluster.
        node: Another Raft, as for Cluster.

    Raises:
        ConfigError: An argument is not valid.
    """
    shortest, _ = check_range("timeout_ms", timeout_ms, minimum=SHORTEST_TIMEOUT_MS)
    config = replace(NETWORK, election_timeout_ms=timeout_ms, heartbeat_ms=shortest / 2)
    cluster = Cluster(size=5, seed=seed, config=config, rules=rules, trace=False, node=node)
    run_until_won(simulation_of(cluster), limit_ms=1e7)
    return cluster


@public_function
def election_time(run: Run) -> dict[str, Value]:
    """Measure `downtime_ms`, the simulated time without a leader.

    As in the paper, a random part of a heartbeat interval is subtracted: the leader crashed that
    long after its last heartbeats.

    Args:
        run: The result of `elect_leader`.
    """
    require_run(run)
    crashed_ms = Random(f"{run.scenario.seed} crash").uniform(0, run.config.heartbeat_ms)
    return {"downtime_ms": run.now_ms - crashed_ms}


# ---- the candidate's timer
# Each variant starts an election as usual, and then replaces its timeout. `me.draw()` is a random
# number from 0 to 1.


def start_with_longer_range(me: NodeState) -> None:
    """Double the range of timeouts for each election that was lost since the last leader."""
    election.start_election(me)
    me.deadline_ms = (
        me.now_ms + me.min_timeout_ms + me.timeout_range_ms * 2 ** lost_elections(me) * me.draw()
    )


def start_with_short_timer(me: NodeState) -> None:
    """Wait only 23 to 46 ms for votes, since a candidate waits for no heartbeats."""
    election.start_election(me)
    me.deadline_ms = me.now_ms + SHORT_MS + SHORT_MS * me.draw()


def start_with_both(me: NodeState) -> None:
    """Wait only 23 to 46 ms, and double this range for each lost election."""
    election.start_election(me)
    me.deadline_ms = me.now_ms + SHORT_MS + SHORT_MS * 2 ** lost_elections(me) * me.draw()


def lost_elections(me: NodeState) -> int:
    """The number of terms between that of the candidate's last entry and its current term.

    Each leader appends an entry, so as far as the candidate knows, these terms had no leader.
    """
    return me.current_term - me.log.last_term - 1


TIMERS = {
    "original": Rules(),
    "backoff": Rules(start_election=start_with_longer_range),
    "fixed": Rules(start_election=start_with_short_timer),
    "both": Rules(start_election=start_with_both),
}
"""The four variants, for `grid(rules=TIMERS)`."""


# ---- where the authors' simulator differs from Figure 2


def refuse_as_candidate(me: NodeState, request: RequestVote | PreVote) -> bool:
    """Make a candidate refuse a vote request of a later term, and then wait as a follower.

    In Figure 2, it would vote. This replaces `hears_leader`, the only rule that is called before a
    server enters the later term.
    """
    if (
        me.role is not CANDIDATE
        or not isinstance(request, RequestVote)
        or request.term <= me.current_term
    ):
        return False
    me.become_follower(request.term)
    me.reset_election_timer()
    return True


AUTHORS_TIMERS = {
    name: replace(rules, hears_leader=refuse_as_candidate) for name, rules in TIMERS.items()
}
"""The four variants with candidates as in the authors' simulator
(github.com/heidihoward/ocaml-raft, lib/simulator.ml).
"""
