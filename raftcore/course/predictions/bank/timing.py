"""Questions for lab 12: election timeouts.

Each question's docstring is false on purpose: it is the misconception that the question addresses.

A question gets `run`, a fork of the cluster, and computes the answer by letting it continue. In an
answer, `why` explains options or likely mistakes. `not_yes` is shown to a student who wrongly says
yes, and `not_no` to one who wrongly says no.
"""

from collections.abc import Mapping
from itertools import count
from math import inf
from random import Random
from statistics import median

from msgspec.structs import replace

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.course.predictions.answers import Answer, Choice, Number, yes_or_no
from raftcore.course.predictions.key_moments import (
    KeyMoment,
    at_end,
    at_last,
    election_moments,
    later,
    win_moment,
)
from raftcore.course.predictions.question import question
from raftcore.course.predictions.situations import (
    UnsuitableRun,
    delay_range_ms,
    leader_of,
    pre_vote_text,
    require,
)
from raftcore.errors import ConditionNotReached
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.staging import TASK_CONFIG
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import MessageDropped, RoleChanged
from raftcore.vocabulary.timing import timing_problem
from raftcore.vocabulary.wording import counted

RUNS = 9
"""The number of runs from which a median is computed."""

LIMIT_MS = 1_500
"""How long each of these runs waits for a leader."""

Range = tuple[float, float]


def first_leader_ms(size: int, seed: int, config: Config) -> float:
    """When the first leader is elected; infinity if none is elected within LIMIT_MS."""
    cluster = Cluster(size, seed, config, checks=False)
    try:
        run_until_view(cluster, lambda view: view.leaders, limit_ms=LIMIT_MS)
    except ConditionNotReached:
        return inf
    return cluster.now_ms


def typical_ms(size: int, config: Config) -> float:
    """The median time until the first leader, over RUNS runs."""
    return median(first_leader_ms(size, seed, config) for seed in range(1, RUNS + 1))


def typical_run(size: int, config: Config, median_ms: float) -> Cluster:
    """The run that elects its first leader at this finite median time, up to that moment."""
    seeds = range(1, RUNS + 1)
    seed = next(seed for seed in seeds if first_leader_ms(size, seed, config) == median_ms)
    cluster = Cluster(size, seed, config)
    cluster.run_to(median_ms)
    return cluster


def time_text(time_ms: float) -> str:
    return f"more than {LIMIT_MS:,} ms" if time_ms == inf else f"{time_ms:,.0f} ms"


def require_leader(*times_ms: float) -> None:
    """Raise UnsuitableRun if all these times are infinite, which means that nobody was elected."""
    require(min(times_ms) != inf, f"a cluster that elects a leader within {LIMIT_MS:,} ms")


def range_text(timeout_ms: Range) -> str:
    return f"{timeout_ms[0]:g} to {timeout_ms[1]:g} ms"


def _delay_text(timeout_ms: Range, best_ms: Range, times: Mapping[Range, float]) -> str:
    """Why these timeouts elect a leader later than the best ones."""
    is_narrow = timeout_ms[1] - timeout_ms[0] < 10
    starts_later = timeout_ms > best_ms
    needs_retries = times[timeout_ms] > 2 * timeout_ms[1]
    if is_narrow and (needs_retries or not starts_later):
        return "These timers run out nearly together, so votes are often split."
    if starts_later:
        return "With these timeouts, the wait for the first timer to run out is longer."
    return "These timers often run out again before an election is over."


@question(
    "Which election timeouts elect a first leader soonest?",
    lab=12,
    start=lambda seed: Cluster(5, seed, TASK_CONFIG),
)
def best_timeout(run: Cluster) -> Answer:
    """The shortest timeouts are the fastest, however close together they are."""
    random = Random(run.scenario.seed)
    short_ms = float(random.choice([100, 120, 150]))
    require(
        run.config.heartbeat_ms < short_ms,
        f"heartbeat_ms below {short_ms:g}, since it tries election timeouts that short",
    )
    long_ms = float(random.choice([400, 500, 600]))
    ranges = random.sample(
        [
            (short_ms, short_ms + 2),
            (short_ms, 2 * short_ms),
            (long_ms, long_ms + 2),
            (long_ms, 2 * long_ms),
        ],
        3,
    )
    times = {
        timeout_range: typical_ms(
            len(run.server_ids), replace(run.config, election_timeout_ms=timeout_range)
        )
        for timeout_range in ranges
    }
    require_leader(*times.values())
    best_range = min(times, key=lambda timeout_range: times[timeout_range])
    best_config = replace(run.config, election_timeout_ms=best_range)
    example = typical_run(len(run.server_ids), best_config, times[best_range])
    # A saved answer holds the digest of this continuation.
    run.set_config(election_timeout_ms=best_range)
    run.run_for(2 * best_range[1])
    why = {
        range_text(timeout_range): _delay_text(timeout_range, best_range, times)
        for timeout_range in ranges
        if timeout_range != best_range
    }
    medians = ", ".join(
        f"{time_text(time_ms)} ({range_text(timeout_range)})"
        for timeout_range, time_ms in times.items()
    )
    return Choice(
        right=range_text(best_range),
        why=why,
        reason=f"The median time to elect a leader, in {RUNS} runs: {medians}. §9.3",
        facts=(
            f"A cluster of {len(run.server_ids)} servers starts. "
            f"A message takes {delay_range_ms(run)[0]:g} to {delay_range_ms(run)[1]:g} ms. "
            f"{pre_vote_text(run.view)}"
        ),
        moments=election_moments(
            example, f"This is the median run with timeouts of {range_text(best_range)}."
        ),
        example=example.scenario,
    )


def far_apart(seed: int) -> Cluster:
    """Servers in different places, with election timeouts that are long enough or not."""
    random = Random(seed)
    delay_ms = float(random.choice([60, 80, 100]))
    timeout_factor = random.choice([1.2, 10.0])
    timeout_ms = (round(delay_ms * timeout_factor), round(delay_ms * timeout_factor * 1.5))
    config = replace(
        TASK_CONFIG,
        delay_ms=(delay_ms, delay_ms),
        heartbeat_ms=delay_ms / 2,
        election_timeout_ms=timeout_ms,
    )
    return Cluster(5, seed, config)


@question("Will a majority follow a leader three seconds from now?", lab=12, start=far_apart)
def wide_area(run: Cluster) -> Answer:
    """Raft works with any timeouts, only more slowly."""
    shortest_ms, delay_ms = delay_range_ms(run)
    bound = "up to " if shortest_ms < delay_ms else ""
    timeout_ms = run.config.election_timeout_ms
    run.run_for(3_000)
    has_leader = run.leader is not None
    if has_leader:
        reason = "Messages are fast enough for these timeouts, so an election can finish."
    else:
        require(
            timing_problem(run.config),
            "a running majority, and timers that let it elect a leader within three seconds",
        )
        reason = "Messages are too slow for these timeouts: the next election cuts each one short."
    if has_leader:
        moments = win_moment(run, "The votes have arrived before the next timer ran out.")
        moments += at_end(run, f"A majority follows {run.leader}.")
    else:
        moments = [
            KeyMoment(
                event.at_ms,
                f"{event.server} becomes a candidate in term {event.term}, so votes for an "
                "earlier term are of no use.",
            )
            for event in later(run, RoleChanged, role=Role.CANDIDATE)
            if event.term > 1
        ][:1]
        term = max(server.current_term for server in run.view.servers.values())
        moments += at_end(run, f"The terms have reached {term}, and no majority follows a leader.")
    return yes_or_no(
        has_leader,
        not_yes=(
            f"The votes take {bound}{2 * delay_ms:g} ms to arrive. Before that, the next timer "
            "runs out, and the votes are for an old term."
        ),
        not_no=(
            f"The votes take {bound}{2 * delay_ms:g} ms to arrive, so a candidate has time to win."
        ),
        reason=f"{reason} §5.6",
        facts=(
            f"A message takes {bound}{delay_ms:g} ms, and the election timeouts are "
            f"{range_text(timeout_ms)}. {pre_vote_text(run.view)}"
        ),
        moments=moments,
    )


def exact_timeout(seed: int) -> Cluster:
    """All timeouts and delays are constant."""
    random = Random(seed)
    heartbeat_ms = float(random.choice([30, 40, 50]))
    timeout_ms = heartbeat_ms * random.randint(3, 6) + 10
    config = replace(
        TASK_CONFIG,
        delay_ms=(5.0, 5.0),
        heartbeat_ms=heartbeat_ms,
        election_timeout_ms=(timeout_ms, timeout_ms + 1),
    )
    cluster = Cluster(3, seed, config)
    cluster.set_timers({random.choice(cluster.server_ids): 10.0})
    cluster.run_for(100)
    return cluster


def starts_election(run: Cluster, leader: ServerId, follower: ServerId, lost_count: int) -> bool:
    """Whether the follower starts an election if it misses this many heartbeats in a row."""
    trial = run.fork()
    trial.set_link(leader, follower, up=False)
    reader = trial.trace.subscribe(len(trial.trace))
    dropped_count = 0
    while dropped_count < lost_count:
        trial.step()
        dropped_count += sum(
            isinstance(event, MessageDropped) and event.target == follower
            for event in reader.take()
        )
    trial.set_link(leader, follower, up=True)
    trial.run_for(2 * trial.config.heartbeat_ms)
    return any(
        isinstance(event, RoleChanged) and event.role is Role.CANDIDATE for event in reader.take()
    )


@question("How many lost heartbeats in a row cause no election?", lab=12, start=exact_timeout)
def lost_heartbeats(run: Cluster) -> Answer:
    """A follower reacts to the first heartbeat that is missing."""
    leader = leader_of(run)
    config = run.config
    interval_ms = config.heartbeat_ms
    timeout_ms = config.election_timeout_ms[0]
    if config.election_timeout_ms[1] - timeout_ms > 1 or config.delay_ms[0] != config.delay_ms[1]:
        raise UnsuitableRun(
            "this question needs constant delays and timeouts; call it with a seed, "
            "and it makes its own cluster"
        )
    follower = next(name for name in run.server_ids if name != leader.id)
    right = next(
        lost_count
        for lost_count in count()
        if starts_election(run, leader.id, follower, lost_count + 1)
    )
    require(
        (right + 1) * interval_ms <= timeout_ms + 1 and timeout_ms <= (right + 2) * interval_ms,
        "a follower that gets only heartbeats, and starts an election when its timer runs out",
    )
    run.set_link(leader.id, follower, up=False)
    run.run_for(2 * timeout_ms)
    mistakes = {
        right + 1: (
            f"Then {(right + 2) * interval_ms:g} ms pass between two heartbeats that arrive, "
            "which is longer than the timeout."
        ),
        0: (
            f"The timeout of {timeout_ms:g} ms is longer than two intervals, so a single lost "
            "message does no harm."
        ),
    }
    losses = later(run, MessageDropped, source=leader.id, target=follower)
    moments = at_last(
        losses[:right],
        f"{follower} has missed {counted(right, 'heartbeat')}. The next would still be in time.",
    )
    moments += [
        KeyMoment(event.at_ms, f"{follower} has missed that one too, so its timer runs out.")
        for event in later(run, RoleChanged, server=follower)[:1]
    ]
    return Number(
        right=right,
        unit="heartbeats",
        why={wrong: why for wrong, why in mistakes.items() if wrong != right},
        reason=(
            f"After {right} lost heartbeats, the next one arrives {(right + 1) * interval_ms:g} "
            f"ms after the last one received. The timer runs for {timeout_ms:g} ms. §5.2"
        ),
        facts=(
            f"{leader.id} sends a heartbeat every {interval_ms:g} ms, "
            f"and election timers run for {timeout_ms:g} ms."
        ),
        moments=moments,
    )


def narrow_or_wide(seed: int) -> Cluster:
    """A range of timeouts that makes split votes either rare or frequent."""
    random = Random(seed)
    wide_range = (500.0, 2_000.0)
    narrow_range = (150.0, 175.0)
    timeout_ms = random.choice([wide_range, narrow_range])
    # With the narrow range, only three servers clearly beat a larger cluster. Four servers split
    # their votes as often as eight, because two candidates can tie.
    size = random.choice([3, 4]) if timeout_ms == wide_range else 3
    return Cluster(size, seed, replace(TASK_CONFIG, election_timeout_ms=timeout_ms))


@question(
    "Will a cluster with four more servers usually have its first leader sooner?",
    lab=12,
    start=narrow_or_wide,
)
def more_servers(run: Cluster) -> Answer:
    """More servers always slow down the election, since it needs more votes."""
    size = len(run.server_ids)
    timeout_ms = run.config.election_timeout_ms
    require(size + 4 <= SMALL_CLUSTER, f"a cluster of at most {SMALL_CLUSTER - 4} servers")
    small_ms = typical_ms(size, run.config)
    large_ms = typical_ms(size + 4, run.config)
    require_leader(small_ms, large_ms)
    run.run_for(min(small_ms, LIMIT_MS))  # a saved answer holds the digest of this continuation
    sooner_ms, sooner_size = min((small_ms, size), (large_ms, size + 4))
    later_ms, later_size = max((small_ms, size), (large_ms, size + 4))
    example = typical_run(sooner_size, run.config, sooner_ms)
    return yes_or_no(
        large_ms < small_ms,
        not_yes="The first of more timers runs out sooner, but split votes become more likely too.",
        not_no=(
            "The election starts when the first timer runs out, "
            "and the first of many runs out sooner than the first of a few."
        ),
        reason=(
            f"The median time to elect a leader, in {RUNS} runs: {time_text(small_ms)} with "
            f"{size} servers, {time_text(large_ms)} with {size + 4}. §9.3"
        ),
        facts=(
            f"The cluster has {size} servers, and its election timeouts are "
            f"{range_text(timeout_ms)}. {pre_vote_text(run.view)}"
        ),
        moments=election_moments(
            example,
            f"This is the median run with {sooner_size} servers. With {later_size}, it takes "
            f"{time_text(later_ms)}.",
        ),
        example=example.scenario,
    )
