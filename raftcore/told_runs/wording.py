"""Words the incidents of a story. Nothing here looks at the run."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import assert_never

from raftcore._support.natural_order import sorted_naturally
from raftcore.explain.refusal import reason_phrase
from raftcore.facts.tallies import Tally
from raftcore.statemachine.display_text import key_text, short_command, value_text
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.told_runs import incidents
from raftcore.told_runs.chapter import with_verb
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Crash
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, ClientRequest, Entry
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import entries_text, join_with_and

FEW_COMMANDS = 8
"""More commands than this are not named."""

SENDERS: dict[incidents.Standing, str] = {
    "leads": "{}",
    "superseded": "the old leader {}",
    "stepped down": "an AppendEntries that {} sent while it led",
    "down": "an AppendEntries that {} sent before its crash",
}

STEP_DOWNS = {
    "election": "{source} starts an election for term {term}, so {server} steps down",
    "later term": "{server} hears of term {term} from {source}, and steps down",
    "removed": "{server} is no longer a voter, so it steps down",
    "no majority": "{server} has not heard from a majority, so it steps down",
    "unknown": "{server} steps down",
}

LACKERS = {
    True: "{name} had confirmed entry {index} before it lost it",
    False: "{name} did not have the leader's entry {index} when it confirmed it",
    None: "{name} does not have the entry {index} that it has confirmed",
}
"""A confirmer that lacks the entry, by whether it had the entry when it replied."""


def word(incident: incidents.Incident, size: int, has_details: bool) -> str:
    """One or more sentences about a cluster of `size` servers, without the last full stop."""
    match incident:
        case incidents.Acted(action=Crash(server=name)):
            text = f"{name} crashes"
        case incidents.Acted() if incident.outsiders:
            outsiders = join_with_and(sorted_naturally(incident.outsiders))
            text = f"{incident.text}, and can't reach {outsiders}"
        case incidents.Acted():
            text = (
                f"the earlier cuts end, and {incident.text}"
                if incident.restores_links
                else incident.text
            )
        case incidents.Note():
            text = incident.text
        case incidents.Rebooted():
            text = f"{incident.server} crashes and restarts"
        case incidents.CutOff():
            text = _cut_off(incident)
        case ev.Halted():
            first_clause = re.split(r"[.:;,] ", incident.reason)[0]
            text = f"{incident.server} halts: {first_clause}".removesuffix(".")
        case ev.TransferEnded(server=name, target=target):
            text = f"{name}'s transfer of leadership to {target} has failed"
        case incidents.AbandonedTransfer(start=ev.TransferStarted(server=name, target=target)):
            text = f"that ends {name}'s part in the transfer of leadership to {target}"
        case ev.MembershipChangeEnded(why=""):
            text = "the membership change is complete"
        case ev.MembershipChangeEnded(server=name, why=why):
            # Another leader may still complete it, so it has not necessarily failed.
            text = f"{name}'s work on the membership change ends: {why.partition(';')[0]}"
        case incidents.Candidacy():
            remark = ", which is not decided yet" if incident.outcome == "open" else ""
            text = f"{incident.server} starts an election for term {incident.term}{remark}"
        case incidents.Lost():
            text = _lost(incident)
        case incidents.Won():
            text = _won(incident, size)
        case incidents.SteppedDown():
            step_down = incident.outcome
            template = STEP_DOWNS["election" if incident.tells_election else step_down.reason]
            source = step_down.source or "another server"
            text = template.format(server=step_down.server, term=step_down.term, source=source)
        case incidents.Answered():
            text = _answered(incident)
        case _:
            text = _log_incident(incident, size, has_details)
    return text


def _log_incident(
    incident: incidents.LogChange | incidents.Missed, size: int, has_details: bool
) -> str:
    match incident:
        case incidents.Replicated():
            text = _replicated(incident, size, has_details)
        case incidents.Overwritten():
            text = _overwritten(incident)
        case incidents.Missed():
            text = _missed(incident, size)
        case incidents.Committed():
            text = _committed(incident)
        case incidents.Deleted():
            text = _deleted(incident)
        case incidents.Appended():
            text = _appended(incident)
        case incidents.Installed():
            text = f"{incident.server} installs a snapshot that ends with entry {incident.index:,}"
            if incident.leader:
                text += f", since {incident.leader} has compacted its log"
        case _:
            assert_never(incident)
    return text


def _answered(incident: incidents.Answered) -> str:
    answer = incident.answer
    name = incident.server
    if answer.ok is None:
        outcome = "without an answer" if answer.attempts else "before it could send it"
        return f"{answer.client} gives up on {short_command(answer.command)}, {outcome}"
    if incident.sent_before == "it stepped down":
        opening = f"a reply that {name} sent while it led tells {answer.client}"
    elif incident.sent_before:
        opening = f"{name} tells {answer.client}, in a reply sent before {incident.sent_before},"
    else:
        opening = f"{name} tells {answer.client}" if name else f"{answer.client} is told"
    subject = "the old leader " if incident.is_superseded else ""
    return f"{subject}{opening} that {describe_answer(answer)}"


def _cut_off(cut: incidents.CutOff) -> str:
    names = join_with_and(
        f"{name} (which is down)" if name in cut.down else name for name in cut.servers
    )
    if not cut.is_partition:
        return f"{names} is cut off from all other servers"
    if len(cut.servers) > 1:
        names += " from the rest"
    if cut.reconnected:
        return f"a new partition reconnects {join_with_and(cut.reconnected)}, and cuts off {names}"
    opening = "the earlier cuts end, and " if cut.restores_links else ""
    return f"{opening}a partition cuts off {names}"


def _lost(incident: incidents.Lost) -> str:
    losses = incident.candidacies
    names = sorted_naturally({loss.server for loss in losses})
    terms = sorted({loss.term for loss in losses})
    period = f"term {terms[0]}"
    if len(terms) > 1:
        period = f"terms {terms[0]} {'and' if len(terms) == 2 else 'to'} {terms[-1]}"
    if len(losses) == 1:
        text = f"{names[0]} starts an election for {period}, but does not win it"
    else:
        verb = "wins" if len(names) == 1 else "win"
        subject = with_verb(names, "starts", "start")
        text = f"{subject} elections for {period}, but {verb} none of them"
    text += f". {_why_lost(losses)}"
    if len(names) == 1 and all(loss.is_behind for loss in losses):
        text += ". Its log is less up to date than another server's"
    return text


def _why_lost(losses: list[incidents.Candidacy]) -> str:
    for loss in losses:
        if loss.joint_votes:
            return (
                f"In term {loss.term}, {loss.server} has the votes of {_share(loss.joint_votes)}, "
                "but needs a majority of both"
            )
    is_single = len(losses) == 1
    if is_single and (refusers := sorted_naturally(set(losses[0].refusers))):
        return f"{with_verb(refusers, 'refuses', 'refuse')} to vote for it"
    if not any(loss.has_supporter for loss in losses):
        return (
            "It gets no vote of another server"
            if is_single
            else "None gets the vote of another server"
        )
    most_votes = max(loss.votes for loss in losses)
    if most_votes == 1:
        return "No vote of another server arrives in time"
    return (
        f"It gets only {most_votes} votes"
        if is_single
        else f"None gets more than {most_votes} votes"
    )


def _won(win: incidents.Won, size: int) -> str:
    outcome = win.outcome
    text = f"Term {outcome.term}: {outcome.server} wins"
    if not outcome.votes:
        return text
    if voters := [name for name in outcome.votes.counted_voters if name != outcome.server]:
        text += f" with the {'vote' if len(voters) == 1 else 'votes'} of {join_with_and(voters)}"
    else:
        text += " with its own vote"
    if [len(group.voters) for group in outcome.votes.groups] != [size]:
        text += f" ({_share(outcome.votes)})"
    if flaws := list(_flaws_of_win(win)):
        text += f", although {join_with_and(flaws)}"
    if miscounts := [_miscounted_vote(win, name) for name in outcome.refusers + outcome.nonvoters]:
        text += f". It has also counted {join_with_and(miscounts)}"
    if win.repeaters and not outcome.votes.is_met:
        text += f". The vote of {join_with_and(win.repeaters)} has arrived more than once"
    if win.outranked:
        terms = set(win.outranked.values())
        their_term = f"term {min(terms)}" if len(terms) == 1 else "earlier terms"
        text += f". Its log ends in term {win.last_term}, so it is more up to date than "
        text += f"{'that' if len(win.outranked) == 1 else 'those'} of "
        text += f"{join_with_and(win.outranked)}, which "
        text += f"{'ends' if len(win.outranked) == 1 else 'end'} in {their_term}"
    return text


def _flaws_of_win(win: incidents.Won) -> Iterator[str]:
    if win.outcome.votes and not win.outcome.votes.is_met:
        yield "that is not a majority"
    if win.lacked_index:
        yield f"it lacks the committed entry {win.lacked_index}"
    for voter, rival in win.other_votes.items():
        yield f"{voter} has also voted for {'itself' if rival == voter else rival} in this term"
    for voter in win.better_logs:
        yield f"{voter} has {reason_phrase(Reason.LOG_BEHIND)}"


def _miscounted_vote(win: incidents.Won, voter: ServerId) -> str:
    if voter in win.late_votes:
        return f"a vote of {voter}, a late one from term {win.late_votes[voter]}"
    if voter in win.outcome.refusers:
        return f"the refusal of {voter}"
    return f"{voter}, from which no vote of this term has arrived"


def _replicated(incident: incidents.Replicated, size: int, has_details: bool) -> str:
    actions = []
    if incident.appended:
        actions.append(f"appends {_range(incident.appended)}")
        names_all = has_details and len(incident.appended) <= FEW_COMMANDS
        commands = [
            _command(entry, incident.repeats.get(index))
            for index, entry in incident.appended.items()
            if names_all or isinstance(entry.command, Configuration)
        ]
        if commands:
            opening = "" if len(commands) == len(incident.appended) else "among them a "
            actions[0] += f" ({opening}{', '.join(commands)})"
    names_by_range = _names_by_range(incident.copied)
    copies = []
    for entries, names in names_by_range.items():
        is_same = incident.appended and list(names_by_range) == [_range(incident.appended)]
        subject = _pronoun(incident.appended) if is_same else entries
        copies.append(f"{subject} to {_followers(names, size)}")
    if copies:
        actions.append(f"copies {', and '.join(copies)}")
    return f"{SENDERS[incident.standing].format(incident.leader)} {', and '.join(actions)}"


def _overwritten(incident: incidents.Overwritten) -> str:
    deletions = [
        f"{join_with_and(names)} delete the conflicting {entries}"
        for entries, names in _names_by_range(incident.deleted).items()
    ]
    text = f"{SENDERS[incident.standing].format(incident.leader)} makes {', and '.join(deletions)}"
    text += _remark_on_loss(incident.lost, set().union(*incident.deleted.values()))
    if incident.outdated_stores:
        subject = join_with_and(incident.outdated_stores)
        text += f". {subject} had already applied an old entry, and will not apply its replacement"
    return text


def _missed(incident: incidents.Missed, size: int) -> str:
    entries = _range(incident.indexes) if incident.indexes else "entries"
    if incident.is_topic:
        entries = _pronoun(incident.indexes)
    elif incident.is_old and incident.reason is not Reason.STALE_TERM:
        entries = f"{incident.leader}'s {entries}"
    names = incident.followers
    match incident.reason:
        case Reason.SERVER_DOWN:
            return f"{with_verb(names, 'is down, and misses', 'are down, and miss')} {entries}"
        case Reason.STALE_TERM:
            term = reason_phrase(incident.reason)
            verbs = f"is in {term}, and refuses", f"are in {term}, and refuse"
            sender = "" if incident.is_topic else f" from {incident.leader}"
            return f"{with_verb(names, *verbs)} {entries}{sender}"
        case Reason.REFUSED | Reason.LOG_GAP:
            text = (
                f"{with_verb(names, 'refuses', 'refuse')} an AppendEntries from {incident.leader}"
            )
            if incident.reason is Reason.LOG_GAP:
                text += ", for lack of the entry at its prevLogIndex"
            return text
        case Reason.LINK_CUT:
            cause = "the partition" if incident.is_partitioned else "a cut link"
        case Reason.SENDER_DOWN:
            cause = "the leader's crash"
        case _:
            cause = "a lost message"
    return f"{cause} keeps {entries} from {_followers(names, size)}"


def _committed(commit: incidents.Committed) -> str:
    text = _commit_clause(commit)
    index = commit.indexes[-1]
    subject = "it" if len(commit.indexes) == 1 else f"entry {index}"
    if commit.only_holders:
        text += f", although only {with_verb(commit.only_holders, 'has', 'have')} {subject}"
    elif commit.confirmations and not commit.confirmations.is_met:
        text += f", although no majority has confirmed {subject}"
    elif commit.earlier_term:
        text += f", although {subject} is from the earlier term {commit.earlier_term}"
    for name, match_index in commit.miscounts.items():
        text += f". {commit.server} has matchIndex {match_index} for {name}, which has not "
        text += f"confirmed entry {index}"
    for name, had_entry in commit.lackers.items():
        text += f". {LACKERS[had_entry].format(name=name, index=index)}"
    if commit.replaced:
        place, entry, rival = commit.replaced
        text += ". That" if len(commit.indexes) == 1 else f". At index {place}, that"
        text += f" puts {_command(entry)} of term {entry.term} in place of the committed "
        text += f"{_command(rival)} of term {rival.term}"
    if commit.down:
        text += f". {join_with_and(commit.down)} had replied before crashing"
    return text


def _commit_clause(commit: incidents.Committed) -> str:
    name = commit.server
    entries = _range(commit.indexes)
    cause = commit.cause
    confirmations = commit.confirmations
    if cause and commit.is_refused:
        return f"{name} refuses {_message(cause)} and yet commits {entries}"
    if not confirmations:
        remark = ", each once a majority has confirmed it" if commit.is_by_majority else ""
        return f"{_with_cause(cause, name, 'commit', commit.indexes)}{remark}"
    if confirmers := [voter for voter in confirmations.counted_voters if voter != name]:
        link = "so" if commit.is_by_majority else "and"
        text = f"{with_verb(confirmers, 'has', 'have')} confirmed {entries}, {link} {name} commits"
        return f"{text} {_pronoun(commit.indexes)} ({_share(confirmations)})"
    is_notable = cause and (cause.is_late or cause.is_stale)
    return _with_cause(cause if is_notable else None, name, "commit", commit.indexes)


def _share(tally: Tally) -> str:
    """How many voters are counted, such as "3 of 5"; twice for a joint configuration."""
    shares = [f"{len(group.counted_voters)} of {len(group.voters)}" for group in tally.groups]
    return f"{' old and '.join(shares)} new voters" if len(shares) > 1 else f"{shares[0]} servers"


def _deleted(incident: incidents.Deleted) -> str:
    server = incident.outcome.step.before
    indexes = incident.outcome.indexes
    text = _with_cause(incident.cause, server.id, "delete", indexes)
    text += _remark_on_loss(incident.lost, indexes)
    if incident.lost and server.commit_index < incident.lost[0]:
        text += f". Its own commit index is only {server.commit_index}"
    if incident.cause and incident.is_unconfirmed:
        text += f". The heartbeat has prevLogIndex {indexes[0] - 1}, since "
        text += f"{incident.cause.source} still awaits the reply for entry {indexes[0]}"
    return text


def _appended(incident: incidents.Appended) -> str:
    append = incident.outcome
    name = append.step.server
    text = _with_cause(incident.cause, name, "append", append.entries)
    match append.step.message:
        case AppendEntries() if append.refusal is Reason.STALE_TERM:
            return f"{text}, although {name} is in term {append.step.before.current_term}"
        case AppendEntries(prev_log_index=index, prev_log_term=term) if append.refusal:
            return (
                f"{text}, although {name} does not have the leader's entry {index} of term {term}"
            )
        case AppendEntries():
            if sent := append.entries.keys() - append.unsent:
                text = _with_cause(incident.cause, name, "append", sent)
                text += f". {name} also appends {_range(append.unsent)}"
            return f"{text}, which the message does not have"
        case ClientRequest():
            commands = ", ".join(map(_command, append.entries.values()))
            return f"{text} ({commands}), although it is not the leader"
    return text


def _with_cause(
    cause: incidents.Cause | None, name: str, verb: str, indexes: Iterable[Index]
) -> str:
    """A clause such as "a late heartbeat from S1 makes S2 delete entry 2"."""
    if cause is None:
        return f"{name} {verb}s {_range(indexes)}"
    return f"{_message(cause)} makes {name} {verb} {_range(indexes)}"


def _message(cause: incidents.Cause) -> str:
    if cause.is_told:
        return "the same message"
    kind = "reply" if isinstance(cause.message, AppendEntriesReply) else "snapshot"
    if isinstance(cause.message, AppendEntries):
        kind = "AppendEntries" if cause.message.entries else "heartbeat"
    if cause.is_late:
        kind = f"late {kind}"
    article = "an" if kind == "AppendEntries" else "a"
    sender = f"from {cause.source}"
    if cause.is_stale:
        sender += f", sent in term {cause.message.term},"
    elif cause.predates_crash:
        sender += ", sent before its crash,"
    return f"{article} {kind} {sender}"


def _remark_on_loss(lost: Collection[Index], indexes: Collection[Index]) -> str:
    if not lost:
        return ""
    subject, verb = ("it", "was") if len(lost) == 1 else ("they", "were")
    if len(lost) < len(indexes):
        subject = _range(lost)
    return f", although {subject} {verb} committed"


def _command(entry: Entry, repeat: incidents.Repeat | None = None) -> str:
    if entry.command is None:
        return "no-op"
    text = describe_entry(entry).removeprefix("the ")
    if isinstance(entry.command, Configuration) and entry.command.is_joint:
        old_voters, new_voters = map(" ".join, entry.command.voter_groups)
        return f"joint configuration: old voters {old_voters}, new voters {new_voters}"
    if isinstance(entry.command, Get):  # Each read in a log has the mode LOG.
        text = text.removesuffix(" LOG")
    if repeat:
        text += f" as a {'retry' if repeat.is_retry else 'copy'} of entry {repeat.index}"
        if repeat.term != entry.term:
            text += f" of term {repeat.term}"
    return text


def _names_by_range(indexes: Mapping[ServerId, list[Index]]) -> dict[str, list[ServerId]]:
    names_by_range = defaultdict(list)
    for name in sorted_naturally(indexes):
        names_by_range[_range(indexes[name])].append(name)
    return names_by_range


def _followers(names: incidents.Names, size: int) -> str:
    return "all others" if len(names) == size - 1 > 2 else join_with_and(names)


def _pronoun(indexes: Collection[Index]) -> str:
    return "it" if len(indexes) == 1 else "them"


def _range(indexes: Iterable[Index]) -> str:
    index_list = list(indexes)
    return entries_text(min(index_list), max(index_list))


def describe_answer(answer: ev.Completed) -> str:
    """What a client has learned, such as "x is absent" or "SET x 1 has succeeded"."""
    command = answer.command
    if isinstance(command, Get) and answer.ok:
        value = "absent" if answer.value is None else value_text(answer.value)
        return f"{key_text(command.key)} is {value}"
    outcome = "succeeded" if answer.ok else "failed"
    if answer.ok and answer.value is not None:
        outcome += f", with the result {value_text(answer.value)}"
    return f"{short_command(command)} has {outcome}"
