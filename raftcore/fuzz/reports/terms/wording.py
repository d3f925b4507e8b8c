"""Words the facts of a story. Nothing here looks at the run."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import assert_never

from raftcore._support.natural_order import sorted_naturally
from raftcore.checks.format import describe_entry
from raftcore.cluster.client_calls import short_command
from raftcore.fuzz.reports.terms import facts
from raftcore.fuzz.reports.terms.chapter import with_verb
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Crash
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.messages import AppendEntries, Entry
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import entries_text, join_with_and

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
            text = _won(fact)
        case facts.SteppedDown():
            source = fact.source or "another server"
            text = STEP_DOWNS[fact.reason].format(server=fact.server, term=fact.term, source=source)
        case facts.Answered(server=name, answer=answer):
            moment = f", in a reply sent before {fact.sent_before}," if fact.sent_before else ""
            opening = f"{name} tells {answer.client}" if name else f"{answer.client} is told"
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
            text = _with_cause(fact.cause, fact.server, "delete", fact.indexes)
            text += _remark_on_loss(fact.lost, fact.indexes)
            if fact.lost and fact.commit_index < fact.lost[0]:
                text += f". Its own commit index is only {fact.commit_index}"
            if fact.cause and fact.is_unconfirmed:
                text += f". The heartbeat has prevLogIndex {fact.indexes[0] - 1}, since "
                text += f"{fact.cause.source} still awaits the reply for entry {fact.indexes[0]}"
        case facts.WronglyAppended():
            text = _wrongly_appended(fact)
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
        return f"{text}. None counts the vote of another server in time"
    return f"{text}. None gets more than {most_votes} votes"


def _won(win: facts.Won) -> str:
    text = f"Term {win.term}: {win.server} wins"
    if win.voters:
        noun = "vote" if len(win.voters) == 1 else "votes"
        text += f" with the {noun} of {join_with_and(win.voters)}"
    elif win.voters is not None:
        text += " with its own vote"
    flaws = list(_flaws_of_win(win))
    if flaws:
        text += f", although {join_with_and(flaws)}"
    if win.repeaters:
        text += f". The vote of {join_with_and(win.repeaters)} has arrived more than once"
    if win.reused_voters:
        text += f". {with_verb(win.reused_voters, 'has', 'have')} voted only once in this term"
    return text


def _flaws_of_win(win: facts.Won) -> Iterator[str]:
    for voter, term in win.late_votes.items():
        yield f"the vote of {voter} is a late one from term {term}"
    for voter, rival in win.other_votes.items():
        yield f"{voter} has also voted for {'itself' if rival == voter else rival} in this term"
    for voter in win.better_logs:
        yield f"the log of {voter} is more up to date"
    if win.lacks_majority:
        yield "that is not a majority"


def _replicated(fact: facts.Replicated, size: int, has_details: bool) -> str:
    actions = []
    if fact.appended:
        actions.append(f"appends {_range(fact.appended)}")
        if has_details:
            commands = map(_command, fact.appended.values(), map(fact.repeats.get, fact.appended))
            actions[0] += f" ({', '.join(commands)})"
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
    names = fact.followers
    match fact.reason:
        case Reason.SERVER_DOWN:
            return f"{with_verb(names, 'is down, and misses', 'are down, and miss')} {entries}"
        case Reason.STALE_TERM:
            verbs = "is in a later term, and refuses", "are in a later term, and refuse"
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
    cause = commit.cause
    if cause and commit.miscounts and not (cause.is_late or cause.is_stale):
        cause = None  # The reply is told with the matchIndex that it has set.
    text = _with_cause(cause, commit.server, "commit", commit.indexes)
    if commit.confirmers:
        confirmers = with_verb(commit.confirmers, "has", "have")
        text = f"{confirmers} confirmed {_range(commit.indexes)}, so {commit.server} commits "
        text += f"{_pronoun(commit.indexes)} ({_share(commit)})"
    subject = "it" if len(commit.indexes) == 1 else f"entry {commit.indexes[-1]}"
    if commit.only_holders:
        is_all = commit.scarce_indexes == commit.indexes
        subject = _pronoun(commit.indexes) if is_all else _range(commit.scarce_indexes)
        text += f", although only {with_verb(commit.only_holders, 'has', 'have')} {subject}"
    elif commit.lacks_majority:
        text += f", although no majority has confirmed {subject}"
    elif commit.earlier_term:
        text += f", although {subject} is from the earlier term {commit.earlier_term}"
    for miscount in commit.miscounts:
        text += f". {commit.server} {_miscount(miscount, commit.indexes[-1])}"
    if commit.replaced:
        entry, rival = commit.replaced
        text += f". That puts {_command(entry)} of term {entry.term} in place of the committed "
        text += f"{_command(rival)} of term {rival.term}"
    if commit.down:
        text += f". {join_with_and(commit.down)} had replied before crashing"
    return text


def _miscount(miscount: facts.Miscount, index: Index) -> str:
    name = miscount.follower
    text = f"counts {name}, since its matchIndex for {name} is {miscount.match_index}"
    if miscount.had_entry is None:
        return text
    moment = "before it lost" if miscount.had_entry else "when it did not have"
    return f"{text}, from a reply that {name} sent {moment} the leader's entry {index}"


def _share(commit: facts.Committed) -> str:
    """How many voters are behind a commit, such as "3 of 5"; twice for a joint configuration."""
    names = {commit.server, *commit.confirmers}
    groups = commit.configuration.voter_groups
    shares = [f"{len(names.intersection(group))} of {len(group)}" for group in groups]
    return f"{' old and '.join(shares)} new voters" if len(shares) > 1 else f"{shares[0]} servers"


def _wrongly_appended(fact: facts.WronglyAppended) -> str:
    if fact.flaw == "not sent":
        return f"{fact.server} also appends {_range(fact.indexes)}, which the message does not have"
    text = _with_cause(fact.cause, fact.server, "append", fact.indexes)
    request = fact.cause.message
    if fact.flaw == "no match" and isinstance(request, AppendEntries):
        entry = f"entry {request.prev_log_index} of term {request.prev_log_term}"
        return f"{text}, although {fact.server} does not have the leader's {entry}"
    return f"{text}, although {fact.server} is in term {fact.term}"


def _with_cause(cause: facts.Cause | None, name: str, verb: str, indexes: Iterable[Index]) -> str:
    """A clause such as "a late heartbeat from S1 makes S2 delete entry 2"."""
    if cause is None:
        return f"{name} {verb}s {_range(indexes)}"
    kind = "reply"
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
    return f"{article} {kind} {sender} makes {name} {verb} {_range(indexes)}"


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
