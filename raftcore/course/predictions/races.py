"""States what chance decides in the next election, so that a student can work out the rest.

The timers alone don't decide an election if two of them expire within a message's delay, or if a
timer is restarted with a new random timeout first.
"""

from math import inf

from raftcore.cluster.cluster import Cluster
from raftcore.course.predictions.situations import campaigning, elect_next, election_timers
from raftcore.explain.eligible_leaders import with_actual_delays
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Role, ServerId, Term
from raftcore.vocabulary.events import MessageDelivered, RoleChanged
from raftcore.vocabulary.messages import RequestVote


def race_text(run: Cluster) -> str:
    """The random events that decide who is elected next, or "" if the timers and logs do."""
    trial = run.fork()
    elect_next(trial)
    events = trial.trace[len(run.trace) :]
    candidacies = [
        event for event in events if isinstance(event, RoleChanged) and event.role is Role.CANDIDATE
    ]
    contested_terms = _contested_terms(run.view, candidacies)
    expiry_ms = {name: end_ms for name, (_, end_ms) in election_timers(run.view).items()}
    requests: set[tuple[ServerId, Term]] = set()
    lines = []
    for event in events:
        time_text = f"In {event.at_ms - run.now_ms:,.0f} ms"
        match event:
            case RoleChanged(role=Role.CANDIDATE, server=name):
                if abs(expiry_ms.get(name, inf) - event.at_ms) >= 1:
                    lines.append(f"{time_text}, {name} starts a new election.")
            case MessageDelivered(target=name, message=RequestVote() as request):
                is_first = (name, request.term) not in requests
                requests.add((name, request.term))
                if is_first and request.term in contested_terms:
                    order = _order_text(event.at_ms, expiry_ms.get(name, inf))
                    lines.append(
                        f"{time_text}, {request.candidate_id}'s request reaches {name}{order}."
                    )
    if not lines:
        return ""
    if run.config.pre_vote:
        heading = (
            "A timer only starts a pre-vote. Chance decides which pre-votes succeed, and when:"
        )
    else:
        heading = "Chance decides new timeouts, and which request arrives first:"
    return "\n".join([heading, *lines])


def _order_text(arrival_ms: float, expiry_ms: float) -> str:
    """Whether a request beats its receiver's timer, if rounded times may not show that."""
    if abs(arrival_ms - expiry_ms) >= 1:
        return ""
    return f", just {'before' if arrival_ms < expiry_ms else 'after'} the time stated for its timer"


def _contested_terms(view: ClusterView, candidacies: list[RoleChanged]) -> set[Term]:
    """The terms in which a candidate's requests race with a rival, or with a timer."""
    config = with_actual_delays(view, view.config)
    request_ms = config.sync_ms + config.delay_ms[1]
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
