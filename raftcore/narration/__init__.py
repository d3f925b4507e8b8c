"""Narration: what has just happened, in a sentence or two, with the section of the Raft paper.

The events of one simulated time form a `Moment`. `SENTENCES` picks its most important event, and a
function in one of the other modules describes it. That function also looks at the neighbouring
events, so that one sentence can cover the vote that arrives, the majority, and the new leader.

A lab shows `narrate` for its present. A told run chooses its events, and calls `narrate_events`.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import groupby, islice
from typing import Any

from msgspec import UNSET
from msgspec.structs import replace

from raftcore.facts.outcomes import deletion_at
from raftcore.narration import (
    clients,
    deliveries,
    elections,
    faults,
    opaque,
    refusals,
    replication,
)
from raftcore.narration.background import background
from raftcore.narration.moment import MAX_EVENTS, EventContext, Moment, Narration, split_citation
from raftcore.texts.commands import change_text, command_text
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import events
from raftcore.vocabulary.actions import Action, CreateServer, Partition, SetConfig, SetLink, Submit
from raftcore.vocabulary.basic_types import Index, Role
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import counted, entries_text, join_with_and

__all__ = ["Narration", "beginning", "narrate", "narrate_events"]

MAX_MOMENTS = 50
"""How many moments to search backwards for an event worth narrating."""

MAX_ACTIONS = 2
"""The maximum number of simultaneous actions to name. A new network shape takes many actions."""

SENTENCES: tuple[tuple[type, Callable[[Any, EventContext], Narration | None]], ...] = (
    (events.Halted, faults.halted),
    (events.Crashed, faults.crashed),
    (events.Restarted, faults.restarted),
    (events.RoleChanged, elections.term_lowered),
    (events.VoteCleared, elections.vote_cleared),
    (events.RoleChanged, elections.leader_elected),
    (events.RoleChanged, elections.leadership_lost),
    (events.Created, faults.created),
    (events.TransferStarted, elections.transfer_started),
    (events.SnapshotInstalled, replication.snapshot_installed),
    (events.ProgressChanged, replication.switched_to_snapshot),
    (events.SnapshotTaken, replication.snapshot_taken),
    (events.LogTruncated, replication.truncated),
    (events.MembershipChangeEnded, replication.membership_change_ended),
    (events.ConfigurationChanged, replication.configuration_used),
    (events.MessageDelivered, elections.vote_split),
    (events.VoteDenied, refusals.refused),
    (events.AppendRefused, refusals.refused),
    (events.MessageSent, refusals.refused_by_rule),
    (events.RoleChanged, elections.election_started),
    (events.PreVoteStarted, elections.pre_vote_started),
    (events.PreVoteWithdrawn, elections.pre_vote_withdrawn),
    (events.RoleChanged, elections.candidacy_lost),
    (events.Invoked, clients.invoked),
    (events.Acted, faults.acted),
    (events.TransferEnded, elections.transfer_ended),
    (events.Committed, replication.committed),
    (events.ProgressChanged, replication.retreated),
    (events.VoteGranted, elections.vote_given),
    (events.VoteCounted, elections.vote_counted),
    (events.Completed, clients.completed),
    (events.MessageSent, clients.retried),
    (events.EntriesAppended, replication.appended),
    (events.ReadServed, clients.read_served),
    (events.ReadStarted, clients.read_started),
    (events.SessionExpired, clients.session_expired),
    (events.MessageDelivered, deliveries.first_piece),
    (events.LeaderRecognized, elections.leader_recognized),
    (events.RoleChanged, elections.term_entered),
    (events.ProgressChanged, replication.not_committed),
    (events.MessageDelivered, replication.confirmed),
    (events.Synced, replication.synced),
    (events.MessageDropped, deliveries.dropped),
    (events.MessageDelivered, deliveries.delivered),
    (events.MessageSent, deliveries.sent),
)
"""In order of priority: the first function that returns a sentence narrates the moment."""


NEW_ROLES = {
    Role.FOLLOWER: "became a follower in term {}",
    Role.CANDIDATE: "became a candidate in term {}",
    Role.LEADER: "became the leader of term {}",
}


def beginning(view: ClusterView) -> Narration:
    """The narration to show while nothing has happened yet."""
    if view.known < Known.FIGURE_2:
        return Narration(
            "These servers report only their term, whether they lead, and what they apply."
        )
    return Narration(
        "All servers start as followers. The first one whose timer runs out asks for votes. §5.2"
    )


def narrate(trace: Trace, position: int, *, hides_fates: bool = False) -> Narration:
    """The latest thing worth telling among the first `position` events.

    The cost does not depend on the length of the run.
    """
    end = position
    for _ in range(MAX_MOMENTS):
        if end <= 0:
            break
        moment = Moment(trace, end, hides_fates=hides_fates)
        narration = _narrate_moment(moment)
        if narration is not None:
            return replace(narration, text=_with_other_actions(narration.text, moment))
        end = moment.first
    if end > 0:
        return Narration("Nothing notable has happened for a while.")
    return beginning(trace.view_after(position))


def narrate_events(
    trace: Trace, positions: Sequence[int], *, only_logs: bool = False
) -> Iterator[tuple[int, Narration]]:
    """The sentences for the events at these ascending positions, for a reader who sees only those.

    Each has its background in place of its aside. An event has no sentence of its own if another
    one's covers it, as for servers that crash together.
    """
    named_entries: dict[Entry, Index] = {}
    for _, group in groupby(positions, key=lambda position: trace[position].at_ms):
        previous_text = ""
        told_background: set[str] = set()
        for context, narration in reversed([*_own_narrations(trace, [*group], only_logs)]):
            event = trace[context.position]
            text, citation = split_citation(narration.text.replace(narration.aside, "", 1))
            if text == previous_text:  # as for two servers whose timers run out together
                continue
            previous_text = text
            sentences = background(event, context, named_entries)
            news = [sentence for sentence in sentences if sentence not in told_background]
            told_background.update(news)
            yield (
                context.position,
                replace(narration, text=" ".join([f"{text}.", *news]) + citation),
            )


def _own_narrations(
    trace: Trace, positions: Sequence[int], only_logs: bool
) -> Iterator[tuple[EventContext, Narration]]:
    """The narrations of simultaneous events, from the last one, which may cover earlier actions."""
    covered_ids: set[int] = set()
    for position in reversed(positions):
        event = trace[position]
        if isinstance(event, events.Acted) and id(event.action) in covered_ids:
            continue
        moment = Moment(trace, _end_of_consequences(trace, position), only_logs=only_logs)
        if isinstance(event, events.Crashed) and id(moment.action) in covered_ids:
            continue
        yield from islice(_narrations(moment, [position - moment.first]), 1)
        if isinstance(event, events.Acted | events.Crashed):
            covered_ids.update(map(id, faults.told_together(moment)))


def _end_of_consequences(trace: Trace, position: int) -> int:
    """The position of the next action at this event's time, or else of the first later event."""
    end = min(trace.position_at(trace[position].at_ms), position + MAX_EVENTS // 2)
    later = enumerate(trace[position + 1 : end], position + 1)
    return next((place for place, event in later if isinstance(event, events.Acted)), end)


def _with_other_actions(text: str, moment: Moment) -> str:
    """Add the other actions at the same time, so that no fault is overlooked."""
    told_actions = faults.told_together(moment)
    other_actions = [
        action
        for action in moment.other_actions
        if not isinstance(action, CreateServer) and action not in told_actions
    ]
    if not other_actions:
        return text
    # If there are too many, faults are named rather than clients' commands.
    other_actions.sort(key=lambda action: not isinstance(action, Submit))
    named_actions = other_actions[-MAX_ACTIONS:]
    earlier_texts = dict.fromkeys(
        _action_text(action) for action in named_actions if not isinstance(action, Submit)
    )
    command_texts = [_action_text(action) for action in named_actions if isinstance(action, Submit)]
    text, citation = split_citation(text)
    if earlier_texts:
        text += f". Just before: {', '.join(earlier_texts)}"
    if command_texts:
        text += f". At the same time: {', '.join(command_texts)}"
    unnamed_count = len(other_actions) - len(earlier_texts) - len(command_texts)
    if unnamed_count:
        text += f", and {counted(unnamed_count, 'more action')}"
    return f"{text}.{citation}"


def _with_other_changes(narration: Narration, event: events.Event, moment: Moment) -> Narration:
    """Add the changes of role (Figure 4) and the deletions that this event's narration omits."""
    clauses = []
    for name, change in moment.role_changes().items():
        # One sentence can be about several servers that become candidates together.
        is_told = isinstance(event, events.RoleChanged) and name in narration.servers
        if not (is_told and change == replace(event, server=name)):
            clauses.append(f"{name} {NEW_ROLES[change.role].format(change.term)}")
    for position, other in enumerate(moment.events, moment.first):
        is_untold = isinstance(other, events.LogTruncated) and other is not event
        if is_untold and (deletion := deletion_at(moment.trace, position)):
            entries = entries_text(deletion.indexes[0], deletion.indexes[-1])
            clauses.append(f"{deletion.step.server} deleted {entries}")
    if not clauses:
        return narration
    text, citation = split_citation(narration.text)
    return replace(narration, text=f"{text}. Also, {join_with_and(clauses)}.{citation}")


def _action_text(action: Action) -> str:
    match action:
        case Submit():
            return f"{action.client} asks to {command_text(action.command)}"
        case SetConfig():
            return change_text(action)
        case Partition():
            return "a new partition began"
        case SetLink():
            verbs = {True: "was restored", False: "was cut", UNSET: "changed"}
            return f"the link from {action.source} to {action.target} {verbs[action.up]}"
    return action.past_label() or action.describe()


def _narrate_moment(moment: Moment) -> Narration | None:
    for context, narration in _narrations(moment, range(len(moment.events))):
        event = moment.events[context.place]
        refusal = refusals.position_of(event, context)
        return _with_other_changes(replace(narration, refusal=refusal), event, moment)
    return None


def _narrations(moment: Moment, places: Sequence[int]) -> Iterator[tuple[EventContext, Narration]]:
    """The sentences that apply to these events, in the order of SENTENCES, and the latest first."""
    places_by_kind: dict[type, list[int]] = {}
    for place in places:
        places_by_kind.setdefault(type(moment.events[place]), []).append(place)
    for kind, default_sentence in SENTENCES:
        if kind not in places_by_kind:
            continue
        sentence_of = default_sentence
        # Another Raft may report too little for the usual sentence, so use a more cautious one.
        if default_sentence in opaque.REPLACEMENTS and moment.after.known < Known.FIGURE_2:
            sentence_of = opaque.REPLACEMENTS[default_sentence]
        for place in reversed(places_by_kind[kind]):
            context = EventContext(moment, place)
            if narration := sentence_of(moment.events[place], context):
                yield context, narration
