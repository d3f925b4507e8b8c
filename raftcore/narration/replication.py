"""The log in sentences: entries, commits, refusals, truncations and snapshots.

Each public function narrates one type of event, or returns None if there is nothing to say. Its
`context` gives the cluster before and after the event, and the step that it belongs to. A sentence
states what the messages show under any rule. It says "so" only if the server runs the built-in Raft
(`server.node` names another), and the user has not replaced the rule that decides (`uses`).
"""

from collections.abc import Sized

from msgspec.structs import replace

from raftcore.facts.logs import has_entry, has_same_entry
from raftcore.facts.outcomes import Committed, append_at, commit_at, deletion_at
from raftcore.facts.tallies import Tally, commits_as_raft, confirmations
from raftcore.facts.verdicts import verdict
from raftcore.narration.deliveries import futility_clause
from raftcore.narration.moment import (
    EventContext,
    Narration,
    about_step,
    split_citation,
)
from raftcore.texts.commands import command_text
from raftcore.texts.quorums import needs_wordings, voters_text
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
    ClientRequest,
    Entry,
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.wording import entries_text, join_with_and

MAX_NAMED = 3
"""A sentence names at most this many clients. If there are more, it counts them."""


def committed(event: events.Committed, context: EventContext) -> Narration | None:
    """A leader has committed entries by counting replicas, or a follower has learned of it."""
    name = event.server
    server = context.server(name)
    if event.index < server.commit_index:
        text = f"{name} lowers its commitIndex from {server.commit_index} to {event.index}."
        return Narration(f"{text} Figure 2", (name,))
    if event.index > max(server.log.last_index, server.commit_index):
        text = f"{name} commits up to {event.index}, but its log ends at {server.log.last_index}."
        return Narration(f"{text} Figure 2", (name,))
    commit = commit_at(context.moment.trace, context.position)
    if commit is None:
        return None
    repeats = context.moment.repeats(name, commit.indexes[0], event.index)
    application = ""
    if context.after.servers[name].last_applied >= event.index:  # not while it waits for its disk
        application = application_text(_pronoun(commit.indexes), len(commit.indexes), repeats)
    new_indexes = newly_committed(commit, context)
    if commit.confirmations is None or not new_indexes:
        text = _learned_commit_text(commit, application, context)
        return about_step(f"{text}. {'§8' if repeats else '§5.3'}", commit.step, event.index)
    if application and new_indexes != commit.indexes:
        application = application_text(_indexes_text(commit.indexes), len(commit.indexes), repeats)
    commit = replace(commit, indexes=new_indexes)
    clients = _answered_clients(name, context)
    names = join_with_and(clients) if len(clients) <= MAX_NAMED else f"{len(clients)} clients"
    answers = [f"answers {names}"] if clients else []
    text = _leader_commit_text(commit, application, answers, bool(repeats), context)
    # A story is about the commit, unless the state machine skips an entry.
    routine = join_with_and(["", application, *answers]) if application and not repeats else ""
    return Narration(text, (name, *clients), entry=event.index, aside=routine)


def newly_committed(commit: Committed, context: EventContext) -> range:
    """Those of a leader's indexes that no leader has committed before. It only learns of others."""
    leader = context.server(commit.step.server)
    view = context.before
    known_index = (
        view.highest_commit if leader.node else view.commit_record.shared_index(leader.log)
    )
    return range(max(commit.indexes.start, known_index + 1), commit.indexes.stop)


def _learned_commit_text(commit: Committed, application: str, context: EventContext) -> str:
    step = commit.step
    name = step.server
    request = step.message
    entries = _indexes_text(commit.indexes)
    own_commit = f"{name} commits {entries}" + (f" and {application}" if application else "")
    source = ""
    if isinstance(request, AppendEntries):
        source = f" from {request.leader_id}"
        limit = min(request.leader_commit, request.prev_log_index + len(request.entries))
        if commit.refusal or commit.indexes[-1] > limit:
            return f"{own_commit}, although {request.leader_id}'s AppendEntries does not allow that"
    elif commit.confirmations is None and not context.before.uses("answer_append_entries"):
        return own_commit
    predicate = f"learns{source}"
    for event in step.events:
        if isinstance(event, events.EntriesAppended) and event.entries and source:
            indexes = range(event.first_index, event.first_index + len(event.entries))
            predicate = f"appends {_indexes_text(indexes)}{source}, and learns"
    verb = "is" if len(commit.indexes) == 1 else "are"
    ending = f", and {application}" if application else ""
    return f"{name} {predicate} that {entries} {verb} committed{ending}"


def _leader_commit_text(
    commit: Committed,
    application: str,
    answers: list[str],
    has_repeats: bool,
    context: EventContext,
) -> str:
    """The sentence for a leader's commit, which begins with the majority if there is one."""
    name = commit.step.server
    leader = context.server(name)
    indexes = commit.indexes
    entries = _indexes_text(indexes)
    citation = "§8" if has_repeats else "§5.3"
    next_steps = [application, *answers] if application else []
    if leader.configuration.all_voters == (name,):
        steps = join_with_and([f"commits {entries}", *(next_steps if has_repeats else answers)])
        return f"{name}, the only voter, {steps}. {citation}"
    tally = commit.confirmations
    assert tally
    if leader.node or not tally.is_met:
        text = f"{name} {join_with_and([f'commits {entries}', *next_steps])}."
        if not leader.node:  # Another Raft's replies need not say what they confirm.
            last_entry = "it" if len(indexes) == 1 else "the last of them"
            text += f" Only {voters_text(tally)} confirmed {last_entry}."
        return f"{text} {citation}"
    conjunction = "so" if commits_as_raft(context.before, leader) else "and"
    if commit.earlier_term:
        predicate = "it is" if len(indexes) == 1 else "they are"
        return (
            f"{_confirmation_text(tally, entries)}, and {name} commits {_pronoun(indexes)}, "
            f"although {predicate} from before its own term. §5.4.2"
        )
    # Entries of earlier terms are committed only along with one of the leader's own term.
    if leader.log.term_at(indexes[0]) < leader.current_term:
        cause = _confirmation_text(tally, f"entry {indexes[-1]}")
        outcome = f"{entries} and {application}" if has_repeats else entries
        return f"{cause}, from {name}'s own term, {conjunction} {name} commits {outcome}. §5.4.2"
    steps = join_with_and([f"commits {_pronoun(indexes)}", *next_steps])
    text = f"{_confirmation_text(tally, entries)}, {conjunction} {name} {steps}."
    if leader.configuration.learners and leader.configuration_index in indexes:
        return f"{text} Learners are not part of a majority. §6"
    return f"{text} {citation}"


def _indexes_text(indexes: range) -> str:
    return entries_text(indexes[0], indexes[-1])


def _pronoun(entries: Sized) -> str:
    return "it" if len(entries) == 1 else "them"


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


def _confirmation_text(tally: Tally, entries: str) -> str:
    if len(tally.groups) > 1:
        return f"Both majorities ({voters_text(tally)}) have confirmed {entries}"
    return f"A majority ({voters_text(tally)}) has confirmed {entries}"


def not_committed(event: events.ProgressChanged, context: EventContext) -> Narration | None:
    """A majority has confirmed an entry of an earlier term, which does not commit it (Figure 8)."""
    leader = context.after.servers[event.server]
    index = event.match_index
    is_uncommitted_old_entry = (
        leader.commit_index < index <= leader.log.last_index
        and leader.log.term_at(index) < leader.current_term
    )
    if not is_uncommitted_old_entry or not commits_as_raft(context.before, leader):
        return None
    # An earlier leader may have committed it already.
    is_committed = any(server.known_committed >= index for server in context.after.servers.values())
    tally = confirmations(leader, index)
    if is_committed or not tally.is_met or not isinstance(context.step.message, AppendEntriesReply):
        return None
    confirmation = _confirmation_text(tally, f"entry {index}")
    text = f"{confirmation}, but {leader.id} can't commit it: it is from an older term. §5.4.2"
    if context.moment.hides_fates:  # Even the section would be a hint.
        text = f"{confirmation}."
    return Narration(text, (leader.id, event.follower), entry=index)


def confirmed(event: events.MessageDelivered, context: EventContext) -> Narration | None:
    """A follower's confirmation has reached its leader, which still needs others (§5.3)."""
    reply = event.message
    if not isinstance(reply, AppendEntriesReply) or not reply.success:
        return None
    index = reply.match_index
    leader = context.after.servers[event.target]
    needs = _needs_text(leader, index, context)
    if not needs or event.source in confirmations(context.server(leader.id), index).counted_voters:
        return None
    tally = confirmations(leader, index)
    is_stored = has_same_entry(context.server(event.source).log, leader.log, index)
    if event.source not in tally.counted_voters or not is_stored:
        return None
    arrival = f"{event.source}'s confirmation of entry {index} reaches {leader.id}"
    text = f"{arrival}: {voters_text(tally)}.{needs} §5.3"
    return Narration(text, (leader.id, event.source), event.id, index)


def _needs_text(leader: ServerView, index: Index, context: EventContext) -> str:
    """A sentence to add on what the entry lacks, in the band's words; "" if that is unknown."""
    if leader.role is not Role.LEADER or not leader.commit_index < index <= leader.log.last_index:
        return ""
    tally = confirmations(leader, index)
    is_own = leader.log.term_at(index) == leader.current_term
    if tally.is_met or not is_own or not commits_as_raft(context.after, leader):
        return ""
    return f" Entry {index} {needs_wordings(tally.missing_counts)[0]}."


def _answered_clients(leader: ServerId, context: EventContext) -> tuple[str, ...]:
    """The clients to which the leader sends a result later in this moment."""
    replies = [
        event
        for event in context.later(events.MessageSent, leader)
        if isinstance(event.message, ClientReply) and event.message.is_answer
    ]
    return tuple(dict.fromkeys(event.target for event in replies))


def truncated(event: events.LogTruncated, context: EventContext) -> Narration | None:
    """A follower has deleted entries. Raft does so only if they conflict with the leader's."""
    deletion = deletion_at(context.moment.trace, context.position)
    if deletion is None:
        return None
    step = deletion.step
    text = f"{event.server} deletes {_indexes_text(deletion.indexes)}"
    index = deletion.indexes[0]
    request = step.message
    if step.delivery and isinstance(request, AppendEntries):
        sender = context.server(step.delivery.source)
        if deletion.is_conflict:
            term = request.entries[index - request.prev_log_index - 1].term
            is_current = sender.role is Role.LEADER and has_entry(sender.log, index, term)
            rival = f"leader {sender.id}'s" if is_current else f"what {sender.id} sent earlier"
            text += f": its log conflicts with {rival}"
        elif step.before.reports_log and verdict(step.before, request).reason:
            text += ", although Figure 2 refuses that AppendEntries"
        elif not step.before.node:  # Another Raft's message may not show all its entries.
            text += f", although nothing that {sender.id} sent conflicts with entry {index}"
    return about_step(f"{text}. §5.3", step, index)


def retreated(event: events.ProgressChanged, context: EventContext) -> Narration | None:
    """After a refusal, a leader has lowered a follower's nextIndex, and tries again (§5.3)."""
    name = event.server
    follower = event.follower
    leader = context.server(name)
    progress = leader.progress.get(follower)
    if progress is None or event.next_index >= progress.next_index:
        return None
    cause = context.step.delivery
    reply = cause.message if cause and cause.source == follower else None
    if not cause or not isinstance(reply, AppendEntriesReply) or reply.success:
        return None
    step = f"goes back to entry {event.next_index}"
    message_id = cause.id
    for sent in context.later(events.MessageSent, name):
        if sent.target == follower and isinstance(sent.message, AppendEntries):
            step += f", and sends AppendEntries with prevLogIndex {sent.message.prev_log_index}"
            message_id = sent.id
            break
    hint = context.before.config.fast_backtracking and _hint_text(reply, leader, event.next_index)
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
    server = context.server(name)
    last_index = event.first_index + len(entries) - 1
    description = entries_text(event.first_index, last_index)
    names_command = len(entries) == 1 and not context.moment.only_logs
    if server.role is Role.LEADER:
        if names_command:
            description = f"{entry_phrase(entries[0])} as {description}"
        aside = ""
        is_unsynced = context.after.servers[name].synced_index < last_index
        counts_itself = name in server.configuration.all_voters
        if is_unsynced and counts_itself and commits_as_raft(context.before, server):
            aside = ". Its own copy counts only once it is on disk"
        elif len(server.configuration.members) > 1 and not server.node:
            aside = f", and starts to copy {_pronoun(entries)} to the others"
        text = f"{name} appends {description}{aside}. §5.3"
        return Narration(text, (name,), entry=last_index, aside=aside)
    append = append_at(context.moment.trace, context.position)
    assert append
    aside = f" ({entry_phrase(entries[0])})" if names_command else ""
    description += aside
    if append.unsent:
        description += f", which is not what {append.source} sent"
    elif append.source:
        description += f" from {append.source}"
        description += ", although Figure 2 refuses that AppendEntries" if append.refusal else ""
    elif isinstance(append.step.message, ClientRequest):
        description += ", although it does not lead"
    narration = about_step(f"{name} appends {description}. §5.3", append.step, last_index)
    return replace(narration, aside=aside if append.source and not append.unsent else "")


def entry_phrase(entry: Entry) -> str:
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
        narration = _sent_after_sync(event, messages, context)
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
    event: events.Synced, sends: list[events.MessageSent], context: EventContext
) -> Narration | None:
    """The sentence for a sync and a message about what it stored; None for other messages."""
    name = event.server
    server = context.server(name)
    index = event.last_index
    new_indexes = range(server.synced_index + 1, index + 1)
    send_event = sends[0]
    match send_event.message:
        case RequestVote(term=term) if event.voted_for == name:
            text = f"{name} has stored its own vote, and asks for votes in term {term}. §5.2"
            return Narration(text, (name,))
        case RequestVoteReply(vote_granted=True) if event.voted_for == send_event.target:
            text = f"{name} has stored its vote, and sends it to {send_event.target}. §5.2"
            return Narration(text, (name, send_event.target), send_event.id)
        case AppendEntries() if index in new_indexes:
            followers = [sent.target for sent in sends if _carries(sent.message, index)]
            if followers:
                is_to_all = len(set(followers)) >= len(server.configuration.members) - 1
                receivers = "its followers" if is_to_all else join_with_and(followers)
                needs = _needs_text(context.after.servers[name], index, context)
                text = f"{name} has stored entry {index}, and sends it to {receivers}.{needs} §5.3"
                return Narration(text, (name,), entry=index)
        case AppendEntriesReply(success=True, match_index=index) if index in new_indexes:
            text = f"{name} has stored entry {index}, and tells {send_event.target}."
            applied = range(server.last_applied + 1, context.after.servers[name].last_applied + 1)
            if applied:  # They were committed already, and waited for the disk.
                repeats = context.moment.repeats(name, applied[0], applied[-1])
                application = application_text(_indexes_text(applied), len(applied), repeats)
                text += f" Now {name} {application}."
            text += " §5.3"
            return Narration(text, (name, send_event.target), send_event.id, index)
    return None


def _carries(message: Message, index: Index) -> bool:
    if not isinstance(message, AppendEntries):
        return False
    return message.prev_log_index < index <= message.prev_log_index + len(message.entries)


def snapshot_taken(event: events.SnapshotTaken, context: EventContext) -> Narration:
    text = f"{event.server} takes a snapshot of its store after entry {event.last_included_index}"
    return Narration(f"{text}. §7", (event.server,))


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
    progress = context.server(name).progress.get(follower)
    if not message_id and progress and progress.state is FollowerState.SNAPSHOT:
        return None  # A late reply has changed the indexes, but the snapshot was sent earlier.
    text = f"{name} {step}{futility_clause(name, follower, context)}. §7"
    if event.next_index <= context.after.servers[name].log.base_index:
        text = (
            f"{follower} needs entry {event.next_index}, which is gone from {name}'s log. So {text}"
        )
    return Narration(text, (name, follower), message_id)


def snapshot_installed(event: events.SnapshotInstalled, context: EventContext) -> Narration:
    """A follower has replaced its state with the leader's snapshot."""
    name = event.server
    cause = context.step.delivery
    snapshot_text = f"{cause.source}'s snapshot" if cause else "a snapshot"
    text = (
        f"{name} installs {snapshot_text}: "
        f"the store as it was after entry {event.last_included_index}. §7"
    )
    return about_step(text, context.step)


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
    if promotion := _promotion_text(event, context):
        text = f"{promotion} {text}"
    if joint_commit := _joint_commit(event.server, context):
        text = f"{split_citation(joint_commit.text)[0]}. {text}"
    return Narration(text, (event.server,), entry=event.index)


def _promotion_text(event: events.ConfigurationChanged, context: EventContext) -> str:
    """A sentence on the learners that a leader makes voters, since they have caught up; or ""."""
    leader = context.server(event.server)
    if leader.role is not Role.LEADER or leader.node or context.before.replaced_rules:
        return ""
    voters = event.configuration.all_voters
    names = [name for name in leader.configuration.learners if name in voters]
    if len(names) > 1:
        return f"The learners {join_with_and(names)} have caught up, and become voters."
    return f"The learner {names[0]} has caught up, and becomes a voter." if names else ""


def _joint_commit(name: ServerId, context: EventContext) -> Narration | None:
    """The sentence for the commit after which a leader now leaves its joint configuration (§6)."""
    server = context.server(name)
    if server.role is not Role.LEADER or not server.configuration.is_joint:
        return None
    for place in reversed(range(context.place)):
        event = context.moment.events[place]
        if isinstance(event, events.Committed) and event.server == name:
            return committed(event, EventContext(context.moment, place))
    return None


def membership_change_ended(
    event: events.MembershipChangeEnded, context: EventContext
) -> Narration:
    """The change that a leader was asked for is complete, or has failed."""
    if event.why:  # Only a change that has failed has a reason.
        text = f"{event.server} does not complete the membership change: {event.why}. §6"
        advice = "".join(event.why.partition(";")[1:])
        return Narration(text, (event.server,), aside=advice)
    configuration = context.server(event.server).configuration
    voters = join_with_and(configuration.voters)
    return Narration(
        f"The membership change is complete: {_voters_are(configuration)} {voters}. §6",
        (event.server,),
    )


def _voters_are(configuration: Configuration) -> str:
    return "the only voter is" if len(configuration.voters) == 1 else "the voters are"
