"""Claims about what happens at one time: those of the narration, and of Why? about a refusal."""

import re
from collections.abc import Callable
from itertools import pairwise, product
from typing import Any

from wording import action_claims, client_claims, fault_claims
from wording.account import Arrived, Server, carried, confirmed_index
from wording.claims import Claims, listed, names, need, numbers, shares
from wording.scene import Scene, need_all, terms

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVoteReply,
)

claim = Claims(fault_claims.claim, action_claims.claim, client_claims.claim)

Shares = list[tuple[int, int]]


def _change(
    scene: Scene, name: str, fits: Callable[[Server, Server], object], otherwise: str
) -> tuple[Server, Server]:
    """The server before and after a change that fits. There must be one."""
    changes = [states for states in pairwise(scene.states(name)) if fits(*states)]
    need(changes, otherwise)
    scene.subject = name
    return changes[-1]


def _messages(scene: Scene, source: str | None, target: str, kind: Any = object) -> list[Any]:
    flights = scene.handled(source, target, kind)
    need(flights, f"{target} handles no such message now")
    return [flight.message for flight in flights]


# ---- votes


@claim("<S> votes for <S> in term <N>")
def votes_for(scene: Scene, voter: str, candidate: str, term: int) -> None:
    scene.about(candidate)
    _messages(scene, candidate, voter)
    replies = scene.replies(voter, candidate, RequestVoteReply)
    grants = [it for it in replies or () if it.message.vote_granted and it.message.term == term]
    need(grants or replies is None, "it sends no such vote")


@claim(
    "<S> votes for <S> in term \\d+, although its own log is more up to date: it ends with entry "
    "<N> of term <N>, and S\\d+'s (?:is empty|with entry <N> of term <N>)"
)
def votes_for_an_older_log(
    scene: Scene, voter: str, candidate: str, index: int, term: int, *their_end: int | None
) -> None:
    their_index, their_term = (number or 0 for number in their_end)
    scene.about(voter)
    compares_logs(scene, index, term, candidate, their_index, their_term)
    need((term, index) > (their_term, their_index), "it is not more up to date")


@claim("<S> votes for <S> in term <N>, although it has voted for (S\\d+|itself)")
def votes_twice(scene: Scene, voter: str, candidate: str, term: int, choice: str) -> None:
    choice = voter if choice == "itself" else choice
    need(choice != candidate and scene.has_voted(voter, choice, term), "it has not")


@claim("A vote counts once it arrives: <S> had <OF> before")
def has_votes_so_far(scene: Scene, name: str, said: Shares) -> None:
    candidate = scene.in_role(name, "candidate")
    votes = scene.account.votes(name, candidate.term, scene.end).delivered
    need(candidate.shares(votes) == said, f"arrived: {listed(votes)}")


@claim("<S>(?: leads [^.]*\\. It also)? counts <SS>, which refused")
def counts_refusals(scene: Scene, name: str, voters: set[str]) -> None:
    replies = scene.account.flights(None, name, RequestVoteReply | PreVoteReply)
    arrived = [it for it in replies if it.delivered <= scene.end]
    need_all(voters, [it.source for it in arrived if not it.message.vote_granted], "refused")


@claim("<S>(?: leads [^.]*\\. It also)? counts [^.]*?<SS>, from which it has no vote in this")
def counts_missing_votes(scene: Scene, name: str, voters: set[str]) -> None:
    votes = scene.account.votes(name, scene.servers[name].term, scene.end).handled
    need(voters.isdisjoint(votes), f"arrived: {listed(votes)}")


@claim("<S> commits up to <N>, but its log ends at <N>")
def commits_beyond_its_log(scene: Scene, name: str, index: int, last_index: int) -> None:
    scene.state(name, lambda it: (it.commit, len(it.log)) == (index, last_index), "it does not")


@claim("<S> has stored its vote, and sends it to <S>")
def sends_its_vote(scene: Scene, voter: str, candidate: str) -> None:
    need(scene.events(ev.Synced, voter), "it does not sync")
    replies = scene.replies(voter, candidate, RequestVoteReply)
    need(replies is None or any(it.message.vote_granted for it in replies), "it sends no vote")


@claim("<S>'s (yes to the pre-)?vote reaches <S>(?:: <OF>)?")
def a_vote_arrives(
    scene: Scene, voter: str, pre_vote: str | None, name: str, said: Shares | None
) -> None:
    replies = _messages(scene, voter, name, PreVoteReply if pre_vote else RequestVoteReply)
    need(any(reply.vote_granted for reply in replies), f"{voter} has refused")
    candidate = scene.about(name)
    if pre_vote:
        votes = scene.account.pre_votes(name, scene.end)
    else:
        votes = scene.account.votes(name, candidate.term, scene.end)
    if said:
        # Votes that have waited together are handled together, and any of them may be the one told.
        earlier = votes.handled - {it.source for it in scene.handled(None, name)}
        fits = votes._replace(handled=earlier | {voter}).allows_counts(
            candidate, [some for some, _ in said]
        )
        need(fits, f"arrived: {listed(votes.delivered)}")
        need([total for _, total in said] == list(map(len, candidate.groups)), "other voters")


@claim(r"The vote in term <N> is split: ([^.]*)\. Nobody has a majority")
def the_vote_is_split(scene: Scene, term: int, text: str) -> None:
    rivals = [it for it in scene.servers.values() if it.up and it.term == term]
    need(names(text) == {it.name for it in rivals if it.role != "follower"}, "others campaign")
    for name, said in re.findall(r"(S\d+) has ([^S]*)", text):
        candidate = scene.in_role(name, "candidate", term)
        votes = scene.account.votes(name, term, scene.end).delivered
        need(candidate.shares(votes) == shares(said), f"arrived: {listed(votes)}")
        need(not candidate.is_majority(votes), f"{name} has a majority")


@claim("<S> leads term <N>, with the votes? of <TO>(?:: <OF>)?")
def wins_with_votes(
    scene: Scene, name: str, term: int, voters: set[str], said: Shares | None
) -> None:
    winner = scene.in_role(name, "leader", term)
    need_all(voters, scene.account.votes(name, term, scene.end).delivered, "arrived")
    fits = said is None or any(it.shares(voters) == said for it in scene.states(name))
    need(fits, f"those are {winner.shares(voters)}")


@claim("<S> leads term \\d+, with the votes? of <TO>: [^.]*, which is no majority")
def wins_without_a_majority(scene: Scene, name: str, voters: set[str]) -> None:
    scene.state(name, lambda it: not it.is_majority(voters), "that is a majority")


@claim(r"(?:^|\. )<S> leads term <N>", "<S> became the leader of term <N>")
def becomes_leader(scene: Scene, name: str, term: int) -> None:
    scene.in_role(name, "leader", term)


@claim("<S>(?:'s election timer runs out: it|: it)? bec[oa]mes? a candidate in term <N>")
def becomes_a_candidate(scene: Scene, name: str, term: int) -> None:
    need(scene.in_role(name, "candidate", term).since > scene.begin, "it was one before")


@claim("<S>'s TimeoutNow reaches <S>: it becomes")
def is_told_to_campaign(scene: Scene, leader: str, name: str) -> None:
    _messages(scene, leader, name, TimeoutNow)


@claim("<S> is the only voter", "<S>, the only voter,")
def is_the_only_voter(scene: Scene, name: str) -> None:
    scene.state(name, lambda it: it.voters == {name}, "there are other voters")


@claim("<S> would vote for <S> in term <N>")
def grants_a_pre_vote(scene: Scene, voter: str, candidate: str, term: int) -> None:
    replies = scene.replies(voter, candidate, PreVoteReply)
    answers = {(it.message.vote_granted, it.message.next_term) for it in replies or ()}
    need(replies is None or (True, term) in answers, f"it answers {answers}")


@claim("<S> learns that <S> (?:refused to|would not) vote for it")
def a_refusal_arrives(scene: Scene, name: str, voter: str) -> None:
    replies = _messages(scene, voter, name, RequestVoteReply | PreVoteReply)
    need(not all(reply.vote_granted for reply in replies), "the vote is granted")


@claim("<S> asks for pre-votes too, so <S> withdraws")
def withdraws(scene: Scene, rival: str, name: str) -> None:
    _messages(scene, rival, name, PreVote)


# ---- terms


@claim("<S> learns from <S> that term <N> has begun")
def learns_of_a_term(scene: Scene, name: str, source: str, term: int) -> None:
    _change(scene, name, lambda old, new: old.term < term == new.term, "its term does not rise")
    told = [getattr(message, "term", 0) for message in _messages(scene, source, name)]
    need(term in told, f"the message has term {told}")


@claim("<S> learns that <S> (?:leads|has won) term <N>")
def learns_of_a_leader(scene: Scene, name: str, leader: str, term: int) -> None:
    messages = _messages(scene, leader, name, AppendEntries | InstallSnapshot | TimeoutNow)
    need(any(it.term == term for it in messages), f"the message has term {messages[-1].term}")


@claim(
    r"<S>(?: (?:learns|takes) [^.]*, and| is no longer a voter,? (?:and|so it))? steps down",
    "No majority has answered <S> within an election timeout: it steps down",
)
def steps_down(scene: Scene, name: str) -> None:
    def is_step_down(old: Server, new: Server) -> bool:
        return (old.role, new.role) == ("leader", "follower")

    _change(scene, name, is_step_down, "it does not go from leader to follower")


@claim("<S> is no longer a voter")
def is_no_voter(scene: Scene, name: str) -> None:
    scene.state(name, lambda it: name not in it.voters, "it is a voter")


@claim("No majority has answered <S> within an election timeout")
def no_majority_has_answered(scene: Scene, name: str) -> None:
    """An answer counts for when its request was sent, so only quick answers contradict this."""
    account = scene.account
    leader = scene.in_role(name, "leader")
    recent_ms = account.times[scene.end] - account.configs[scene.end].election_timeout_ms[0] / 4
    answered = {name}
    for reply in account.flights(None, name, AppendEntriesReply):
        if reply.handled <= scene.begin and reply.message.term == leader.term:
            requests = account.flights(name, reply.source, AppendEntries)
            asked = [it.sent for it in requests if it.message.round == reply.message.round]
            if asked and account.times[asked[0]] > recent_ms:
                answered.add(reply.source)
    need(not leader.is_majority(answered), f"{listed(answered)} have just answered")


# ---- refusals


@claim("<S> refuses to (pre-)?vote for <S>")
def refuses_a_vote(scene: Scene, voter: str, pre_vote: str | None, candidate: str) -> None:
    scene.about(voter)
    replies = scene.replies(voter, candidate, PreVoteReply if pre_vote else RequestVoteReply)
    is_refused = replies is None or any(not it.message.vote_granted for it in replies)
    need(is_refused, "it sends no refusal")


@claim("<S> refuses [^.:]*?<S>[^.:]*(?:: it does not report why|, and its rule gives no reason)")
def gives_no_reason(scene: Scene, name: str, asker: str) -> None:
    replies = scene.replies(name, asker, RequestVoteReply | PreVoteReply | AppendEntriesReply)
    reasons = {flight.message.reason for flight in replies or ()}
    need(replies is None or reasons & {None, "unknown"}, f"it reports {set(map(str, reasons))}")


@claim("<S> refuses <S>'s AppendEntries")
def refuses_entries(scene: Scene, name: str, leader: str) -> None:
    scene.about(name)
    replies = scene.replies(name, leader, AppendEntriesReply)
    need(replies is None or any(not it.message.success for it in replies), "it sends no refusal")


@claim("<S> refused(?:,| by a rule)", "<S> does not report why it refused")
def is_about_a_refusal(scene: Scene, name: str) -> None:
    need(scene.about(name).up or scene.states(name)[0].up, "it is down")


@claim("has already voted for (S\\d+|itself) in term <N>", "votedFor <S> in term <N>")
def has_already_voted(scene: Scene, candidate: str, term: int) -> None:
    candidate = scene.subject if candidate == "itself" else candidate
    need(scene.has_voted(scene.subject, candidate, term), "it has not")
    asking = {it.source for it in scene.handled(None, scene.subject)}
    need(asking != {candidate}, "that is who asks")


@claim(r"(?:<S> is(?: already)? in|it is(?: already)? in|it reports) term <N>")
def is_in_term(scene: Scene, name: str | None, term: int) -> None:
    scene.state(name or scene.subject, lambda it: it.term == term, "it is in another term")


@claim("<S> sent it in term <N>, and <S> is in term <N>")
def the_request_is_stale(scene: Scene, leader: str, old: int, name: str, term: int) -> None:
    sent = [message.term for message in _messages(scene, leader, name, AppendEntries)]
    need(old in sent and old < term, f"it was sent in term {sent}")


def _need_log_behind(scene: Scene, candidate: str, fits: Callable[[Any, Server], bool]) -> None:
    requests = scene.vote_requests(candidate, scene.subject)
    is_behind = any(
        fits(request, voter) and voter.log_end > (request.last_log_term, request.last_log_index)
        for request, voter in product(requests, scene.states(scene.subject))
    )
    need(is_behind, f"it has {terms(scene.me)}, and was asked {requests}")


@claim("<S>'s last entry is from term <N>, and S\\d+'s from term <N>")
def has_an_older_last_term(scene: Scene, candidate: str, theirs: int, own: int) -> None:
    _need_log_behind(
        scene, candidate, lambda ask, voter: ask.last_log_term == theirs < own == voter.log_end[0]
    )


@claim("<S>'s log ends at entry <N>, and S\\d+'s at entry <N>")
def has_a_shorter_log(scene: Scene, candidate: str, theirs: int, own: int) -> None:
    _need_log_behind(
        scene, candidate, lambda ask, voter: ask.last_log_index == theirs < own == len(voter.log)
    )


@claim("<S>'s log is empty, and S\\d+'s is not")
def has_an_empty_log(scene: Scene, candidate: str) -> None:
    _need_log_behind(scene, candidate, lambda ask, _: ask.last_log_index == 0)


@claim("S\\d+'s log is more up to date than <S>'s")
def has_a_log_that_is_behind(scene: Scene, candidate: str) -> None:
    _need_log_behind(scene, candidate, lambda _ask, _voter: True)


@claim("its log ends at index <N> with term <N>, and <S>'s at index <N> with term <N>")
def compares_logs(
    scene: Scene, index: int, term: int, candidate: str, their_index: int, their_term: int
) -> None:
    scene.state(scene.subject, lambda it: it.log_end == (term, index), "its log ends otherwise")
    requests = scene.vote_requests(candidate, scene.subject)
    ends = [(it.last_log_index, it.last_log_term) for it in requests]
    need((their_index, their_term) in ends, f"the request has {ends}")


@claim(r"<S> is the leader\.")
def is_the_leader(scene: Scene, name: str) -> None:
    scene.in_role(name, "leader")


@claim("<S> heard from <S> less than an election timeout ago")
def heard_a_leader(scene: Scene, name: str, leader: str) -> None:
    flights = scene.account.flights(leader, name, AppendEntries | InstallSnapshot | TimeoutNow)
    heard = [it.handled for it in flights if it.handled <= scene.end]
    need(heard, "it has never heard from it")
    _need_recent(scene, name, max(heard))


@claim("<S> led a majority, heard from a leader or started up, so a leader may still be alive")
def had_a_sign_of_a_leader(scene: Scene, name: str) -> None:
    account = scene.account
    flights = account.flights(None, name, AppendEntries | InstallSnapshot | TimeoutNow)
    starts = [at for kind in (ev.Restarted, ev.Created) for at, _ in account.events(kind, name)]
    signs = [at for at in (0, *starts, *(it.handled for it in flights)) if at <= scene.end]
    if all(it.role != "leader" for it in scene.states(name)):
        _need_recent(scene, name, max(signs))


def _need_recent(scene: Scene, name: str, position: float) -> None:
    account = scene.account
    rates = [it.rate for _, it in account.events(ev.ClockRateChanged, name)]
    elapsed_ms = (account.times[scene.end] - account.times[int(position)]) * min([1, *rates])
    need(
        elapsed_ms <= account.configs[scene.end].election_timeout_ms[0],
        f"that was {elapsed_ms:.0f} ms ago",
    )


def _requests_after(scene: Scene, index: int) -> list[AppendEntries]:
    messages = _messages(scene, None, scene.subject, AppendEntries)
    requests = [it for it in messages if it.prev_log_index == index]
    need(requests, f"prevLogIndex is {messages[-1].prev_log_index}")
    return requests


@claim("lacks the preceding entry, at index <N>", "prevLogIndex is <N>, and its log ends")
def lacks_the_preceding_entry(scene: Scene, index: int) -> None:
    _requests_after(scene, index)
    scene.state(scene.subject, lambda it: len(it.log) < index, "it has an entry there")


@claim("the preceding entry, at index <N>, has a different term")
def has_another_preceding_entry(scene: Scene, index: int) -> None:
    sent = {it.prev_log_term for it in _requests_after(scene, index)}
    scene.state(
        scene.subject, lambda it: it.entry(index) and sent - {it.term_at(index)}, "it matches"
    )


@claim("prevLogTerm is <N>, and its log has term <N> at prevLogIndex <N>")
def compares_terms(scene: Scene, theirs: int, own: int, index: int) -> None:
    need(any(it.prev_log_term == theirs for it in _requests_after(scene, index)), "it is not")
    scene.state(scene.subject, lambda it: it.term_at(index) == own, "it has another term there")


@claim("<S> refuses <S>'s snapshot, since term <N> is over")
def refuses_an_old_snapshot(scene: Scene, name: str, leader: str, term: int) -> None:
    need(any(it.term == term for it in _messages(scene, leader, name, InstallSnapshot)), "no")
    scene.state(name, lambda it: it.term > term, "it is in no later term")


@claim("<S>'s refusal (?:reaches <S>|says that ([^.]*)\\. So <S> goes back to entry <N>)")
def a_refusal_of_entries_arrives(
    scene: Scene, follower: str, target: str | None, hint: str, leader: str, index: int
) -> None:
    replies = _messages(scene, follower, target or leader)
    refusals = [it for it in replies if not getattr(it, "success", False)]
    need(refusals, "the reply is no refusal")
    need(not hint or scene.account.configs[scene.end].fast_backtracking, "the leader ignores hints")
    if hint and hint.startswith("its log"):
        hints = [it for it in refusals if isinstance(it, AppendEntriesReply)]
        fits = any((it.conflict_term, it.conflict_index) == (0, index) for it in hints)
        need(fits, f"it says {refusals}")
    elif hint:
        numbers = tuple(map(int, re.findall(r"\b\d+", hint)))[:2]
        hints = [it for it in refusals if isinstance(it, AppendEntriesReply)]
        if hint.startswith("its entry"):
            fields = [(it.prev_log_index, it.conflict_term) for it in hints]
        else:
            fields = [(it.conflict_term, it.conflict_index) for it in hints]
        need(numbers in fields, f"it says {refusals}")


# ---- entries


@claim("<S> appends (?:[^.]*? as )?<ENTRIES>(?:(?: \\(.*?\\))? from <S>)?")
def appends(scene: Scene, name: str, span: range, source: str | None) -> None:
    _, server = _change(
        scene, name, lambda old, new: len(old.log) < span[0] and len(new.log) >= span[-1], "no"
    )
    if source:
        sent = {
            (index, entry)
            for message in _messages(scene, source, name, AppendEntries)
            for index, entry in carried(message).items()
        }
        need({(index, server.entry(index)) for index in span} <= sent, "those were not sent")


@claim(
    "<S> delete[sd] <ENTRIES>"
    "(?:(: its log conflicts with (?:leader|what)|, although nothing that) <S>)?"
)
def deletes(scene: Scene, name: str, span: range, words: str | None, leader: str | None) -> None:
    server, _ = _change(
        scene,
        name,
        lambda old, new: (len(new.log), len(old.log)) == (span[0] - 1, span[-1]),
        "it deletes other entries",
    )
    scene.deleter = name
    if words and leader:
        sent = {
            (index, entry.term)
            for message in _messages(scene, leader, name, AppendEntries)
            for index, entry in carried(message).items()
        }
        index = span[0]
        rivals = {term for at, term in sent if at == index} - {server.term_at(index)}
        need(bool(rivals) == ("conflicts" in words), f"the conflicting terms are {rivals}")
        if words.endswith("leader"):
            need(scene.in_role(leader, "leader").term_at(index) in rivals, "it lacks that entry")


@claim("<S> confirms entry <N> to <S>, but their logs differ there")
def confirms_another_entry(scene: Scene, follower: str, index: int, leader: str) -> None:
    a_confirmation_arrives(scene, leader, follower, index)
    entries = {it.entry(index) for name in (follower, leader) for it in scene.states(name)}
    need(len(entries) > 1, "they have the same entry")


@claim("<S> already has the entries that <S> sent")
def already_has_the_entries(scene: Scene, name: str, leader: str) -> None:
    server = scene.servers[name]
    sent = map(carried, _messages(scene, leader, name, AppendEntries))
    has_them = any(all(server.entry(at) == it for at, it in entries.items()) for entries in sent)
    need(has_them, "it has other entries there")


@claim("<S> has stored (?:its log up to )?entry <N>")
def has_stored(scene: Scene, name: str, index: int) -> None:
    scene.state(name, lambda it: it.stored >= index, "that is not synced")


@claim("<S> has stored entry <N>, and tells <S>")
def sends_its_confirmation(scene: Scene, name: str, index: int, leader: str) -> None:
    replies = scene.replies(name, leader, AppendEntriesReply)
    need(replies is None or any(confirmed_index(it.message) >= index for it in replies), "no")


@claim(
    "<S> learns that <S>'s log matches its own up to entry <N>",
    "<S> learns that <S> has entry <N>",
)
def a_confirmation_arrives(scene: Scene, leader: str, follower: str, index: int) -> None:
    replies = _messages(scene, follower, leader, AppendEntriesReply)
    confirmed = list(map(confirmed_index, replies))
    need(max(confirmed) >= index, f"the reply confirms {confirmed}")


@claim("Its own copy counts only once it is on disk")
def has_not_stored_its_entry(scene: Scene) -> None:
    need(scene.me.stored < len(scene.me.log), "its log is synced")


@claim("<S>'s confirmation of entry <N> reaches <S>: <OF>")
def counts_a_confirmation(scene: Scene, follower: str, index: int, name: str, said: Shares) -> None:
    a_confirmation_arrives(scene, name, follower, index)
    leader = scene.about(name)
    arrived = scene.account.confirmations(leader, index, scene.end)
    counts = [some for some, _ in said]
    need(arrived.allows_counts(leader, counts), f"confirmed: {listed(arrived.delivered)}")


@claim(r"<S>(?: has stored [^.]*|: [^.]*)\. Entry <N> needs ([^.]*)")
def needs_confirmations(scene: Scene, name: str, index: int, text: str) -> None:
    leader = scene.in_role(name, "leader")
    arrived = scene.account.confirmations(leader, index, scene.end)
    need(leader.commit < index, "it is committed")
    allowed = [
        [total // 2 + 1 - some for some, total in leader.shares(voters) if 2 * some <= total]
        for voters in arrived
    ]
    need(numbers(text) in allowed, f"confirmed: {listed(arrived.delivered)}")


def _need_confirmations(scene: Scene, name: str, index: int, said: Shares) -> Server:
    """A commit may change the configuration, so that of any state as the leader counts."""
    states = [it for it in scene.states(name) if it.role == "leader"]
    need(states, f"{name} does not lead")
    confirmed = scene.account.confirmations(states[-1], index, scene.end).delivered
    if any(it.stored >= index for it in states):
        confirmed.add(name)
    need(all(2 * some > total for some, total in said), "that is no majority")
    fits = any(
        len(said) == len(it.groups)
        and all(
            some <= true and total == size
            for (some, total), (true, size) in zip(said, it.shares(confirmed), strict=True)
        )
        for it in states
    )
    need(fits, f"confirmed: {listed(confirmed)}")
    return states[-1]


CONFIRMED = r"majorit\w+ \(<OF>\) <has> confirmed <ENTRIES>"


@claim(rf"{CONFIRMED}(?:, from \S+ own term)?, so <S> commits")
def commits_by_a_majority(scene: Scene, said: Shares, span: range, name: str) -> None:
    leader = _need_confirmations(scene, name, span[-1], said)
    need(leader.term_at(span[-1]) == leader.term, "the entry is from an earlier term")
    commits(scene, name, span)


@claim(rf"{CONFIRMED}(?:, from \S+ own term)?, and <S> commits")
def commits_beside_a_majority(scene: Scene, said: Shares, span: range, name: str) -> None:
    _need_confirmations(scene, name, span[-1], said)
    commits(scene, name, span)


@claim("Only <OF> confirmed (?:it|the last of them)")
def commits_without_a_majority(scene: Scene, said: Shares) -> None:
    leader = scene.in_role(scene.subject, "leader")
    arrived = scene.account.confirmations(leader, scene.index, scene.end)
    earlier = scene.account.confirmations(leader, scene.index, scene.begin)
    counts = [some for some, _ in said]
    between = Arrived(earlier.handled, arrived.delivered)
    fits = any(between.allows_counts(it, counts) for it in scene.states(leader.name))
    need(fits, f"confirmed: {listed(arrived.delivered)}")


@claim(rf"{CONFIRMED}, but <S> can't commit it: it is from an older term")
def waits_for_its_own_term(scene: Scene, said: Shares, span: range, name: str) -> None:
    leader = _need_confirmations(scene, name, span[-1], said)
    need(leader.commit < span[-1], "it has committed it")
    need(leader.term_at(span[-1]) < leader.term, "it is from its own term")


@claim(
    "<S>(?:, the only voter,)? commits <ENTRIES>",
    "<S> (?:appends [^.]* and )?learns(?: from S\\d+)? that <ENTRIES> <is> committed",
)
def commits(scene: Scene, name: str, span: range) -> None:
    scene.index = span[-1]
    _change(scene, name, lambda old, new: old.commit < span[-1] <= new.commit, "it does not")


@claim(
    rf"{CONFIRMED}(?:, from \S+ own term)?, (?:so|and) <S> commits (?:it|them|<ENTRIES>)",
    r"()()<S>, the only voter, commits <ENTRIES>",
)
def commits_for_the_first_time(
    scene: Scene, _shares: object, confirmed: range, name: str, span: range | None
) -> None:
    index = (span or confirmed)[0]
    entries = {state.entry(index) for state in scene.states(name)}
    for other in scene.servers:
        for at, commit in scene.account.events(ev.Committed, other):
            committer = scene.account.servers[at][other]
            if at <= scene.begin and commit.index >= index and committer.role == "leader":
                if other != name and committer.term == scene.servers[name].term:
                    continue  # Two leaders of one term make entries that only look the same.
                earlier = committer.entry(index)
                need(earlier not in entries, f"{other} has committed entry {index} before")


@claim("<S> (?:appends [^.]* from <S>, and learns|learns from <S>) that <ENTRIES> <is> committed")
def is_told_of_a_commit(
    scene: Scene, name: str, sender: str | None, source: str | None, span: range
) -> None:
    messages = _messages(scene, sender or source, name, AppendEntries | InstallSnapshot)
    told = [getattr(it, "leader_commit", None) or span[-1] for it in messages]
    need(max(told) >= span[-1], f"leaderCommit is {told}")


@claim("(?:,| and) (?:applies|skips) (?:it|them)")
def applies(scene: Scene) -> None:
    scene.state(scene.subject, lambda it: it.applied >= scene.index, "it has not applied that")


@claim("Now <S> (?:applies|skips) <ENTRIES>")
def applies_after_its_sync(scene: Scene, name: str, span: range) -> None:
    applied = [event.index for _, event in scene.events(ev.Applied, name)]
    need(applied == list(span), f"it applies {applied}")


@claim("<S> needs entry <N>, which is gone from <S>'s log\\. So ")
def needs_a_compacted_entry(scene: Scene, _follower: str, index: int, leader: str) -> None:
    snapshots = [
        event.last_included_index
        for kind in (ev.SnapshotTaken, ev.SnapshotInstalled)
        for at, event in scene.account.events(kind, leader)
        if at <= scene.end
    ]
    need(max(snapshots, default=0) >= index, f"its snapshots end at {snapshots}")


@claim("<S> takes a snapshot of its store after entry <N>")
def takes_a_snapshot(scene: Scene, name: str, index: int) -> None:
    taken = [it.last_included_index for _, it in scene.events(ev.SnapshotTaken, name)]
    need(index in taken, f"it takes {taken}")


@claim("<S> installs (?:<S>'s|a) snapshot: the store as it was after entry <N>")
def installs_a_snapshot(scene: Scene, name: str, leader: str | None, index: int) -> None:
    sent = [it.last_included_index for it in _messages(scene, leader, name, InstallSnapshot)]
    need(index in sent and scene.events(ev.SnapshotInstalled, name), f"it gets {sent}")


@claim("For <S>, the (?:voters are|only voter is) now <TO>")
def has_new_voters(scene: Scene, name: str, voters: set[str]) -> None:
    scene.state(name, lambda it: it.voters == voters, "it has other voters")


# ---- faults


@claim("<SS> crash(?:es)?(?: while it leads term <N>)?\\.")
def crash(scene: Scene, servers: set[str], term: int | None) -> None:
    for name in servers:
        server, _ = _change(scene, name, lambda old, new: old.up and not new.up, "it does not")
        need(term is None or (server.role, server.term) == ("leader", term), "it did not lead")


@claim("<S> crashes\\. (?:[^.]*\\. )?The pieces of the snapshot were only in memory")
def loses_pieces(scene: Scene, name: str) -> None:
    flights = scene.account.flights(None, name, InstallSnapshot)
    indexes = [it.message.last_included_index for it in flights if it.delivered <= scene.end]
    need(max(indexes, default=0) > scene.states(name)[0].commit, "it has no unfinished snapshot")


@claim(
    "<S> is restarted as a follower\\. Its (disk|files) kept term <N> and "
    "(?:its log up to entry <N>)?"
)
def restarts(scene: Scene, name: str, keeper: str, term: int, index: int | None) -> None:
    _, server = _change(scene, name, lambda old, new: new.up and not old.up, "it does not")
    need((server.term, len(server.log)) == (term, index or 0), f"it has {terms(server)}")
    stopped = max(at for at in scene.account.stops(name) if at <= scene.end)
    kills = [at for at, it in scene.account.events(ev.Crashed, name) if not it.power_loss]
    # What a killed process has written may be only in the cache of the operating system.
    if keeper == "disk" and stopped in kills:
        need(server.stored == len(server.log), f"only {server.stored} entries are synced")


@claim(
    "<A>'s [^.]* to <A> is lost: (the link is cut|the link was cut|the link loses|S\\d+ is down)"
)
def is_lost(scene: Scene, source: str, target: str, why: str) -> None:
    account = scene.account
    flights = account.flights(source, target)
    lost = [it for it in flights if scene.begin < it.dropped <= scene.end]
    need(lost, "no such message is lost now")
    if why == "the link is cut":
        need(not account.link(source, target, lost[-1].dropped).up, "the link is up")
    elif why == "the link was cut":
        need(any(not account.link(source, target, it.sent).up for it in lost), "it was up")
    elif why == "the link loses":
        need(any(account.link(source, target, it.sent).loss for it in lost), "it loses nothing")


@claim("<A>'s [^.]* waits at <S>, (which is paused|whose disk is syncing)")
def a_message_waits(scene: Scene, source: str, name: str, why: str) -> None:
    _messages(scene, source, name)
    scene.state(name, lambda it: it.paused if "paused" in why else it.is_syncing, "it is not")


@claim("All servers can reach each other again", "All links work again")
def all_links_are_up(scene: Scene) -> None:
    cut = [ends for ends in product(scene.servers, repeat=2) if not scene.link(*ends).up]
    need(not cut, f"still cut: {cut}")


@claim("The network (?:is split|has a partition): ([^.]*)")
def is_partitioned(scene: Scene, text: str) -> None:
    for side in map(names, text.split(" | ")):
        fault_claims.are_cut_off_from(scene, side, scene.servers.keys() - side)


# ---- clients


@claim("<A> hears (?:from <S> that <S> leads|that <S> does not lead)")
def a_client_is_redirected(
    scene: Scene, client: str, source: str | None, leader: str | None, refuser: str | None
) -> None:
    replies = _messages(scene, source or refuser, client, ClientReply)
    need(any(it.reason == "not the leader" and it.leader_id == leader for it in replies), "no")


@claim("<A> gets no answer from <S> in time, so it tries <S>")
def waited_in_vain(scene: Scene, client: str, name: str, next_name: str) -> None:
    account = scene.account
    requests = [it for server in scene.servers for it in account.flights(client, server)]
    sent = {it.target for it in requests if scene.begin < it.sent <= scene.end}
    need_all({next_name}, sent, "it tries")
    asked = [it for it in account.flights(client, name, ClientRequest) if it.sent <= scene.begin]
    need(asked, f"it has not asked {name}")
    answers = [
        it
        for it in account.flights(name, client, ClientReply)
        if asked[-1].sent < it.delivered <= scene.begin
        and it.message.sequence_num == asked[-1].message.sequence_num
    ]
    need(not answers, f"{name} has answered")


@claim("<S> does not lead, and tells")
def does_not_lead(scene: Scene, name: str) -> None:
    scene.state(name, lambda it: it.role != "leader", "it leads")


@claim("<S> answers <A>'s read at once, since its lease has not ended")
def reads_by_its_lease(scene: Scene, name: str, client: str) -> None:
    scene.in_role(name, "leader")
    usual_mode = scene.account.configs[scene.end].reads
    commands = [it.message.command for it in scene.account.flights(client, name, ClientRequest)]
    modes = {it.mode or usual_mode for it in commands if hasattr(it, "mode")}
    need("lease" in modes, "no read has asked for a lease")
