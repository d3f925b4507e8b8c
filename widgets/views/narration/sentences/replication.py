"""The log in sentences: entries, commits, refusals, truncations and snapshots.

Each public function narrates one type of event, or returns None if there is nothing to say. Its
`context` gives the cluster before and after the event, and the other events of the same simulated
time. A sentence gives Raft's reason for a step only if that reason is known to apply. It may not
apply if the server runs another Raft implementation (`server.node` names it), or if the user has
replaced one of the built-in rules (`uses` checks that).
"""

from raftcore.facts.tallies import Quorum, tally
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events
from raftcore.vocabulary.basic_types import FollowerState, Index, Role, ServerId
from raftcore.vocabulary.commands import OpenSession
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.wording import entries_text, join_with_and
from widgets.text.commands import command_text
from widgets.text.quorums import tally_text
from widgets.views.narration.sentences.moment import EventContext, Narration

MAX_NAMED = 3
"""A sentence names at most this many clients. If there are more, it counts them."""


def committed(event: events.Committed, context: EventContext) -> Narration | None:
    """A leader has committed entries by counting replicas, or a follower has learned of it."""
    name = event.server
    server = context.server(event.server)
    if event.index == server.commit_index:
        return None
    if event.index < server.commit_index:
        text = f"{name} lowers its commitIndex from {server.commit_index} to {event.index}."
        return Narration(f"{text} Figure 2", (name,))
    if event.index > server.log.last_index:
        text = f"{name} commits up to {event.index}, but its log ends at {server.log.last_index}."
        return Narration(f"{text} Figure 2", (name,))
    entries = entries_text(server.commit_index + 1, event.index)
    if server.role is Role.LEADER:
        return Narration(
            _leader_commit_text(event, server, context),
            (name, *_answered_clients(name, context)),
            entry=event.index,
        )
    cause = context.delivery(name)
    append_event = context.earlier(events.EntriesAppended, name)
    source = f" from {cause.source}" if cause else ""
    predicate = f"learns{source}"
    if append_event and append_event.entries:
        predicate = f"appends {_appended_text(append_event)}{source}, and learns"
    verb, pronoun = ("is", "it") if event.index == server.commit_index + 1 else ("are", "them")
    repeats = context.moment.repeats(name, server.commit_index + 1, event.index)
    applies_clause = ""
    if _applies(event, context):
        entry_count = event.index - server.commit_index
        applies_clause = f", and {application_text(pronoun, entry_count, repeats)}"
    citation = "§8" if repeats else "§5.3"
    senders = (cause.source,) if cause else ()
    return Narration(
        f"{name} {predicate} that {entries} {verb} committed{applies_clause}. {citation}",
        (name, *senders),
        entry=event.index,
    )


def _leader_commit_text(event: events.Committed, leader: ServerView, context: EventContext) -> str:
    """The sentence for a leader's commit, which begins with the majority if that is the reason."""
    name = leader.id
    first_index = leader.commit_index + 1
    last_index = event.index
    clients = _answered_clients(name, context)
    names = join_with_and(clients) if len(clients) <= MAX_NAMED else f"{len(clients)} clients"
    answers = [f"answers {names}"] if clients else []
    entries = entries_text(first_index, last_index)
    pronoun = "it" if first_index == last_index else "them"
    repeats = context.moment.repeats(name, first_index, last_index)
    application = application_text(pronoun, last_index - first_index + 1, repeats)
    citation = "§8" if repeats else "§5.3"
    next_steps = [application, *answers] if _applies(event, context) else []
    if leader.configuration.all_voters == (name,):
        steps = join_with_and([f"commits {entries}", *(next_steps if repeats else answers)])
        return f"{name}, the only voter, {steps}. {citation}"
    groups = tally(leader.configuration, _known_holders(leader, last_index)).groups
    if not (_uses_raft_commit_rule(leader, context) and all(group.is_met for group in groups)):
        return f"{name} {join_with_and([f'commits {entries}', *next_steps])}. {citation}"
    term = leader.current_term
    # Entries of earlier terms are committed only along with one of the leader's own term.
    if leader.log.term_at(first_index) < term and leader.log.term_at(last_index) == term:
        cause = _confirmation_text(groups, f"entry {last_index}")
        outcome = f"{entries} and {application}" if repeats else entries
        return f"{cause}, from {name}'s own term, so {name} commits {outcome}. §5.4.2"
    steps = join_with_and([f"commits {pronoun}", *next_steps])
    return f"{_confirmation_text(groups, entries)}, so {name} {steps}. {citation}"


def application_text(entries: str, entry_count: int, repeats: list[Index]) -> str:
    """What a state machine does with committed entries. It skips repeated commands (§8).

    >>> application_text("it", 1, [5]), application_text("them", 3, [5])
    ('skips it as a repeat', 'applies them, skipping one repeat')
    """
    if not repeats:
        return f"applies {entries}"
    if len(repeats) == entry_count:
        return f"skips {entries} as {'a repeat' if entry_count == 1 else 'repeats'}"
    exception = "one repeat" if len(repeats) == 1 else f"{len(repeats)} repeats"
    return f"applies {entries}, skipping {exception}"


def _confirmation_text(groups: tuple[Quorum, ...], entries: str) -> str:
    if len(groups) > 1:
        return f"Both majorities ({tally_text(groups)}) have confirmed {entries}"
    return f"A majority ({tally_text(groups)}) has confirmed {entries}"


def _uses_raft_commit_rule(leader: ServerView, context: EventContext) -> bool:
    """Whether the leader is known to commit by Raft's own rule."""
    return not leader.node and context.after.uses("advance_commit_index", "is_quorum")


def _applies(event: events.Committed, context: EventContext) -> bool:
    """Whether the server applies the entries at once. It does not while it waits for its disk."""
    return context.after.servers[event.server].last_applied >= event.index


def _known_holders(leader: ServerView, index: Index) -> set[ServerId]:
    """The servers that the leader knows to have stored this entry."""
    followers = {
        name for name, progress in leader.progress.items() if progress.match_index >= index
    }
    return followers | ({leader.id} if leader.synced_index >= index else set())


def not_committed(event: events.ProgressChanged, context: EventContext) -> Narration | None:
    """A leader has learned that a majority has an entry of an earlier term.

    That is not enough to commit it (Figure 8).
    """
    leader = context.after.servers[event.server]
    if not _uses_raft_commit_rule(leader, context):
        return None
    index = event.match_index
    is_uncommitted_old_entry = (
        leader.commit_index < index <= leader.log.last_index
        and leader.log.term_at(index) < leader.current_term
    )
    # An earlier leader may have committed it already.
    is_committed = any(server.known_committed >= index for server in context.after.servers.values())
    if not is_uncommitted_old_entry or is_committed or context.delivery(leader.id) is None:
        return None
    groups = tally(leader.configuration, _known_holders(leader, index)).groups
    if not all(group.is_met for group in groups):
        return None
    confirmation = _confirmation_text(groups, f"entry {index}")
    text = f"{confirmation}, but {leader.id} can't commit it: it is from an older term. §5.4.2"
    return Narration(text, (leader.id, event.follower), entry=index)


def _answered_clients(leader: ServerId, context: EventContext) -> tuple[str, ...]:
    """The clients to which the leader sends a result later in this moment."""
    replies = [
        event
        for event in context.later(events.MessageSent, leader)
        if isinstance(event.message, ClientReply) and event.message.is_answer
    ]
    return tuple(dict.fromkeys(event.target for event in replies))


def truncated(event: events.LogTruncated, context: EventContext) -> Narration | None:
    """A follower has deleted entries that conflict with the leader's."""
    name = event.server
    cause = context.delivery(event.server)
    old_last_index = context.server(name).log.last_index
    if old_last_index <= event.last_index:
        return None
    entries = entries_text(event.last_index + 1, old_last_index)
    # Blame a conflict only under the built-in rule. Another Raft or a user's rule may delete
    # entries without one.
    if (
        cause is None
        or context.server(name).node
        or not context.after.uses("answer_append_entries")
    ):
        return Narration(f"{name} deletes {entries}. §5.3", (name,), entry=event.last_index + 1)
    text = f"{name} deletes {entries}: its log conflicts with leader {cause.source}'s. §5.3"
    return Narration(text, (name, cause.source), cause.id, event.last_index + 1)


def retreated(event: events.ProgressChanged, context: EventContext) -> Narration | None:
    """After a refusal, a leader has lowered a follower's nextIndex, and tries again (§5.3)."""
    name = event.server
    follower = event.follower
    leader = context.server(name)
    cause = context.delivery(name)
    progress = leader.progress.get(follower)
    if cause is None or cause.source != follower or progress is None:
        return None
    reply = cause.message
    is_refusal = isinstance(reply, AppendEntriesReply) and not reply.success
    if not is_refusal or event.next_index >= progress.next_index:
        return None
    assert isinstance(reply, AppendEntriesReply)
    step = f"goes back to entry {event.next_index}"
    message_id = cause.id
    for sent in context.later(events.MessageSent, name):
        if sent.target == follower and isinstance(sent.message, AppendEntries):
            step += f", and sends AppendEntries with prevLogIndex {sent.message.prev_log_index}"
            message_id = sent.id
            break
    hint = _hint_text(reply, leader, event.next_index)
    if hint and not leader.node and context.before.uses("handle_append_entries_reply"):
        text = f"{follower}'s refusal says that {hint}. So {name} {step}. §5.3"
    else:
        text = f"{follower}'s refusal reaches {name}, which {step}. §5.3"
    return Narration(text, (name, follower), message_id, event.next_index)


def _hint_text(refusal: AppendEntriesReply, leader: ServerView, next_index: Index) -> str:
    """What in the refusal leads to this nextIndex (end of §5.3); "" if nothing does."""
    term = refusal.conflict_term
    if next_index == refusal.conflict_index:
        if term:
            return f"its conflicting entries, of term {term}, begin at index {next_index}"
        return f"its log ends at entry {next_index - 1}" if next_index > 1 else "its log is empty"
    log = leader.log
    is_in_log = log.base_index < next_index - 1 < log.last_index
    if is_in_log and log.term_at(next_index - 1) == term != log.term_at(next_index):
        return (
            f"its entry {refusal.prev_log_index} is from term {term}, "
            f"which ends at entry {next_index - 1} in {leader.id}'s log"
        )
    return ""


def appended(event: events.EntriesAppended, context: EventContext) -> Narration | None:
    name = event.server
    entries = event.entries
    if not entries:  # a custom rule may replace the end of a log with nothing
        return None
    cause = context.delivery(event.server)
    last_index = event.first_index + len(entries) - 1
    description = _appended_text(event)
    server = context.server(name)
    if server.role is Role.LEADER:
        pronoun = "them"
        if len(entries) == 1:
            description = f"{_command(entries[0])} as {description}"
            pronoun = "it"
        copy_clause = ""
        if len(server.configuration.members) > 1 and not server.node:
            copy_clause = f", and starts to copy {pronoun} to the others"
        return Narration(
            f"{name} appends {description}{copy_clause}. §5.3", (name,), entry=last_index
        )
    source = f" from {cause.source}" if cause else ""
    label = f" ({_command(entries[0])})" if len(entries) == 1 else ""
    return Narration(
        f"{name} appends {description}{label}{source}. §5.3",
        (name, cause.source) if cause else (name,),
        entry=last_index,
    )


def _appended_text(event: events.EntriesAppended) -> str:
    return entries_text(event.first_index, event.first_index + len(event.entries) - 1)


def _command(entry: Entry) -> str:
    """Describe a log entry by its command and its client."""
    if entry.command is None:
        return "a no-op"
    if isinstance(entry.command, Configuration):
        return "a configuration"
    if isinstance(entry.command, OpenSession):
        return f"a session for {entry.client_id}"
    command = f"“{command_text(entry.command, 18)}”"
    # The entries of initial logs have no client.
    return f"{entry.client_id}'s {command}" if entry.client_id else command


def synced(event: events.Synced, context: EventContext) -> Narration:
    """A disk has synced, so the server may send the messages that waited for it (Figure 2)."""
    name = event.server
    server = context.server(name)
    messages = context.later(events.MessageSent, name)
    # Another Raft may send what it has not saved, so its messages say nothing about its disk.
    if messages and not server.node:
        narration = _sent_after_sync(event, messages[0], server.synced_index)
        if narration is not None:
            return narration
    entry = 0
    if server.snapshots and not server.snapshots[-1].synced:
        content = "its snapshot"
    elif event.last_index > server.synced_index:
        entry = event.last_index
        content = f"its log up to entry {entry}"
    elif event.voted_for:
        content = f"term {event.current_term} and its vote"
    else:
        content = f"term {event.current_term}"
    return Narration(f"{name} has stored {content} on disk. Figure 2", (name,), entry=entry)


def _sent_after_sync(
    event: events.Synced, send_event: events.MessageSent, old_synced_index: Index
) -> Narration | None:
    """The sentence for a sync and a message about what it stored; None for other messages."""
    name = event.server
    match send_event.message:
        case RequestVote(term=term):
            text = f"{name} has stored its own vote, and asks for votes in term {term}. §5.2"
            return Narration(text, (name,))
        case RequestVoteReply(vote_granted=True):
            text = f"{name} has stored its vote, and sends it to {send_event.target}. §5.2"
            return Narration(text, (name, send_event.target), send_event.id)
        case AppendEntries(entries=entries) if entries and event.last_index > old_synced_index:
            last_index = event.last_index
            text = f"{name} has stored entry {last_index}, and sends it to its followers. §5.3"
            return Narration(text, (name,), entry=last_index)
        case AppendEntriesReply(success=True, match_index=index) if index > old_synced_index:
            text = f"{name} has stored entry {index}, and tells {send_event.target}. §5.3"
            return Narration(text, (name, send_event.target), send_event.id, index)
    return None


def snapshot_taken(event: events.SnapshotTaken, context: EventContext) -> Narration:
    return Narration(
        (
            f"{event.server} replaces its log up to entry {event.last_included_index} "
            "with a snapshot. §7"
        ),
        (event.server,),
    )


def switched_to_snapshot(event: events.ProgressChanged, context: EventContext) -> Narration | None:
    """A leader no longer has the next entry for a follower, and sends its snapshot (§7)."""
    if event.state is not FollowerState.SNAPSHOT:
        return None
    name = event.server
    follower = event.follower
    step = f"sends {follower} its snapshot"
    message_id = 0
    for sent in context.later(events.MessageSent, name):
        if sent.target == follower and isinstance(sent.message, InstallSnapshot):
            step += "" if sent.message.done else ", in pieces"
            message_id = sent.id
            break
    text = f"{name} {step}. §7"
    if event.next_index <= context.after.servers[name].log.base_index:
        text = (
            f"{follower} needs entry {event.next_index}, which is gone from {name}'s log. So {text}"
        )
    return Narration(text, (name, follower), message_id)


def snapshot_installed(event: events.SnapshotInstalled, context: EventContext) -> Narration:
    """A follower has replaced its state with the leader's snapshot."""
    name = event.server
    cause = context.delivery(event.server)
    snapshot_text = f"{cause.source}'s snapshot" if cause else "a snapshot"
    text = (
        f"{name} installs {snapshot_text}: "
        f"the store as it was after entry {event.last_included_index}. §7"
    )
    return Narration(text, (name, cause.source) if cause else (name,))


def configuration_used(
    event: events.ConfigurationChanged, context: EventContext
) -> Narration | None:
    """A server uses a new configuration, which takes effect as soon as it is in its log."""
    if not event.index:  # The configuration does not come from a log entry.
        return None
    configuration = event.configuration
    if configuration.is_joint:
        groups = " and ".join(f"one of {' '.join(voters)}" for voters in configuration.voter_groups)
        text = f"{event.server} now needs two majorities: {groups}. §6"
    else:
        predicate = "is a learner" if len(configuration.learners) == 1 else "are learners"
        learners = ""
        if configuration.learners:
            learners = f"; {join_with_and(configuration.learners)} {predicate}"
        voters = join_with_and(configuration.voters)
        text = f"For {event.server}, {_voters_are(configuration)} now {voters}{learners}. §6"
    return Narration(text, (event.server,), entry=event.index)


def membership_change_ended(
    event: events.MembershipChangeEnded, context: EventContext
) -> Narration:
    """The change that a leader was asked for is complete, or has failed."""
    if event.why:  # Only a change that has failed has a reason.
        return Narration(
            f"{event.server} does not complete the membership change: {event.why}. §6",
            (event.server,),
        )
    configuration = context.server(event.server).configuration
    voters = join_with_and(configuration.voters)
    return Narration(
        f"The membership change is complete: {_voters_are(configuration)} {voters}. §6",
        (event.server,),
    )


def _voters_are(configuration: Configuration) -> str:
    return "the only voter is" if len(configuration.voters) == 1 else "the voters are"
