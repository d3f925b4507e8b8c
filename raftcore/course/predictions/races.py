"""Decides whether stated timers and delays let a student work out the next election.

They do only in a plain cluster. Even there, the timers alone don't decide an election if two of
them expire within a message's delay. The question then also states when the requests arrive.
"""

from math import inf

from msgspec.structs import fields, replace

from raftcore.cluster.api.cluster import Cluster
from raftcore.course.predictions.situations import (
    campaigning,
    elect_next,
    election_timers,
    is_cleanly_split,
    require,
)
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role, ServerId, Term
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import MessageDelivered, RoleChanged, VoteGranted
from raftcore.vocabulary.messages import RequestVote

SECOND_ROUND = (
    "a new random timeout decides the election, as after a split vote. Try another seed, or move "
    "the timers apart with cluster.set_timers"
)

FREE_SETTINGS = {
    "election_timeout_ms",
    "heartbeat_ms",
    "delay_ms",
    "bandwidth_mbps",
    "overload_protection",
    "regions",
    "round_trips_ms",
    "sync_ms",
    "max_entries_per_message",
    "max_bytes_per_message",
    "max_messages_in_flight",
    "no_op",
    "fast_backtracking",
    "pre_vote",
    "check_quorum",
    "leader_guard",
    "snapshot_every",
    "snapshot_chunk_bytes",
    "reads",
    "client_sessions",
    "session_timeout_ms",
    "client_retry_ms",
    "client_limit_ms",
}
"""A plain cluster may have any value for these settings, and has the default for all others.

Questions that state delays also refuse regions and a limited bandwidth; see `delay_range_ms`.
"""


def require_plain_cluster(run: Cluster) -> None:
    """Raise UnsuitableRun unless the links, disks and clocks are exactly as the settings say."""
    view = run.view
    config = view.config
    default_config = Config()
    for name in (field.name for field in fields(Config) if field.name not in FREE_SETTINGS):
        is_default = getattr(config, name) == getattr(default_config, name)
        _require(is_default, f"it changes the setting {name}")
    for (source, target), link in sorted(view.links.items()):
        is_usual = replace(link, up=True) == config.healthy_link
        _require(is_usual, f"the link from {source} to {target} differs")
    for name, server in view.servers.items():
        _require(_is_plain(server, config), f"{name} is paused, or has a different clock or disk")
    for send in view.messages.values():
        is_on_time = send.deliver_at_ms <= send.at_ms + _longest_delay_ms(config)
        may_be_queued = config.bandwidth_mbps > 0
        is_usual = (is_on_time or may_be_queued) and send.id not in view.held_ms
        _require(is_usual, f"message {send.id} is delayed")
    _require(is_cleanly_split(view), "it has a partial or one-way partition")


def _longest_delay_ms(config: Config) -> float:
    round_trips_ms = [round_trip_ms for _, round_trip_ms in config.round_trips_ms]
    return config.delay_ms[1] + max(round_trips_ms, default=0) / 2


def _is_plain(server: ServerView, config: Config) -> bool:
    has_usual_disk = server.disk in (None, DiskState(sync_ms=config.sync_ms)) and not server.damage
    return has_usual_disk and server.clock_rate == 1 and not server.paused


def _require(condition: bool, difference: str) -> None:
    require(
        condition,
        "equal links and disks, no faults other than crashes and clean partitions, and one round "
        f"of election, since it states timers or delays. This cluster does not fit: {difference}",
    )


def race_text(run: Cluster, *, needs_winner: bool) -> str:
    """The order of arrivals that decides who is elected next, or "" if the timers and logs do.

    Raises UnsuitableRun unless the running timers are the only ones that start elections: until a
    server wins or, without `needs_winner`, in the next term.
    """
    _require(not run.config.pre_vote, "pre-vote adds a round")
    _require(not run.config.leader_guard, "with leader_guard, votes depend on unstated times")
    trial = run.fork()
    elect_next(trial)
    events = trial.trace[len(run.trace) :]
    candidacies = [
        event for event in events if isinstance(event, RoleChanged) and event.role is Role.CANDIDATE
    ]
    if not needs_winner:
        candidacies = [event for event in candidacies if event.term == candidacies[0].term]
    contested_terms = _contested_terms(run.view, candidacies)
    expiry_ms = {name: end_ms for name, (_, end_ms) in election_timers(run.view).items()}
    for candidacy in candidacies:
        is_stated = abs(expiry_ms.get(candidacy.server, inf) - candidacy.at_ms) < 1
        _require(is_stated, SECOND_ROUND)
    requests: set[tuple[ServerId, Term]] = set()
    votes = {
        (vote.server, vote.candidate, vote.term) for vote in events if type(vote) is VoteGranted
    }
    lines = []
    for event in events:
        match event:
            case MessageDelivered(target=name, message=RequestVote() as request):
                is_first = (name, request.term) not in requests
                requests.add((name, request.term))
                is_granted = (name, request.candidate_id, request.term) in votes
                if (is_first or is_granted) and request.term in contested_terms:
                    order = _order_text(event.at_ms, expiry_ms.get(name, inf))
                    lines.append(
                        f"In {event.at_ms - run.now_ms:,.0f} ms, {request.candidate_id}'s request "
                        f"reaches {name}{order}."
                    )
    if not lines:
        return ""
    return "\n".join(["Chance decides which request arrives first:", *lines])


def _order_text(arrival_ms: float, expiry_ms: float) -> str:
    """Whether a request beats its receiver's timer, if rounded times may not show that."""
    if abs(arrival_ms - expiry_ms) >= 1:
        return ""
    return f", just {'before' if arrival_ms < expiry_ms else 'after'} the time stated for its timer"


def _contested_terms(view: ClusterView, candidacies: list[RoleChanged]) -> set[Term]:
    """The terms in which a candidate's requests race with a rival, or with a timer."""
    # The extra millisecond allows for the rounding of the stated times.
    request_ms = view.config.sync_ms + _longest_delay_ms(view.config) + 1
    terms = {view.servers[name].current_term for name in campaigning(view)}
    for candidacy in candidacies:
        has_rival = sum(other.term == candidacy.term for other in candidacies) > 1
        has_close_timer = any(
            name != candidacy.server and 0 <= end_ms - candidacy.at_ms <= request_ms
            for name, (_, end_ms) in election_timers(view).items()
        )
        if has_rival or has_close_timer:
            terms.add(candidacy.term)
    return terms
