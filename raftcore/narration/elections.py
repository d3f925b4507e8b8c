"""Elections in sentences: pre-votes, votes, refusals, new leaders and lost leaderships.

Each public function narrates one event, or returns None if its sentence does not apply. Its
`context` has the step that the event belongs to, and `context.server(name)` is a server's state
before the event. Votes are counted as they arrive, whatever the candidate itself counts.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from raftcore.facts.outcomes import step_down_at, win_at
from raftcore.facts.steps import Step, Timeout
from raftcore.facts.tallies import arrived_votes, seeks_pre_votes, split_vote, votes
from raftcore.facts.verdicts import verdict
from raftcore.narration.moment import EventContext, Narration, about_step
from raftcore.texts.messages import message_name
from raftcore.texts.quorums import voters_text
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.extension_messages import PreVoteReply, TimeoutNow
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import join_with_and


def leader_elected(event: events.RoleChanged, context: EventContext) -> Narration | None:
    if event.role is not Role.LEADER:
        return None
    name = event.server
    win = win_at(context.moment.trace, context.position)
    text = f"{name} leads term {event.term}"
    if context.server(name).configuration.all_voters == (name,):
        text = f"{name} is the only voter and needs no other vote. {text}"
    elif win.votes and (voters := win.votes.counted_voters):
        noun = "vote" if len(voters) == 1 else "votes"
        text += f", with the {noun} of {join_with_and(voters)}: {voters_text(win.votes)}"
        text += "" if win.votes.is_met else ", which is no majority"
    if miscount := _miscount_text(win.refusers, win.nonvoters):
        text += f". It also counts {miscount}"
    return about_step(f"{text}. §5.2", context.step)


def _miscount_text(refusers: Sequence[ServerId], nonvoters: Sequence[ServerId]) -> str:
    """The servers that a candidate counts although it does not have their votes; or ""."""
    clauses = []
    if refusers:
        clauses.append(f"{join_with_and(refusers)}, which refused")
    if nonvoters:
        clauses.append(f"{join_with_and(nonvoters)}, from which it has no vote in this election")
    return ", and ".join(clauses)


def leadership_lost(event: events.RoleChanged, context: EventContext) -> Narration | None:
    name = event.server
    if context.server(name).role is not Role.LEADER or event.role is not Role.FOLLOWER:
        return None
    match step_down_at(context.moment.trace, context.position).reason:
        case "later term":
            return _later_term(event, context, consequence=", and steps down")
        case "removed":
            text = f"{name} is no longer a voter and steps down. §6"
        case "no majority":
            text = (
                f"No majority has answered {name} within an election timeout: it steps down. "
                "Thesis 6.2"
            )
        case _:
            for recognition in context.later(events.LeaderRecognized, name):
                news = _recognition_text(recognition, context, "leads")
                return about_step(f"{name} {news}, and steps down. §5.2", context.step)
            text = f"{name} steps down, and does not report why."
            if delivery := context.step.delivery:
                text = f"After {delivery.source}'s {message_name(delivery.message)}, {text}"
    return Narration(text, (name,))


def candidacy_lost(event: events.RoleChanged, context: EventContext) -> Narration | None:
    name = event.server
    candidate = context.server(name)
    if candidate.role is not Role.CANDIDATE or event.role is not Role.FOLLOWER:
        return None
    if event.term > candidate.current_term:
        return _later_term(event, context, consequence=", and becomes a follower")
    for recognition in context.later(events.LeaderRecognized, name):
        news = _recognition_text(recognition, context, "has won")
        return about_step(f"{name} {news}, and becomes a follower. §5.2", context.step)
    return Narration(f"{name} stops campaigning, and becomes a follower. §5.2", (name,))


def leader_recognized(event: events.LeaderRecognized, context: EventContext) -> Narration | None:
    if event.leader == event.server:
        return None
    news = _recognition_text(event, context, "leads")
    return Narration(f"{event.server} {news}. §5.2", (event.server, event.leader))


def _recognition_text(event: events.LeaderRecognized, context: EventContext, verb: str) -> str:
    """What a server concludes from a leader's message. Only one of its term proves who leads."""
    message_term = getattr(context.step.message, "term", None)
    is_raft = context.before.uses("answer_append_entries", "answer_install_snapshot")
    if message_term == event.term or (message_term is None and is_raft):
        return f"learns that {event.leader} {verb} term {event.term}"
    basis = "" if message_term is None else f", on a message of term {message_term}"
    return f"takes {event.leader} for the leader of term {event.term}{basis}"


def term_entered(event: events.RoleChanged, context: EventContext) -> Narration:
    """A follower has learned of a later term."""
    name = event.server
    if event.term > context.server(name).current_term:
        return _later_term(event, context)
    return Narration(f"{name} is a follower in term {event.term}. §5.1", (name,))


def _later_term(
    event: events.RoleChanged, context: EventContext, consequence: str = ""
) -> Narration:
    """A server learns of a later term."""
    step = context.step
    source = f" from {step.delivery.source}" if step.delivery else ""
    text = f"{event.server} learns{source} that term {event.term} has begun{consequence}. §5.1"
    return about_step(text, step)


def election_started(event: events.RoleChanged, context: EventContext) -> Narration | None:
    if event.role is not Role.CANDIDATE:
        return None
    name = event.server
    step = context.step
    predicate = f"becomes a candidate in term {event.term}. §5.2"
    if step.delivery and isinstance(step.message, TimeoutNow):
        text = f"{step.delivery.source}'s TimeoutNow reaches {name}: it {predicate}"
    elif step.delivery and isinstance(step.message, PreVoteReply):
        arrival = _arrival_text(step.delivery.source, context.server(name), is_pre_vote=True)
        text = f"{arrival}. {name} {predicate}"
    elif not _is_timeout(step):
        text = f"{name} {predicate}"
    elif len(rivals := _timed_out_together(event, context)) > 1:
        text = (
            f"{_timeouts_text(rivals)} become candidates in term {event.term}, "
            "and may split the vote. §5.2"
        )
        return Narration(text, rivals)
    else:
        text = f"{name}'s election timer runs out: it {predicate}"
    return about_step(text, step)


def _is_timeout(step: Step) -> bool:
    """Whether the server's timer has run out. Another Raft may not report a timer at all."""
    return isinstance(step.cause, Timeout) and step.before.timer_ms is not None


def _timed_out_together(
    event: events.RoleChanged | events.PreVoteStarted, context: EventContext
) -> tuple[ServerId, ...]:
    """The servers that have the same event in this moment, each because its timer ran out."""
    moment = context.moment
    names = [
        other.server
        for place, other in enumerate(moment.events)
        if isinstance(other, type(event))
        and replace(other, server=event.server) == event
        and (other is event or _is_timeout(EventContext(moment, place).step))
    ]
    return tuple(dict.fromkeys(names))


def _timeouts_text(names: tuple[ServerId, ...]) -> str:
    """The beginning of a sentence about servers whose timeouts end together."""
    return (
        f"The election timers of {join_with_and(names)} run out: "
        f"{'both' if len(names) == 2 else 'all'}"
    )


def vote_given(event: events.VoteGranted, context: EventContext) -> Narration | None:
    if event.candidate == event.server:
        return None
    text = f"{event.server} votes for {event.candidate} in term {event.term}"
    if objection := _objection_text(event, context.step):
        return Narration(f"{text}, although {objection}", (event.server, event.candidate))
    aside = ""
    candidate = context.after.servers.get(event.candidate)
    if candidate and candidate.role is Role.CANDIDATE and candidate.current_term == event.term:
        count = voters_text(arrived_votes(candidate))
        # The sentence may stay after the vote has arrived, so the count is in the past tense.
        aside = f" A vote counts once it arrives: {candidate.id} had {count} before."
    return Narration(f"{text}.{aside} §5.2", (event.server, event.candidate), aside=aside)


def _objection_text(vote: events.VoteGranted, step: Step) -> str:
    """A clause on why Figure 2 refuses this vote, with its section; "" if it allows the vote."""
    voter = step.before
    request = step.message
    if not isinstance(request, RequestVote) or request.candidate_id != vote.candidate:
        return ""
    match verdict(voter, request).reason if voter.reports_log else None:
        case Reason.ALREADY_VOTED:
            choice = "itself" if voter.voted_for == voter.id else voter.voted_for
            return f"it has voted for {choice} in this term. §5.2"
        case Reason.LOG_BEHIND:
            term, index = voter.log.end
            their_end = f"with entry {request.last_log_index} of term {request.last_log_term}"
            return (
                f"its own log is more up to date: it ends with entry {index} of term {term}, and "
                f"{vote.candidate}'s {their_end if request.last_log_index else 'is empty'}. §5.4.1"
            )
    return ""


def vote_split(event: events.MessageDelivered, context: EventContext) -> Narration | None:
    """A reply has reached a candidate, and now no candidate of its term has a vote to wait for."""
    if not isinstance(event.message, RequestVoteReply):
        return None
    term = event.message.term
    tallies = split_vote(context.after, term)
    if not tallies:
        return None
    counts = (f"{name} has {voters_text(tally)}" for name, tally in tallies.items())
    text = f"The vote in term {term} is split: {join_with_and(counts)}. Nobody has a majority. §5.2"
    return Narration(text, tuple(tallies))


def term_lowered(event: events.RoleChanged, context: EventContext) -> Narration | None:
    """A server has gone back to an earlier term."""
    if event.term >= context.server(event.server).current_term:
        return None
    text = f"{event.server} goes back to term {event.term}, which Raft forbids. §5.1"
    return Narration(text, (event.server,))


def vote_cleared(event: events.VoteCleared, context: EventContext) -> Narration:
    """A node has taken back its vote, which Raft forbids."""
    candidate = "itself" if event.candidate == event.server else event.candidate
    return Narration(
        f"{event.server} forgets that it has voted for {candidate} in term {event.term}. §5.2",
        (event.server,),
    )


def vote_counted(event: events.VoteCounted, context: EventContext) -> Narration | None:
    """A candidate counts a vote or pre-vote that decides nothing yet."""
    if event.voter == event.server:
        return None
    arrival = _arrival_text(event.voter, context.server(event.server), event.pre_vote)
    section = "Thesis 9.6" if event.pre_vote else "§5.2"
    return Narration(f"{arrival}. {section}", (event.server, event.voter))


def _arrival_text(voter: ServerId, candidate: ServerView, is_pre_vote: bool) -> str:
    """A sentence on a voter that a candidate counts. A wrong rule may count any reply."""
    if is_pre_vote:
        tally = votes(candidate).arrived
        has_arrived = candidate.replies.get(voter, False)
    else:
        tally = arrived_votes(candidate)
        has_arrived = voter in candidate.arrived
    if has_arrived:
        noun = "yes to the pre-vote" if is_pre_vote else "vote"
        return f"{voter}'s {noun} reaches {candidate.id}: {voters_text(tally)}"
    if voter in candidate.replies and is_pre_vote == seeks_pre_votes(candidate):
        return f"{candidate.id} counts {_miscount_text([voter], ())}"
    return f"{candidate.id} counts {_miscount_text((), [voter])}"


def pre_vote_started(event: events.PreVoteStarted, context: EventContext) -> Narration:
    """A server asks the others whether it would win."""
    name = event.server
    predicate = f"asks who would vote for it in term {event.term}. Thesis 9.6"
    if not _is_timeout(context.step):
        return Narration(f"{name} {predicate}", (name,))
    rivals = _timed_out_together(event, context)
    if len(rivals) > 1:
        opening = _timeouts_text(rivals)
        text = f"{opening} ask who would vote for them in term {event.term}. Thesis 9.6"
        return Narration(text, rivals)
    return Narration(f"{name}'s election timer runs out: it {predicate}", (name,))


def pre_vote_withdrawn(event: events.PreVoteWithdrawn, _: EventContext) -> Narration:
    """A server withdraws its pre-vote in favour of another server."""
    text = (
        f"{event.candidate} asks for pre-votes too, so {event.server} withdraws: "
        "two candidates might split the vote. §5.2"
    )
    return Narration(text, (event.server, event.candidate))


def transfer_started(event: events.TransferStarted, context: EventContext) -> Narration:
    text = (
        f"{event.server} begins to transfer its leadership to {event.target}, "
        "and accepts no commands meanwhile. Thesis 3.10"
    )
    return Narration(text, (event.server, event.target))


def transfer_ended(event: events.TransferEnded, context: EventContext) -> Narration:
    if event.done:
        outcome = f"is complete: {event.target} leads now"
    else:
        outcome = f"has failed: {event.target} did not become leader"
        leader = context.server(event.server)
        if leader.transfer and leader.transfer.deadline_ms <= event.at_ms and not leader.node:
            outcome += " within an election timeout"
    return Narration(
        f"{event.server}'s transfer of leadership {outcome}. Thesis 3.10",
        (event.server, event.target),
    )
