"""Words the facts of a story. Nothing here looks at the run."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import assert_never

from raftcore._support.natural_order import sorted_naturally
from raftcore.cluster.client_calls import short_command
from raftcore.explain.refusal import reason_phrase
from raftcore.facts.tallies import Tally
from raftcore.fuzz.reports.terms import facts
from raftcore.fuzz.reports.terms.chapter import with_verb
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.statemachine.sentence_text import describe_entry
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

SENDERS: dict[facts.Standing, str] = {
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


def word(fact: facts.Fact, size: int, has_details: bool) -> str:
    """One or more sentences about a cluster of `size` servers, without the last full stop."""
    match fact:
        case facts.Acted(action=Crash(server=name)):
            text = f"{name} crashes"
        case facts.Acted() if fact.outsiders:
            text = f"{fact.text}, and can't reach {join_with_and(sorted_naturally(fact.outsiders))}"
        case facts.Acted():
            text = f"the earlier cuts end, and {fact.text}" if fact.restores_links else fact.text
        case facts.Note():
            text = fact.text
        case facts.Rebooted():
            text = f"{fact.server} crashes and restarts"
        case facts.CutOff():
            text = _cut_off(fact)
        case ev.Halted():
            first_clause = re.split(r"[.:;,] ", fact.reason)[0]
            text = f"{fact.server} halts: {first_clause}".removesuffix(".")
        case facts.Candidacy():
            remark = ", which is not decided yet" if fact.outcome == "open" else ""
            text = f"{fact.server} starts an election for term {fact.term}{remark}"
        case facts.Lost():
            text = _lost(fact)
        case facts.Won():
            text = _won(fact, size)
        case facts.SteppedDown():
            step_down = fact.outcome
            template = STEP_DOWNS["election" if fact.tells_election else step_down.reason]
            source = step_down.source or "another server"
            text = template.format(server=step_down.server, term=step_down.term, source=source)
        case facts.Answered(server=name, answer=answer):
            moment = f", in a reply sent before {fact.sent_before}," if fact.sent_before else ""
            opening = f"{name} tells {answer.client}" if name else f"{answer.client} is told"
            if fact.is_superseded:
                opening = f"the old leader {opening}"
            text = f"{opening}{moment} that {describe_answer(answer)}"
        case _:
            text = _log_fact(fact, size, has_details)
    return text


def _log_fact(fact: facts.LogChange | facts.Missed, size: int, has_details: bool) -> str:
    match fact:
        case facts.Replicated():
            text = _replicated(fact, size, has_details)
        case facts.Overwritten():
            text = _overwritten(fact)
        case facts.Missed():
            text = _missed(fact, size)
        case facts.Committed():
            text = _committed(fact)
        case facts.Deleted():
            text = _deleted(fact)
        case facts.Appended():
            text = _appended(fact)
        case facts.Installed():
            text = f"{fact.server} installs a snapshot that ends with entry {fact.index:,}"
            if fact.leader:
                text += f", since {fact.leader} has compacted its log"
        case _:
            assert_never(fact)
    return text


def _cut_off(cut: facts.CutOff) -> str:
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


def _lost(fact: facts.Lost) -> str:
    losses = fact.candidacies
    names = sorted_naturally({loss.server for loss in losses})
    terms = sorted({loss.term for loss in losses})
    period = f"term {terms[0]}"
    if len(terms) > 1:
        period = f"terms {terms[0]} {'and' if len(terms) == 2 else 'to'} {terms[-1]}"
    if len(losses) == 1:
        text = f"{names[0]} starts an election for {period}, but does not win it"
        if refusers := sorted_naturally(set(losses[0].refusers)):
            text += f". {with_verb(refusers, 'refuses', 'refuse')} to vote for it"
        return text
    verb = "wins" if len(names) == 1 else "win"
    text = f"{with_verb(names, 'starts', 'start')} elections for {period}, but {verb} none of them"
    if not any(loss.refusers for loss in losses):
        return text
    if not any(loss.has_supporter for loss in losses):
        return f"{text}. None gets the vote of another server"
    most_votes = max(loss.votes for loss in losses)
    if most_votes == 1:
        return f"{text}. No vote of another server arrives in time"
    return f"{text}. None gets more than {most_votes} votes"


def _won(win: facts.Won, size: int) -> str:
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


def _flaws_of_win(win: facts.Won) -> Iterator[str]:
    if win.outcome.votes and not win.outcome.votes.is_met:
        yield "that is not a majority"
    if win.lacked_index:
        yield f"it lacks the committed entry {win.lacked_index}"
    for voter, rival in win.other_votes.items():
        yield f"{voter} has also voted for {'itself' if rival == voter else rival} in this term"
    for voter in win.better_logs:
        yield f"{voter} has {reason_phrase(Reason.LOG_BEHIND)}"


def _miscounted_vote(win: facts.Won, voter: ServerId) -> str:
    if voter in win.late_votes:
        return f"a vote of {voter}, a late one from term {win.late_votes[voter]}"
    if voter in win.outcome.refusers:
        return f"the refusal of {voter}"
    return f"{voter}, from which no vote of this term has arrived"


def _replicated(fact: facts.Replicated, size: int, has_details: bool) -> str:
    actions = []
    if fact.appended:
        actions.append(f"appends {_range(fact.appended)}")
        names_all = has_details and len(fact.appended) <= FEW_COMMANDS
        commands = [
            _command(entry, fact.repeats.get(index))
            for index, entry in fact.appended.items()
            if names_all or isinstance(entry.command, Configuration)
        ]
        if commands:
            opening = "" if len(commands) == len(fact.appended) else "among them a "
            actions[0] += f" ({opening}{', '.join(commands)})"
    names_by_range = _names_by_range(fact.copied)
    copies = []
    for entries, names in names_by_range.items():
        is_same = fact.appended and list(names_by_range) == [_range(fact.appended)]
        subject = _pronoun(fact.appended) if is_same else entries
        copies.append(f"{subject} to {_followers(names, size)}")
    if copies:
        actions.append(f"copies {', and '.join(copies)}")
    return f"{SENDERS[fact.standing].format(fact.leader)} {', and '.join(actions)}"


def _overwritten(fact: facts.Overwritten) -> str:
    deletions = [
        f"{join_with_and(names)} delete the conflicting {entries}"
        for entries, names in _names_by_range(fact.deleted).items()
    ]
    text = f"{SENDERS[fact.standing].format(fact.leader)} makes {', and '.join(deletions)}"
    text += _remark_on_loss(fact.lost, set().union(*fact.deleted.values()))
    if fact.outdated_stores:
        subject = join_with_and(fact.outdated_stores)
        text += f". {subject} had already applied an old entry, and will not apply its replacement"
    return text


def _missed(fact: facts.Missed, size: int) -> str:
    entries = _range(fact.indexes) if fact.indexes else "entries"
    if fact.is_topic:
        entries = _pronoun(fact.indexes)
    elif fact.is_old and fact.reason is not Reason.STALE_TERM:
        entries = f"{fact.leader}'s {entries}"
    names = fact.followers
    match fact.reason:
        case Reason.SERVER_DOWN:
            return f"{with_verb(names, 'is down, and misses', 'are down, and miss')} {entries}"
        case Reason.STALE_TERM:
            term = reason_phrase(fact.reason)
            verbs = f"is in {term}, and refuses", f"are in {term}, and refuse"
            sender = "" if fact.is_topic else f" from {fact.leader}"
            return f"{with_verb(names, *verbs)} {entries}{sender}"
        case Reason.REFUSED | Reason.LOG_GAP:
            text = f"{with_verb(names, 'refuses', 'refuse')} an AppendEntries from {fact.leader}"
            if fact.reason is Reason.LOG_GAP:
                text += ", for lack of the entry at its prevLogIndex"
            return text
        case Reason.LINK_CUT:
            cause = "the partition" if fact.is_partitioned else "a cut link"
        case Reason.SENDER_DOWN:
            cause = "the leader's crash"
        case _:
            cause = "a lost message"
    return f"{cause} keeps {entries} from {_followers(names, size)}"


def _committed(commit: facts.Committed) -> str:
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


def _commit_clause(commit: facts.Committed) -> str:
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


def _deleted(fact: facts.Deleted) -> str:
    server = fact.outcome.step.before
    indexes = fact.outcome.indexes
    text = _with_cause(fact.cause, server.id, "delete", indexes)
    text += _remark_on_loss(fact.lost, indexes)
    if fact.lost and server.commit_index < fact.lost[0]:
        text += f". Its own commit index is only {server.commit_index}"
    if fact.cause and fact.is_unconfirmed:
        text += f". The heartbeat has prevLogIndex {indexes[0] - 1}, since "
        text += f"{fact.cause.source} still awaits the reply for entry {indexes[0]}"
    return text


def _appended(fact: facts.Appended) -> str:
    append = fact.outcome
    name = append.step.server
    text = _with_cause(fact.cause, name, "append", append.entries)
    match append.step.message:
        case AppendEntries() if append.refusal is Reason.STALE_TERM:
            return f"{text}, although {name} is in term {append.step.before.current_term}"
        case AppendEntries(prev_log_index=index, prev_log_term=term) if append.refusal:
            return (
                f"{text}, although {name} does not have the leader's entry {index} of term {term}"
            )
        case AppendEntries():
            if sent := append.entries.keys() - append.unsent:
                text = _with_cause(fact.cause, name, "append", sent)
                text += f". {name} also appends {_range(append.unsent)}"
            return f"{text}, which the message does not have"
        case ClientRequest():
            commands = ", ".join(map(_command, append.entries.values()))
            return f"{text} ({commands}), although it is not the leader"
    return text


def _with_cause(cause: facts.Cause | None, name: str, verb: str, indexes: Iterable[Index]) -> str:
    """A clause such as "a late heartbeat from S1 makes S2 delete entry 2"."""
    if cause is None:
        return f"{name} {verb}s {_range(indexes)}"
    return f"{_message(cause)} makes {name} {verb} {_range(indexes)}"


def _message(cause: facts.Cause) -> str:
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


def _command(entry: Entry, repeat: facts.Repeat | None = None) -> str:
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


def _followers(names: facts.Names, size: int) -> str:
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
