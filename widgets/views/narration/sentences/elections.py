"""Elections in sentences: pre-votes, votes, refusals, new leaders and lost leaderships.

Each public function narrates one event, or returns None if its sentence does not apply. Its
`context` has the other events of the same moment, and `context.server(name)` is a server's state
before the event. A node is a server that runs another Raft, and may report less about itself.
"""

from raftcore.vocabulary import events
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.wording import join_with_and
from widgets.views.narration.sentences.moment import EventContext, Narration, count_text


def leader_elected(event: events.RoleChanged, context: EventContext) -> Narration | None:
    if event.role is not Role.LEADER:
        return None
    winner = context.server(event.server)
    vote = context.earlier(events.VoteCounted, event.server)
    sentence = f"{event.server} leads term {event.term}. §5.2"
    if vote is None or vote.pre_vote or vote.voter == event.server:
        if winner.configuration.all_voters == (event.server,):
            sentence = f"{event.server} is the only voter and needs no other vote. {sentence}"
        return Narration(sentence, (event.server,))
    voters = [name for name in winner.configuration.all_voters if name in winner.votes]
    count = count_text(winner.configuration, voters)
    return Narration(
        f"{event.server} leads term {event.term}, with the votes of {join_with_and(voters)}: "
        f"{count}. §5.2",
        (event.server, vote.voter),
    )


def leadership_lost(event: events.RoleChanged, context: EventContext) -> Narration | None:
    name = event.server
    leader = context.server(event.server)
    cause = context.delivery(event.server)
    if leader.role is not Role.LEADER or event.role is Role.LEADER:
        return None
    if event.term > leader.current_term:
        return _later_term(event, cause, consequence=", and steps down")
    if name not in leader.configuration.all_voters:
        return Narration(f"{name} is no longer a voter and steps down. §6", (name,))
    if leader.node or not context.before.uses("has_lost_majority", "is_quorum"):
        return Narration(f"{name} steps down, and does not report why.", (name,))
    if cause is None and context.before.config.check_quorum:
        return Narration(
            f"No majority has answered {name} within an election timeout: it steps down. "
            "Thesis 6.2",
            (name,),
        )
    return Narration(f"{name} steps down. §5.2", (name,))


def candidacy_lost(event: events.RoleChanged, context: EventContext) -> Narration | None:
    name = event.server
    candidate = context.server(name)
    if candidate.role is not Role.CANDIDATE or event.role is not Role.FOLLOWER:
        return None
    cause = context.delivery(name)
    if event.term > candidate.current_term:
        return _later_term(event, cause, consequence=", and becomes a follower")
    for recognition in context.later(events.LeaderRecognized, name):
        text = (
            f"{name} learns that {recognition.leader} has won term {event.term}, and becomes a "
            "follower. §5.2"
        )
        return Narration(text, (name, recognition.leader), cause.id if cause else 0)
    return Narration(f"{name} stops campaigning, and becomes a follower. §5.2", (name,))


def _later_term(
    event: events.RoleChanged, cause: events.MessageDelivered | None, consequence: str = ""
) -> Narration:
    """A server learns of a later term.

    There is no `cause` if the message arrived earlier and had to wait, for example for the disk.
    """
    name = event.server
    ending = f"that term {event.term} has begun{consequence}. §5.1"
    if cause is None:
        return Narration(f"{name} learns {ending}", (name,))
    return Narration(f"{name} learns from {cause.source} {ending}", (name, cause.source), cause.id)


def election_started(event: events.RoleChanged, context: EventContext) -> Narration | None:
    if event.role is not Role.CANDIDATE:
        return None
    name = event.server
    vote = context.earlier(events.VoteCounted, event.server)
    cause = context.delivery(event.server)
    predicate = f"becomes a candidate in term {event.term}. §5.2"
    if cause and isinstance(cause.message, TimeoutNow):
        old_leader = cause.source
    else:
        old_leader = _waiting_transfer(name, context)
    if old_leader:
        return Narration(
            f"{old_leader} transfers its leadership: {name} {predicate}",
            (name, old_leader),
            cause.id if cause else 0,
        )
    if vote is not None and vote.pre_vote and vote.voter != name:
        server = context.server(name)
        count = count_text(server.configuration, server.pre_votes)
        return Narration(
            f"{vote.voter}'s pre-vote reaches {name}: {count}. {name} {predicate}",
            (name, vote.voter),
        )
    rivals = context.same_kind(
        lambda change: change.role is Role.CANDIDATE and change.term == event.term
    )
    if not _have_timed_out(rivals, context):
        return Narration(f"{name} {predicate}", (name,))
    if len(rivals) > 1:
        text = (
            f"{_timeouts_text(rivals)} become candidates in term {event.term}, "
            "and may split the vote. §5.2"
        )
        return Narration(text, rivals)
    return Narration(f"{name}'s election timer runs out: it {predicate}", (name,))


def _have_timed_out(names: tuple[ServerId, ...], context: EventContext) -> bool:
    """Whether all these servers are known to have timed out. A node may not report it."""
    view_before = context.moment.trace.view_after(context.moment.first)
    nodes = [
        server for server in view_before.servers.values() if server.id in names and server.node
    ]
    # `timer_ms` is the timer's start and deadline. Built-in servers need no such check.
    return all(node.timer_ms and node.timer_ms[1] <= context.after.at_ms for node in nodes)


def _waiting_transfer(name: ServerId, context: EventContext) -> ServerId:
    """The sender of a TimeoutNow that was queued at this server; "" if its own timer expired."""
    timer_ms = context.server(name).timer_ms
    now_ms = context.after.at_ms
    # An election that starts before the timer's deadline must have another cause.
    is_early = timer_ms is not None and timer_ms[1] > now_ms
    if is_early:
        for leader in context.before.leaders:
            if leader.transfer and leader.transfer.target == name:
                return leader.id
    return ""


def _timeouts_text(names: tuple[ServerId, ...]) -> str:
    """The beginning of a sentence about servers whose timeouts end together."""
    return (
        f"The election timers of {join_with_and(names)} run out: "
        f"{'both' if len(names) == 2 else 'all'}"
    )


def vote_given(event: events.VoteGranted, context: EventContext) -> Narration | None:
    if event.candidate == event.server:
        return None
    text = f"{event.server} votes for {event.candidate} in term {event.term}."
    if count := _deciding_count(event, context):
        text += f" That makes a majority ({count}), which {event.candidate} does not know yet."
    return Narration(f"{text} §5.2", (event.server, event.candidate))


def _deciding_count(event: events.VoteGranted, context: EventContext) -> str:
    """The count, such as "3 of 5", if this vote completes a candidate's majority; or else ""."""
    candidate = context.after.servers.get(event.candidate)
    if candidate is None or (candidate.role, candidate.current_term) != (
        Role.CANDIDATE,
        event.term,
    ):
        return ""
    earlier_voters = {
        server.id
        for server in context.before.servers.values()
        if (server.voted_for, server.current_term) == (event.candidate, event.term)
    }
    earlier_voters.update(candidate.votes)
    # A voter may have moved on to a later term while its vote is on the way.
    earlier_voters.update(set(candidate.granted) - {event.server})
    voters = earlier_voters | {event.server}
    configuration = candidate.configuration
    if is_quorum(configuration, earlier_voters) or not is_quorum(configuration, voters):
        return ""
    return count_text(configuration, voters)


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
    """A vote or pre-vote has arrived that decides nothing yet."""
    candidate = context.server(event.server)
    voters = candidate.pre_votes if event.pre_vote else candidate.votes
    count = count_text(candidate.configuration, {*voters, event.voter})
    vote_kind = "pre-vote" if event.pre_vote else "vote"
    section = "Thesis 9.6" if event.pre_vote else "§5.2"
    return Narration(
        f"{event.voter}'s {vote_kind} reaches {event.server}: {count}. {section}",
        (event.server, event.voter),
    )


def pre_vote_started(event: events.PreVoteStarted, context: EventContext) -> Narration:
    """A server asks the others whether it would win."""
    rivals = context.same_kind(lambda pre_vote: pre_vote.term == event.term)
    if not _have_timed_out(rivals, context):
        text = f"{event.server} asks who would vote for it in term {event.term}. Thesis 9.6"
        return Narration(text, (event.server,))
    if len(rivals) > 1:
        opening = _timeouts_text(rivals)
        text = f"{opening} ask who would vote for them in term {event.term}. Thesis 9.6"
        return Narration(text, rivals)
    text = (
        f"{event.server}'s election timer runs out: it asks who would vote for it in term "
        f"{event.term}. Thesis 9.6"
    )
    return Narration(text, (event.server,))


def pre_vote_withdrawn(event: events.PreVoteWithdrawn, _: EventContext) -> Narration:
    """A server withdraws its pre-vote in favour of another server."""
    text = (
        f"{event.candidate} asks for pre-votes too, so {event.server} withdraws: "
        "two candidates might split the vote. §5.2"
    )
    return Narration(text, (event.server, event.candidate))


def transfer_started(event: events.TransferStarted, context: EventContext) -> Narration:
    text = (
        f"{event.server} transfers its leadership to {event.target}, "
        "and accepts no commands meanwhile. Thesis 3.10"
    )
    return Narration(text, (event.server, event.target))


def transfer_ended(event: events.TransferEnded, context: EventContext) -> Narration:
    if event.done:
        outcome = f"is complete: {event.target} leads now"
    else:
        outcome = f"has failed: {event.target} did not become leader"
    return Narration(
        f"{event.server}'s transfer of leadership {outcome}. Thesis 3.10",
        (event.server, event.target),
    )


def leader_recognized(event: events.LeaderRecognized, context: EventContext) -> Narration | None:
    if event.leader == event.server:
        return None
    return Narration(
        f"{event.server} learns that {event.leader} leads term {event.term}. §5.2",
        (event.server, event.leader),
    )


def term_entered(event: events.RoleChanged, context: EventContext) -> Narration:
    """A follower has learned of a later term."""
    name = event.server
    cause = context.delivery(event.server)
    if event.term > context.server(name).current_term:
        return _later_term(event, cause)
    return Narration(f"{name} is a follower in term {event.term}. §5.1", (name,))
