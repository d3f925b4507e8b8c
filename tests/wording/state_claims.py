"""Claims about a state: those of Why?, the status sentence, the band and the ring."""

from math import inf

from wording import fault_claims
from wording.account import Arrived, Flight, Server, confirmed_index
from wording.claims import Claims, listed, need
from wording.scene import Scene, need_all, need_majority_sizes, terms

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, ClientReply, RequestVote

claim = Claims(fault_claims.claim)

Shares = list[tuple[int, int]]

# ---- leaders


@claim(r"<S>(?: leads| has won|, the leader of| has just become leader of| \()\s?term <N>")
def leads(scene: Scene, name: str, term: int) -> None:
    scene.in_role(name, "leader", term)


@claim("<S> still believes that it leads")
def believes_that_it_leads(scene: Scene, name: str) -> None:
    scene.in_role(name, "leader")


@claim("No leader now")
def nobody_leads(scene: Scene) -> None:
    leaders = [it.name for it in scene.servers.values() if it.role == "leader"]
    need(not leaders, f"leaders: {listed(leaders)}")


def _followers(scene: Scene) -> set[str]:
    """The leader, and the servers in its term that have had a message from it."""
    leader = scene.me
    followers = {leader.name}
    for server in scene.servers.values():
        flights = scene.account.flights(leader.name, server.name)
        has_heard = any(
            it.delivered <= scene.end and hasattr(it.message, "leader_id") for it in flights
        )
        if server.up and server.term == leader.term and has_heard:
            followers.add(server.name)
    return followers


@claim(r"<S> \(term \d+\) (?:can commit|reaches a majority)")
def reaches_a_majority(scene: Scene, name: str) -> None:
    reached = scene.reached_by(name)
    need(scene.servers[name].is_majority(reached), f"it reaches {listed(reached)}")


@claim(
    r"<S>(?: \(term \d+\)| leads term \d+, but) (?:can't commit|has no majority)",
    "<S> still believes that it leads, but (?:can't commit|has lost its majority)",
)
def has_no_majority(scene: Scene, name: str) -> None:
    """Slow is not lost: a leader may commit over any link that is up."""
    leader = scene.servers[name]
    reached = {it for it in scene.reached_by(name) if scene.servers[it].term <= leader.term}
    need(leader.paused or not leader.is_majority(reached), f"it reaches {listed(reached)}")


@claim("No (?:other )?leader is possible", "leave no connected majority", "no leader can get a")
def nobody_can_win(scene: Scene) -> None:
    for server in scene.servers.values():
        reached = _reached_in_time(scene, server.name)
        voters = {it for it in reached if scene.servers[it].log_end <= server.log_end}
        can_win = server.runs and server.name in server.voters and server.is_majority(voters)
        need(not can_win or _is_network_poor(scene), f"{listed(voters)} could elect {server.name}")


@claim("A majority is connected")
def a_majority_is_connected(scene: Scene) -> None:
    running = [it for it in scene.servers.values() if it.runs]
    need(any(it.is_majority(scene.reached_by(it.name)) for it in running), "none is")


def _is_network_poor(scene: Scene) -> bool:
    link = scene.account.configs[scene.end].healthy_link
    return link.loss > 0 or link.delay_ms[1] >= 50


@claim("a majority follows it")
def a_majority_follows(scene: Scene) -> None:
    need(scene.me.is_majority(_followers(scene)), f"followers: {listed(_followers(scene))}")


@claim(r"(?:all \d+ |both |the )other servers? follows? it(?<!of the . other servers follow it)")
def all_follow(scene: Scene) -> None:
    need_all(scene.me.voters, _followers(scene) & scene.reached_by(scene.subject), "followers")


@claim("<N> of the <N> other servers follows? it")
def some_follow(scene: Scene, some: int, total: int) -> None:
    others = scene.me.voters - {scene.subject}
    followers = _followers(scene) & others
    need(some <= len(followers) and total == len(others), f"followers: {listed(followers)}")


@claim("<SS> <is> in a later term(?! than)")
def are_in_a_later_term(scene: Scene, servers: set[str]) -> None:
    later = [it.name for it in scene.servers.values() if it.term > scene.me.term]
    need_all(servers, later, "in a later term")


# ---- elections


def _votes(scene: Scene) -> Arrived:
    if scene.asks_for_pre_votes:
        return scene.account.pre_votes(scene.subject, scene.end)
    return scene.account.votes(scene.subject, scene.me.term, scene.end)


def _replies(scene: Scene, voter: str) -> list[Flight]:
    """What the voter has answered to the candidate's current request."""
    if scene.asks_for_pre_votes:
        replies = scene.account.pre_vote_replies(scene.subject, scene.end)
    else:
        replies = scene.account.vote_replies(scene.subject, scene.me.term)
    return [it for it in replies if it.source == voter and it.sent <= scene.end]


@claim("<S> is a candidate in term <N>")
def is_a_candidate(scene: Scene, name: str, term: int) -> None:
    scene.in_role(name, "candidate", term)


@claim("<SS> are competing for votes in term <N>")
def compete(scene: Scene, servers: set[str], term: int) -> None:
    for name in servers:
        scene.in_role(name, "candidate", term)


@claim("<S> is asking for pre-votes")
def asks_for_pre_votes(scene: Scene, name: str) -> None:
    scene.about(name)
    scene.asks_for_pre_votes = True


@claim(r"(?:<S>|\d,) has <COUNTS>(?: (?:pre-)?votes?\b| and needs)")
def has_votes(scene: Scene, name: str | None, counts: list[int]) -> None:
    candidate = scene.about(name or scene.subject)
    votes = _votes(scene)
    need(votes.allows_counts(candidate, counts), f"arrived: {listed(votes.delivered)}")


@claim("with <N> of the <N> votes? it needs")
def has_some_of_its_votes(scene: Scene, count: int, needed: int) -> None:
    has_votes(scene, None, [count])
    need_majority_sizes(scene.me, [(needed, len(scene.me.voters))])


@claim("(?:and|a leader) needs <OF>", "once it knows that <OF>", "Raft requires that <OF>")
def needs_a_majority(scene: Scene, said: Shares) -> None:
    need_majority_sizes(scene.me, said)


@claim(r"(?:<S> has|with) the (pre-)?votes of a majority")
def has_a_majority_of_votes(scene: Scene, name: str | None, pre_vote: str | None) -> None:
    candidate = scene.about(name or scene.subject)
    scene.asks_for_pre_votes = bool(pre_vote)
    votes = _votes(scene).delivered
    need(candidate.is_majority(votes), f"arrived: {listed(votes)}")


def _missing(server: Server, names: set[str]) -> list[int]:
    return [max(0, total // 2 + 1 - some) for some, total in server.shares(names)]


def _need_missing(server: Server, arrived: Arrived, said: list[int]) -> None:
    least, most = _missing(server, arrived.delivered), _missing(server, arrived.handled)
    fits = len(said) == len(least) and all(
        low <= count <= high for low, count, high in zip(least, said, most, strict=True)
    )
    need(fits, f"arrived: {listed(arrived.delivered)}; voters: {server.groups}")


@claim("needs <COUNTS> more (?:pre-)?votes?")
def needs_more_votes(scene: Scene, counts: list[int]) -> None:
    _need_missing(scene.me, _votes(scene), counts)


@claim("the vote of <S> is (held|flying|refused|none)")
def ring_vote(scene: Scene, voter: str, status: str) -> None:
    replies = _replies(scene, voter)
    grants = [it for it in replies if it.message.vote_granted]
    votes = _votes(scene)
    holds = {
        "held": voter in votes.delivered,
        "flying": voter not in votes.handled
        and any(min(it.handled, it.dropped) > scene.end for it in grants),
        "refused": len(grants) < len(replies) or _is_syncing_an_answer(scene, voter),
        "none": voter not in votes.handled,
    }
    answers = [it.message.vote_granted for it in replies]
    need(holds[status], f"{voter} has answered {answers}; arrived: {listed(votes.delivered)}")


def _is_syncing_an_answer(scene: Scene, voter: str) -> bool:
    """Whether the voter may have decided, although no reply has left it."""
    server = scene.servers[voter]
    # A wrong rule may change votedFor without an event, which only the sync then reveals.
    syncs = [at for at, _ in scene.account.events(ev.Synced, voter) if at > scene.end]
    replies = scene.account.vote_replies(scene.subject, scene.me.term)
    is_held_back = bool(syncs) and any(
        reply.source == voter and reply.sent == syncs[0] + 1 and not reply.message.vote_granted
        for reply in replies
    )
    return server.is_syncing or is_held_back or not server.runs or server.since > scene.me.since


@claim(r"(?:: |; |, |, and )<SS> refused(?! \()([^,.;]*(?:, with a more up-to-date log)?)")
def refused_their_votes(scene: Scene, voters: set[str], why: str) -> None:
    for voter in voters:
        refusals = [it for it in _replies(scene, voter) if not it.message.vote_granted]
        need(refusals, f"{voter} has not refused this request")
        reasons = {it.message.reason and it.message.reason.value for it in refusals}
        if "without reporting why" in why:
            need(reasons & {None, "unknown"}, f"{voter} has reported {reasons}")
        for words, holds in REFUSAL_CAUSES.items():
            if words in why:
                states = [scene.account.servers[it.sent][voter] for it in refusals]
                is_true = any(holds(scene, state) for state in states)
                need(is_true, f"when {voter} refused, it had {terms(states[-1])}; {reasons}")


def _offered_log_end(scene: Scene, voter: str) -> tuple[int, int]:
    """The end of the candidate's log in its latest request. The log may have grown since."""
    flights = scene.account.flights(scene.subject, voter, RequestVote | PreVote)
    request = [it.message for it in flights if it.delivered <= scene.end][-1]
    return request.last_log_term, request.last_log_index


REFUSAL_CAUSES = {
    "later term": lambda scene, voter: voter.term > scene.me.term,
    "up-to-date log": lambda scene, voter: voter.log_end > _offered_log_end(scene, voter.name),
    "earlier vote": lambda scene, voter: any(
        scene.has_voted(voter.name, other, voter.term)
        for other in scene.servers.keys() - {scene.subject}
    ),
}


@claim("<SS> <has> not answered yet")
def have_not_answered(scene: Scene, voters: set[str]) -> None:
    for voter in voters:
        # A refusal from an earlier term may be the answer to an earlier request.
        replies = [it for it in _replies(scene, voter) if it.message.term >= scene.me.term]
        has_answered = any(it.handled <= scene.end for it in replies)
        need(not has_answered or scene.me.is_syncing, f"the answer of {voter} has arrived")


@claim(r"<SS> <has> not answered \(request lost\)")
def will_not_answer(scene: Scene, voters: set[str]) -> None:
    for voter in voters:
        replies = scene.account.vote_replies(scene.subject, scene.me.term)
        arrives = any(it.source == voter and it.handled < inf for it in replies)
        need(scene.asks_for_pre_votes or not arrives, f"an answer of {voter} arrives")


@claim(r"<SS> <has> (agreed|refused) \(reply (on its way|lost)\)")
def replies_have_not_arrived(scene: Scene, voters: set[str], answer: str, fate: str) -> None:
    for voter in voters:
        replies = [it for it in _replies(scene, voter) if it.handled > scene.end]
        fates = {(it.message.vote_granted, it.dropped <= scene.end) for it in replies}
        need((answer == "agreed", fate == "lost") in fates, f"{voter} has sent {replies}")


@claim("<SS> <has> a more up-to-date log")
def have_better_logs(scene: Scene, voters: set[str]) -> None:
    least = min(it.log_end for it in scene.servers.values())
    need(all(scene.servers[name].log_end > least for name in voters), "no log is behind theirs")


@claim("<SS> voted for <S>")
def voted_for_another(scene: Scene, voters: set[str], candidate: str) -> None:
    for voter in voters:
        need(scene.has_voted(voter, candidate, scene.me.term), f"{voter} has not")


@claim("<SS> can't, since <SS> <has> a more up-to-date log")
def cannot_win_for_their_logs(scene: Scene, losers: set[str], ahead: set[str]) -> None:
    for loser in map(scene.servers.__getitem__, losers):
        true = {it.name for it in scene.servers.values() if it.log_end > loser.log_end}
        need_all(ahead, true, f"ahead of {loser.name}")
        left = _reached_in_time(scene, loser.name) - ahead
        need(not loser.is_majority(left), f"{listed(left)} could still elect {loser.name}")


def _reached_in_time(scene: Scene, name: str) -> set[str]:
    """The servers whose links with this one are as good as any."""
    healthy = scene.account.configs[scene.end].healthy_link
    return {
        other
        for other in scene.reached_by(name)
        if scene.link(name, other) == healthy == scene.link(other, name)
    }


@claim("<SS> can't reach a majority")
def reach_no_majority(scene: Scene, servers: set[str]) -> None:
    for name in servers:
        reached = _reached_in_time(scene, name)
        need(not scene.servers[name].is_majority(reached), f"{name} reaches {listed(reached)}")


@claim("<SS> can win")
def can_win(scene: Scene, servers: set[str]) -> None:
    for name in servers:
        server = scene.servers[name]
        voters = {
            it for it in scene.reached_by(name) if scene.servers[it].log_end <= server.log_end
        }
        need(server.runs and server.is_majority(voters), f"{listed(voters)} would vote for {name}")


@claim("heartbeats still arrive, so no follower starts an election")
def heartbeats_prevent_elections(scene: Scene) -> None:
    running = [it for it in scene.servers.values() if it.runs]
    reaches_all = any(
        all(scene.link(leader.name, it.name).up for it in running if it.name in leader.voters)
        for leader in running
        if leader.role == "leader"
    )
    need(reaches_all, "no leader can send to all running voters")


@claim("Votes may take <N> ms to arrive, but the shortest election timeout is <N> ms, so ")
def votes_may_come_too_late(scene: Scene, vote_ms: int, timeout_ms: int) -> None:
    shortest_ms = scene.account.configs[scene.end].election_timeout_ms[0]
    need(vote_ms >= timeout_ms == round(shortest_ms), f"the timeout is {shortest_ms} ms")


@claim("A vote needs a sync, but the shortest election timeout is <N> ms, so ")
def syncs_may_outlast_elections(scene: Scene, timeout_ms: int) -> None:
    config = scene.account.configs[scene.end]
    shortest_ms = config.election_timeout_ms[0]
    need(timeout_ms == round(shortest_ms), f"the timeout is {shortest_ms} ms")
    changes = [it for name in scene.servers for it in scene.account.events(ev.DiskChanged, name)]
    sync_ms = {it.server: it.disk.sync_ms for at, it in changes if at <= scene.end}
    slowest_ms = max(sync_ms.get(name) or config.sync_ms for name in scene.servers)
    need(slowest_ms >= shortest_ms, f"the slowest sync takes {slowest_ms} ms")


# ---- entries


def _commits(scene: Scene, index: int) -> list[tuple[int, Server]]:
    """Each position so far at which a server's commitIndex came to cover this index."""
    account = scene.account
    return [
        (at, account.servers[at][name])
        for name in scene.servers
        for at, event in account.events(ev.Committed, name)
        if at <= scene.end and event.index >= index
    ]


@claim("Entry <N> is committed, and <S> knows it")
def knows_of_the_commit(scene: Scene, index: int, name: str) -> None:
    need(scene.servers[name].commit >= index, f"its commitIndex is {scene.servers[name].commit}")


@claim("Entry <N> is committed, but no running server knows it")
def was_committed(scene: Scene, index: int) -> None:
    need(_commits(scene, index), "no server has ever committed it")
    knowing = [it.name for it in scene.servers.values() if it.runs and it.commit >= index]
    need(not knowing, f"it is known to {listed(knowing)}")


@claim(
    r"(knows whether) entry <N> [^.]*commitIndex does not survive a crash",
    r"()Entry <N> is committed, [^.]*commitIndex (?:does not survive|was lost in) a crash",
)
def a_crash_lost_a_commit_index(scene: Scene, is_open: str, index: int) -> None:
    """It takes the crash of a server that had committed the entry, or that might have."""
    account = scene.account
    stopped = [
        account.servers[at - 1][name]
        for name in scene.servers
        for at in account.stops(name)
        if at <= scene.end
    ]
    need(stopped, "no server has crashed")
    reached = [len(it.log) if is_open else it.commit for it in stopped]
    need(max(reached) >= index, "no server that crashed had committed it")


@claim("<S> lost its commitIndex when it stopped")
def lost_its_commit_index(scene: Scene, name: str) -> None:
    stops = [at for at in scene.account.stops(name) if at <= scene.end]
    had = [scene.account.servers[at - 1][name].commit for at in stops]
    need(max(had, default=0) >= scene.index, f"when it stopped, its commitIndex was {had}")


@claim("Index <N> is already committed with (?:an|another) entry of term <N>, so <S> must delete")
def another_entry_is_committed(scene: Scene, index: int, term: int, name: str) -> None:
    committed = {it.entry(index) for it in scene.servers.values() if it.commit >= index}
    others = committed - {None, scene.servers[name].entry(index)}
    need(any(entry.term == term for entry in others), "no such other entry is committed")


@claim(
    "<S> (?:commits|has not committed|can't commit) entry <N>",
    r"<S> has not committed the [^.:;]*?\(entry <N>",
    "<S> still believes that it leads, but (?:can't commit|has not committed) [^.:;]*?entry <N>",
)
def has_not_committed(scene: Scene, name: str, index: int) -> None:
    leader = scene.about(name, index)
    need(leader.commit < index <= len(leader.log), f"its commitIndex is {leader.commit}")


@claim("together with entry <N>", "in its log at index <N>", "It has inherited entry <N>")
def is_about_another_entry(scene: Scene, index: int) -> None:
    need(scene.about(scene.subject, index).entry(index), "it has no such entry")


@claim("It has none yet, so entry <N> waits")
def has_no_entry_of_its_term(scene: Scene, index: int) -> None:
    leader = scene.me
    need(leader.log_end[0] < leader.term and leader.commit < index, f"it has {terms(leader)}")


@claim("It is from term <N>, so Raft requires the same of a later entry from term <N>")
def is_from_an_earlier_term(scene: Scene, term: int, own_term: int) -> None:
    need(scene.me.term_at(scene.index) == term < own_term == scene.me.term, terms(scene.me))


@claim("is safe(?:, since every later leader will have it|: only a server that has it can win)")
def is_safe(scene: Scene) -> None:
    """No server without the entry has a log that is as up to date as those of a majority."""
    holders = scene.holders(scene.me, scene.index)
    for server in scene.servers.values():
        voters = {it.name for it in scene.servers.values() if it.log_end <= server.log_end}
        can_win = server.name in scene.me.voters and scene.me.is_majority(voters)
        need(server.name in holders or not can_win, f"{listed(voters)} could elect {server.name}")


@claim("<S> has received (?:the|an earlier) request")
def has_received_a_request(scene: Scene, name: str) -> None:
    scene.about(name)
    requests = [it for it in scene.account.flights(None, name) if it.source.startswith("C")]
    need(any(it.delivered <= scene.end for it in requests), "no request has reached it")


def _confirmations(scene: Scene, index: int = 0) -> Arrived:
    return scene.account.confirmations(scene.me, index or scene.index, scene.end)


@claim("confirmations? from <TO>")
def has_confirmations(scene: Scene, voters: set[str]) -> None:
    arrived = _confirmations(scene)
    need(arrived.allows(voters, scene.me.voters), f"confirmed: {listed(arrived.delivered)}")


@claim("A majority has confirmed entry <N>, (?:and|but) <S>")
def a_majority_has_confirmed(scene: Scene, index: int, name: str) -> None:
    leader = scene.about(name, index)
    confirmed = _confirmations(scene).delivered
    need(leader.is_majority(confirmed), f"confirmed: {listed(confirmed)}")


@claim("no voter has stored it")
def no_voter_has_stored(scene: Scene) -> None:
    only_these_have_stored(scene, set())


@claim("needs <COUNTS> more confirmations?")
def needs_more_confirmations(scene: Scene, counts: list[int]) -> None:
    _need_missing(scene.me, _confirmations(scene), counts)


@claim("needs (?:<N> more of the old)?(?: and )?(?:<N> more of the new)? voters")
def needs_more_of_two_groups(scene: Scene, old: int | None, new: int | None) -> None:
    _need_missing(scene.me, _confirmations(scene), [old or 0, new or 0])


@claim(r"<SS> <has> (not )?(stored|synced|received) (?:it|entry <N>)")
def have_an_entry(
    scene: Scene, servers: set[str], negation: str | None, verb: str, index: int | None
) -> None:
    holders = scene.holders(scene.me, index or scene.index, stored=verb != "received")
    if negation:
        # A paused server learns of its own sync only when it resumes.
        running = {name for name in servers if not scene.servers[name].paused}
        need(not running & holders, f"{verb}: {listed(holders)}")
    else:
        need_all(servers, holders, verb)


@claim("only <SS> <has> stored it", "so far <SS> <has> done so")
def only_these_have_stored(scene: Scene, servers: set[str]) -> None:
    holders = scene.holders(scene.me, scene.index, stored=True) & scene.me.voters
    need(servers == holders, f"stored: {listed(holders)}")


@claim("A majority has stored it")
def a_majority_has_stored(scene: Scene) -> None:
    holders = scene.holders(scene.me, scene.index, stored=True)
    need(scene.me.is_majority(holders), f"stored: {listed(holders)}")


@claim("<SS> <has> not stored [^,;.]*, since message <N> is held")
def a_held_message_has_the_entry(scene: Scene, servers: set[str], number: int) -> None:
    sends = scene.account.events(ev.MessageSent)
    sent = next(event for _, event in sends if event.id == number)
    message = sent.message
    need(servers == {sent.target} and isinstance(message, AppendEntries), f"that is {sent}")
    offset = scene.index - message.prev_log_index
    need(0 < offset <= len(message.entries), "the message does not have the entry")


@claim("<SS> <has> refused an AppendEntries with prevLogIndex <N>")
def a_refusal_holds_it_up(scene: Scene, servers: set[str], index: int) -> None:
    for name in servers:
        flights = scene.account.flights(name, scene.subject, AppendEntriesReply)
        replies = [it.message for it in flights if it.sent <= scene.end]
        held = scene.replies(name, scene.subject, AppendEntriesReply)
        if held is None or any(not it.message.success for it in held):  # It waits for a sync.
            continue
        need(any(not it.success for it in replies), f"{name} has refused nothing")
        last = replies[-1]
        need(not last.success or last.match_index < index, f"{name} has caught up since")


@claim("<S> leads term \\d+, and lacks <S>'s entry <N>")
def the_leader_lacks_it(scene: Scene, leader: str, holder: str, index: int) -> None:
    need(leader not in scene.holders(scene.servers[holder], index), "it has that entry")


@claim("<ENTRIES> of <S>: committed")
def band_says_committed(scene: Scene, span: range, _: str) -> None:
    has_snapshot = any(it.commit >= span[-1] for it in scene.servers.values())
    need(has_snapshot or _commits(scene, span[-1]), "no server has ever committed it")


@claim("<ENTRIES> of <S>: (?=needs|confirmed)")
def band_is_about(scene: Scene, span: range, leader: str) -> None:
    scene.in_role(leader, "leader")
    scene.index = span[0]


@claim(": confirmed, not yet committed")
def band_says_confirmed(scene: Scene) -> None:
    a_majority_has_confirmed(scene, scene.index, scene.subject)


@claim(r"<SS> <has> stored [^,;.]* \(reply in flight\)")
def confirmations_are_on_their_way(scene: Scene, servers: set[str]) -> None:
    for name in servers:
        replies = scene.account.flights(name, scene.subject, AppendEntriesReply)
        flying = [it for it in replies if it.sent <= scene.end < min(it.handled, it.dropped)]
        need(any(confirmed_index(it.message) >= scene.index for it in flying), "no such reply is")


@claim("<S>'s entry <N> will never be committed\\. It was not synced, so the crash may have lost")
def may_be_lost_in_a_crash(scene: Scene, name: str, index: int) -> None:
    server = scene.servers[name]
    need(not server.up and server.stored < index, f"it has synced {server.stored} entries")


# ---- clients


@claim(r"<A> was refused by <S> \((.*?)\)")
def a_client_was_refused(scene: Scene, client: str, name: str, reason: str) -> None:
    replies = scene.account.flights(name, client, ClientReply)
    reasons = {it.message.reason for it in replies if it.delivered <= scene.end}
    need(reason in reasons, f"it was told {reasons}")


@claim("until it has committed an entry from its own term <N>, since")
def has_no_commit_in_its_term(scene: Scene, term: int) -> None:
    leader = scene.me
    need(leader.term_at(leader.commit) < term == leader.term, f"commitIndex is {leader.commit}")
