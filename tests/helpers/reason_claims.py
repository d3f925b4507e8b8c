"""What each reason of Why? and the status line claims, checked against the servers' own state.

The texts are computed from the trace. These checks read the simulated servers and links instead.
"""

import re
from collections.abc import Callable, Collection, Iterator
from functools import cache
from itertools import combinations, product
from typing import Any

from helpers.run_history import RunHistory
from raftcore import Cluster
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.messages import ClientRequest

PARTS = {
    "<S>": r"(S\d+)",
    "<C>": r"(C\d+)",
    "<A>": r"([SC]\d+)",
    "<SS>": r"(no (?:other )?server|S\d+(?:(?:, | and )S\d+)*)",
    "<N>": r"(\d+(?:,\d{3})*)",
    "<OF>": r"(\d+ of \d+(?: old and \d+ of \d+ new voters)?)",
    "<has>": "(?:has|have)",
    "<is>": "(?:is|are)",
}


def names(text: str) -> set[str]:
    return set(re.findall(r"S\d+", text))


def pairs(text: str) -> list[tuple[int, int]]:
    return [(int(some), int(total)) for some, total in re.findall(r"(\d+) of (\d+)", text)]


class Truth:
    """The servers and links now. `me` and `index` are the server and entry that a text is about."""

    def __init__(self, cluster: Cluster, history: RunHistory, refused: Any = None) -> None:
        self.history = history
        self.refused = refused
        """The request that has just been refused, or the MessageSent of a dropped message."""
        self.client = ""
        self.world = cluster._world
        self.servers = self.world.servers
        self.state = {name: server.node.state for name, server in self.servers.items()}
        self.alive = {name for name, server in self.servers.items() if server.alive}
        self.running = {name for name in self.alive if not self.servers[name].paused}
        self.me = self.state["S1"]
        self.index = 0

    def about(self, name: str, index: int = 0) -> bool:
        self.me = self.state[name]
        self.index = index or self.index
        return name in self.alive

    def has_role(self, name: str, role: object, term: int) -> bool:
        return self.about(name) and (self.me.role, self.me.current_term) == (role, term)

    def each(self, servers: Collection[str], holds: Callable[[], object]) -> list[bool]:
        """Whether something holds, with each of these servers as `me`."""
        return [self.about(name) and bool(holds()) for name in sorted(servers)]

    def carries(self, source: str, target: str) -> bool:
        """Whether a link is usable. The runs have no borderline links."""
        link = self.world.network.link(source, target)
        return source == target or (link.up and link.loss < 0.9 and link.delay_ms[0] < 1_000)

    def reached(self) -> set[str]:
        me = self.me.id
        both_ways = {one for one in self.running if self.carries(me, one) and self.carries(one, me)}
        return both_ways | {me}

    def others(self) -> set[str]:
        return set(self.me.configuration.all_voters) - {self.me.id}

    def followers(self) -> set[str]:
        wanted = self.me.id, self.me.current_term
        states = (self.state[name] for name in self.alive)
        return {one.id for one in states if (one.leader_id, one.current_term) == wanted}

    def supporters(self) -> set[str]:
        return self.followers() & self.reached()

    def later(self) -> set[str]:
        return {one.id for one in self.state.values() if one.current_term > self.me.current_term}

    def ahead(self) -> set[str]:
        last = self.me.log.last_index
        term = self.me.log.term_at(last)
        return {one.id for one in self.state.values() if one.log.is_ahead_of(last, term)}

    def tally(self, counted: Collection[str]) -> list[tuple[int, int]]:
        groups = self.me.configuration.voter_groups
        return [(len(set(group).intersection(counted)), len(group)) for group in groups]

    def is_quorum(self, counted: Collection[str]) -> bool:
        return all(2 * some > total for some, total in self.tally(counted))

    def needs(self, text: str) -> bool:
        return pairs(text) == [(total // 2 + 1, total) for _, total in self.tally(())]

    def counts(self, text: str, votes: Collection[str]) -> bool:
        said = [int(number) for number in re.findall(r"\d+", str(text))]
        return said == [some for some, _ in self.tally(votes)] and not self.is_quorum(votes)

    def was_skipped(self, repeat: int, client: str, first: int) -> bool:
        """Whether a committed entry repeats a client's command from an earlier one."""
        entries = [self.me.log.after(index - 1, 1)[0] for index in (first, repeat)]
        commands = {(entry.client_id, entry.sequence_num) for entry in entries}
        commit_index = max(state.commit_index for state in self.state.values())
        return commands == {(client, entries[0].sequence_num)} and first < repeat <= commit_index

    def can_commit(self) -> bool:
        return self.me.id in self.running and self.is_quorum(self.reached() - self.later())

    def can_win(self) -> bool:
        return self.me.can_campaign and self.is_quorum(self.reached() - self.ahead())

    def nobody_can_win(self) -> bool:
        return not any(self.each(self.running, self.can_win))

    def asking(self) -> set[str]:
        return {one for one in self.running if self.state[one].votes or self.state[one].pre_votes}

    def is_first_timer(self, servers: Collection[str], at_ms: int) -> bool:
        """Whether one of these has this deadline, and no election can start before it."""
        waiting = [self.state[one] for one in self.running if self.state[one].role is not LEADER]
        if any(one.can_campaign and round(one.deadline_ms) < at_ms for one in waiting):
            return False
        return any(one.id in servers and round(one.deadline_ms) == at_ms for one in waiting)

    def voted_for_another(self, name: str) -> bool:
        voter = self.state[name]
        is_same_term = voter.current_term == self.me.current_term
        return is_same_term and voter.voted_for not in (None, self.me.id)

    def confirmed(self) -> set[str]:
        matched = {name: progress.match_index for name, progress in self.me.progress.items()}
        matched[self.me.id] = self.me.synced_index
        return {name for name in self.me.configuration.all_voters if matched[name] >= self.index}

    def holds(self, name: str) -> bool:
        return self.state[name].log.has(self.index, self.me.log.term_at(self.index))

    def is_syncing(self, name: str) -> bool:
        return self.servers[name]._sync_phase != "idle"

    def links(self, one: str, other: str) -> list[Link]:
        return [self.world.network.link(one, other), self.world.network.link(other, one)]

    def are_cut(self, side: Collection[str], other_side: Collection[str]) -> bool:
        ends = [(one, other) for one in side for other in other_side if one != other]
        return not any(link.up for pair in ends for link in self.links(*pair))

    def are_separated(self, text: str) -> bool:
        groups = [names(group) for group in re.findall(r"\(.*?\)", text)]
        ends = [pair for sides in combinations(groups, 2) for pair in product(*sides)]
        return not any(self.carries(one, other) and self.carries(other, one) for one, other in ends)

    def for_some_server(self, holds: Callable[[], object]) -> bool:
        """Whether something holds by the configuration of any server, even one that is down."""
        for name in self.state:
            self.about(name)
            if holds():
                return True
        return False

    def causes(self, voter: str) -> set[str]:
        """What was true when this voter refused the candidate that the text is about."""
        return self.history.causes[voter, self.refused.candidate_id if self.refused else self.me.id]

    @property
    def request(self) -> ClientRequest:
        return self.world.clients[self.client]._request

    def flights(self, source: str, target: str) -> list[Any]:
        """The copies of the client's current request, or the replies to it, on one link."""
        number = self.request.sequence_num
        return [
            sent for sent in self.on_link(source, target) if sent.message.sequence_num == number
        ]

    def on_link(self, source: str, target: str) -> list[Any]:
        queued = (call[3] for call in self.world.clock.queue if isinstance(call[3], MessageSent))
        return [sent for sent in queued if (sent.source, sent.target) == (source, target)]

    def is_due(self, source: str, target: str, at_ms: int) -> bool:
        return any(round(sent.deliver_at_ms) == at_ms for sent in self.flights(source, target))

    def was_dropped(self, source: str, target: str, reason: str) -> bool:
        event: Any = self.history.dropped[source, target]
        return (event.reason.value, event.message.sequence_num) == (
            reason,
            self.request.sequence_num,
        )

    def has_applied(self, name: str) -> bool:
        sessions = self.servers[name]._machine.sessions.values()
        wanted = self.client, self.request.sequence_num
        return any((one.client_id, one.sequence_num) == wanted for one in sessions)


Check = Callable[..., object]

STATEMENTS: dict[str, Check] = {
    "Entry <N> was skipped: <C>'s command was carried out as entry <N>": Truth.was_skipped,
    # ---- leaders
    "<S> (?:leads|has won) term <N>": lambda t, s, term: t.has_role(s, LEADER, term),
    "majority (?:still )?follows it": lambda t: t.is_quorum(t.followers()),
    r"\d,? but is paused": lambda t: t.me.id not in t.running,
    "<OF> must follow it": lambda t, of: t.needs(of) and not t.is_quorum(t.followers()),
    "(?:all . |both |the )other servers? follow": lambda t: t.others() <= t.supporters(),
    "no other server follows it": lambda t: not t.others() & t.supporters(),
    "it is the only voter": lambda t: t.me.configuration.all_voters == (t.me.id,),
    "<N> of the <N> other servers": lambda t, some, total: (
        (some, total) == (len(t.others() & t.supporters()), len(t.others()))
    ),
    r"(votes of \d+ of \d+ old and \d+ of \d+|\d+ of \d+ old and \d+ of \d+ new voters support)": (
        lambda t, of: pairs(of) == t.tally(t.supporters() if t.me.role is LEADER else t.me.votes)
    ),
    "each need a majority": lambda t: any(t.state[s].configuration.is_joint for s in t.alive),
    r"<S> \(term <N>\) (can|can't) commit": lambda t, s, term, can: (
        t.has_role(s, LEADER, term) and t.can_commit() == (can == "can")
    ),
    "is transferring its leadership to <S>": lambda t, s: t.me.leader_state.transfer.target == s,
    "<S> refuses commands while it transfers its leadership to <S>": (
        lambda t, s, target: t.state[s].leader_state.transfer.target == target
    ),
    "<SS> started a later term, which made <S>, the last leader, step down": lambda t, ss, s: (
        s not in names(ss) and not (s in t.alive and t.state[s].role is LEADER)
    ),
    "<S> started a later term while <S> was transferring": lambda t, s, old_leader: (
        # The old leader may have campaigned since, so its log tells the term that it led.
        t.state[s].current_term > t.state[old_leader].log.last_term
        and t.state[old_leader].role is not LEADER
    ),
    "<S> was the last leader, but has been removed": lambda t, s: (
        s not in t.state[s].configuration.all_voters
        and t.state[s].current_term > 0
        and not (s in t.alive and t.state[s].role is LEADER)
    ),
    "<S> has not committed [^.:]*entry <N>": lambda t, s, index: (
        t.about(s, index) and t.me.commit_index < index
    ),
    "<S> still believes that it leads": lambda t, s: t.about(s) and t.me.role is LEADER,
    "but (?:can't commit|reads must wait)": lambda t: not t.can_commit(),
    "it is cut off from <SS>": lambda t, ss: t.are_cut([t.me.id], names(ss)),
    "<SS>, which <has> not timed out": lambda t, ss: names(ss) <= t.followers(),
    # ---- obstacles and remedies
    "<S>, the last leader, (is paused|has)": lambda t, s, verb: (
        s not in t.running and (s in t.alive) == (verb == "is paused")
    ),
    r"<A> can't send to ([^(]*) \(cut": lambda t, a, targets: (
        not any(t.world.network.link(a, one).up for one in re.findall(r"[SC]\d+", targets))
    ),
    "<C> is cut off from <SS>": lambda t, c, ss: t.are_cut([c], names(ss)),
    "<SS> are cut off from each other": lambda t, ss: t.are_cut(names(ss), names(ss)),
    "<SS> <is> cut off from the other servers": lambda t, ss: t.for_some_server(
        lambda: t.are_cut(names(ss), set(t.me.configuration.all_voters) - names(ss))
    ),
    r"(\(S[^.]*\)) are separated by": Truth.are_separated,
    "<A> <has> a link to <S> that loses <N>%": lambda t, a, s, loss: any(
        link.loss == loss / 100 for link in t.links(a, s)
    ),
    "<N> of <N> <is> not a majority": lambda _t, some, total: 2 * some <= total,
    "The remaining <OF>": lambda t, of: t.for_some_server(lambda: pairs(of) == t.tally(t.running)),
    "no leader can get a majority|Only a leader with a majority can": Truth.nobody_can_win,
    "A majority is connected": lambda t: not t.nobody_can_win(),
    "No leader can answer now": lambda t: (
        not any(t.each(t.running, lambda: t.me.role is LEADER and t.can_commit()))
    ),
    "<C> reaches no server that can lead with a majority": lambda t, c: (
        not any(
            t.each(t.running, lambda: t.can_win() and all(link.up for link in t.links(c, t.me.id)))
        )
    ),
    "heal the network": lambda t: (
        not all(
            t.carries(a, s) and t.carries(s, a)
            for a in (*t.servers, *t.world.clients)
            for s in t.servers
        )
    ),
    r"(?:restart|resume) (?:\w+ of )?<SS>": lambda t, ss: names(ss).isdisjoint(t.running),
    # ---- elections
    "with <N> of the <N> votes? it needs": lambda t, some, needed: (
        [(some, needed)] == [(votes, total // 2 + 1) for votes, total in t.tally(t.me.votes)]
    ),
    "<SS> can reach enough voters, but": lambda t, ss: all(
        t.each(names(ss), lambda: t.is_quorum(t.reached()) and not t.can_win())
    ),
    "No leader now": lambda t: all(t.state[s].role is not LEADER for s in t.alive),
    "No (?:other )?leader (?:is possible|can commit)": Truth.nobody_can_win,
    "A leader needs votes from": Truth.nobody_can_win,
    "only <OF> (?:server|voter)s <is> running": lambda t, of: any(
        t.each(t.alive, lambda: pairs(of) == t.tally(t.running))
    ),
    "no voter is running": lambda t: any(
        t.running.isdisjoint(state.configuration.all_voters) for state in t.state.values()
    ),
    "<S> is a candidate in term <N>": lambda t, s, term: t.has_role(s, CANDIDATE, term),
    r"has (\d+(?: and \d+)?) votes? (?=and needs)": lambda t, count: t.counts(count, t.me.votes),
    "(?:and|it) needs <OF>": Truth.needs,
    r"<S> is asking for pre-votes for term <N>, has (\d+(?: and \d+)?)": lambda t, s, term, count: (
        t.about(s) and term == t.me.current_term + 1 and t.counts(count, t.me.pre_votes)
    ),
    "<SS> are competing for votes in term <N>": lambda t, ss, term: all(
        t.has_role(s, CANDIDATE, term) for s in names(ss)
    ),
    "is split: (.*?), and a leader needs <OF>": lambda t, votes, of: all(
        t.about(s) and t.counts(count, t.me.votes) and t.needs(of)
        for s, count in re.findall(r"(S\d+) has (.*?) vote", votes)
    ),
    "No server is a candidate": lambda t: not t.asking(),
    "<SS> <is> campaigning, but can't get a majority": lambda t, ss: (
        names(ss) == t.asking() and not any(t.each(names(ss), lambda: t.is_quorum(t.reached())))
    ),
    "<SS> counts? votes by the configuration (.*?), and can't get": lambda t, ss, voters: all(
        t.about(s) and names(voters) == {s, *t.others()} and not t.is_quorum(t.reached())
        for s in names(ss)
    ),
    "<S>'s election timer is set to run out first, at <N>": lambda t, s, ms: t.is_first_timer(
        [s], ms
    ),
    "timer runs out at <N>": lambda t, ms: t.is_first_timer(t.running, ms),
    "<SS> can win": lambda t, ss: all(t.each(names(ss), t.can_win)),
    "<SS> can't reach a majority": lambda t, ss: (
        not any(t.each(names(ss), lambda: t.is_quorum(t.reached())))
    ),
    "<SS> can't, ": lambda t, ss: not any(t.each(names(ss), t.can_win)),
    # ---- commits and clients
    "<S> can't commit entry <N>": lambda t, s, index: t.about(s, index) and s not in t.running,
    "but can't commit [^.:]*entry <N>": lambda t, index: (
        t.about(t.me.id, index) and t.me.commit_index < index
    ),
    "A majority has stored it, but": lambda t: t.is_quorum(list(filter(t.holds, t.state))),
    "<S> has yet to hear that": lambda t, s: any(
        t.state[s].commit_index < state.commit_index for state in t.state.values()
    ),
    "<S> has not heard that, and is not a member": lambda t, s: (
        any(t.state[s].commit_index < state.commit_index for state in t.state.values())
        and any(s not in state.configuration.members for state in t.state.values())
    ),
    "<S>, the leader of term <N>": lambda t, s, term: t.has_role(s, LEADER, term),
    "The command has taken effect": lambda t: any(map(t.has_applied, t.servers)),
    "Entry <N> is a repeat": lambda t, index: any(
        t.has_applied(s) and t.state[s].commit_index < index for s in t.servers
    ),
    "Entry <N> is committed, and <S> knows": lambda t, index, s: t.state[s].commit_index >= index,
    "<S> commits entry <N> once": lambda t, s, index: (
        t.about(s, index) and t.me.commit_index < index
    ),
    "together with entry <N>": lambda t, index: (
        t.about(t.me.id, index) and t.me.log.term_at(index) == t.me.current_term
    ),
    "To reconnect <S> with the majority": lambda t, s: (
        not t.about(s) or not t.can_commit() or t.later()
    ),
    "heartbeats still arrive": lambda t: any(
        t.each(
            t.running,
            lambda: t.me.role is LEADER and all(t.carries(t.me.id, s) for s in t.others()),
        )
    ),
    "once it knows that <OF>": Truth.needs,
    # a paused server learns of its own sync only when it resumes
    "confirmation from <SS>": lambda t, ss: names(ss) ^ t.confirmed() <= {t.me.id} - t.running,
    "<S> has received (?:an earlier request|the request(?: for a session)?)(?=\\.)": lambda t, s: (
        t.about(s) and t.me.role is LEADER and s in t.world.clients[t.client]._tried_servers
    ),
    "It can't answer the read until": lambda t: t.me.leader_state.reads,
    "It has the [^.]* in its log at index <N>": lambda t, index: (
        t.me.commit_index < index and t.me.log.term_at(index) == t.me.current_term
    ),
    "It has inherited entry <N>": lambda t, index: t.me.log.term_at(index) < t.me.current_term,
    "It can't answer reads until .*? own term <N>": lambda t, term: (
        t.me.log.term_at(t.me.commit_index) < term == t.me.current_term
    ),
    "<C> (?:tries again|gives up) at <N>": lambda t, c, ms: (
        round(t.world.clients[c]._deadline_ms) == ms
    ),
    "The request (for a session |)to <S> is in flight and due at <N>": lambda t, session, s, ms: (
        t.is_due(t.client, s, ms) and bool(session) == (t.request.sequence_num < 0)
    ),
    "The request(?: for a session)? to <S> is in flight on a cut link": lambda t, s: (
        t.flights(t.client, s) and not t.links(t.client, s)[0].up
    ),
    "<S>(?:'s answer to| refused [^;]*; its reply, which tells) <C>[^.]* on a cut link": (
        lambda t, s, c: t.flights(s, c) and not t.links(s, c)[0].up
    ),
    "<S>'s answer to <C> is in flight and due at <N>": Truth.is_due,
    "<S>'s answer to <C>'s request for a session is in flight and due at <N>": lambda t, s, c, ms: (
        t.is_due(s, c, ms) and t.request.sequence_num < 0
    ),
    r"<S> refused \((.*?)\); its reply, which tells <C> to ask (.*?), is in flight": (
        lambda t, s, reason, c, whom: any(
            sent.message.reason == reason and (sent.message.leader_id or "again later") == whom
            for sent in t.flights(s, c)
        )
    ),
    r"The request (?:for a session )?to <S> was dropped \((.*?)\)": lambda t, s, why: t.was_dropped(
        t.client, s, why
    ),
    r"<S>'s reply was dropped \((.*?)\)": lambda t, s, why: t.was_dropped(s, t.client, why),
    "<S> has received the request(?: for a session)?, but ([^.]*)": lambda t, s, why: (
        s in t.world.clients[t.client]._tried_servers
        and not t.flights(s, t.client)
        and {
            "is paused": s in t.alive - t.running,
            "is waiting for its disk": t.is_syncing(s),
            "is not the leader": t.state[s].role is not LEADER,
            "has not answered": s in t.running,
        }[why]
    ),
    "<S> received the request(?: for a session)?, but went down": lambda t, s: (
        s in t.world.clients[t.client]._tried_servers and not t.flights(s, t.client)
    ),
    "<C> was refused": lambda t, c: (
        t.world.clients[c]._current_operation and not any(t.flights(c, s) for s in t.servers)
    ),
    # ---- refusals and drops
    "<S> is in a later term than the election": lambda t, s: "later term" in t.causes(s),
    "<S> has already voted in term <N>": lambda t, s, term: (
        "voted" in t.causes(s) and t.state[s].current_term == term
    ),
    "<S>'s log is more up to date than <S>'s": lambda t, s, to: "log" in t.history.causes[s, to],
    "<S> led a majority, heard from a leader or": lambda t, s: "recent leader" in t.causes(s),
    "<S> is in a later term than <S>": lambda t, s, leader: (
        t.refused.leader_id == leader and t.state[s].current_term > t.refused.term
    ),
    "<S>'s log ends before index <N>": lambda t, s, index: (
        t.state[s].log.last_index < index == t.refused.prev_log_index
    ),
    "<S> refused the entries.*? at index <N> has a different term": lambda t, s, index: (
        index == t.refused.prev_log_index
        and t.state[s].log.term_at(index) != t.refused.prev_log_term
    ),
    "<S> was not the leader": lambda t, s: "not leading" in t.history.causes[s, t.client],
    "<S> was transferring its leadership and": lambda t, s: (
        "transferring" in t.history.causes[s, t.client]
    ),
    "lost this message from <A> to <A>": lambda t, *pair: pair in t.history.was_lossy,
    "link from <A> to <A> was cut": lambda t, *pair: t.history.last_cut_ms[pair] >= t.refused.at_ms,
    "<S> is down": lambda t, s: s not in t.alive,
}
"""Each check gets the truth and the groups of its pattern."""

PREDICATES: dict[str, Check] = {
    "(?:<has>|<is>) (?:crashed|halted|down)": lambda t, s: s not in t.alive,
    "<is> paused": lambda t, s: s in t.alive - t.running,
    "<is> cut off(?! from)": lambda t, s: t.are_cut([s], [t.me.id]),
    "<is> cut off from <SS>": lambda t, s, ss: t.are_cut([s], names(ss)),
    "<has> a link to <S> that is too": lambda t, s, to: not (t.carries(s, to) and t.carries(to, s)),
    "<has> a link to <S> with a delay of up to <N>": lambda t, s, to, ms: any(
        link.delay_ms[1] == ms for link in t.links(s, to)
    ),
    "<is> asking for votes": lambda t, s: s in t.asking(),
    "<is> campaigning too": lambda t, s: s in t.asking() and t.voted_for_another(s),
    "voted for <S>": lambda t, s, other: t.voted_for_another(s) and t.state[s].voted_for == other,
    "can't answer it": lambda t, s: not t.carries(s, t.me.id),
    "do(?:es)? not hear it": lambda t, s: not t.carries(t.me.id, s),
    "can't hear <S>, the last leader, and started": lambda t, s, leader: (
        t.state[s].role is CANDIDATE and not t.carries(leader, s)
    ),
    "can't hear <S> or any other server": lambda t, s, _leader: all(
        t.world.network.link(s, peer).up and not t.world.network.link(peer, s).up
        for peer in set(t.state[s].configuration.all_voters) - {s}
    ),
    "<has> a (?:slow|lossy) link": lambda t, s: s not in t.reached(),
    "<has> a disk that takes <N> ms": lambda t, s, ms: t.world.disks[s].state.sync_ms == ms,
    "<is> catching up": lambda t, s: (
        s in t.running
        and any(t.state[s].log.last_index < t.state[name].commit_index for name in t.running)
    ),
    "<is> outside the configuration, but can still start elections": lambda t, s: (
        s in t.running
        and t.state[s].can_campaign
        and any(s not in t.state[name].configuration.members for name in t.alive)
    ),
    r"<has> a clock that runs at ([\d.]+)": lambda t, s, rate: t.state[s].clock_rate == float(rate),
    "refused because of a later term": lambda t, s: "later term" in t.causes(s),
    "refused because of an earlier vote": lambda t, s: "voted" in t.causes(s),
    "refused because of a more up-to-date log": lambda t, s: "log" in t.causes(s),
    "refused after leading, hearing from": lambda t, s: "recent leader" in t.causes(s),
    "asks? who would vote": lambda t, s: t.state[s].pre_votes,
    "do(?:es)? not follow it": lambda t, s: s not in t.followers(),
    "<has> a more up-to-date log": lambda t, s: s in t.ahead(),
    "<is> in a later term(?! than)": lambda t, s: s in t.later(),
    r"(?:<has> not answered (?:yet|\(request)|refused (?:after|because))": lambda t, s: (
        s in t.reached() - (t.me.pre_votes or t.me.votes)
    ),
    r"<has> (agreed|refused) \(reply (on its way|lost)": lambda t, s, verb, place: (
        (place == "on its way")
        == any(
            getattr(sent.message, "vote_granted", None) == (verb == "agreed")
            for sent in t.on_link(s, t.me.id)
        )
    ),
    "<is> waiting for a sync": Truth.is_syncing,
    "<has> not synced (?:it|entry \\d+)": lambda t, s: t.holds(s) and t.is_syncing(s),
    "<has> not stored (?:it|entry \\d+)": lambda t, s: not t.holds(s),
    "<has> not received (?:it|entry \\d+) yet": lambda t, s: not t.holds(s) and s in t.reached(),
    "<has> stored (?:it|entry \\d+(?!\\d|\\.))": lambda t, s: (
        t.holds(s) and t.state[s].synced_index >= t.index
    ),
}
"""What follows a list of servers. Each check is called for each of these servers."""

GENERAL_STATEMENTS = (
    r"(?:(?:§|[Tt]hesis |Figure )[\d.]+(?:, )?)+",
    r"Raft retries requests that get no reply\.",
    r"With check_quorum, a leader steps down if no majority answers it .*",
    r"A vote needs a sync, but the shortest election timeout is .*",
    r"(?:In Raft, )?<S> must delete it if that leader's entries reach it\.",
    r"Crash a removed server, or turn on pre_vote\.",
    r"<S> may lack committed entries\.",
)
"""Whole sentences that cite or state a rule, and so say nothing about the run."""

FATES = (
    r"A majority has gone on in a later term without entry <N> of <S>\.",
    r"Entry <N> (?:is safe|is committed, though|will be overwritten).*",
    r"<S>'s entry <N> (?:is not (?:safe|committed) yet|will be overwritten).*",
    r"<S>'s entry <N> will never be committed\.",
    r"Only a server with this entry can win.*",
)
"""Promises about the future, which the tests of `entry_fate` check."""


def _for_each(check: Check) -> Check:
    return lambda truth, servers, *rest: all(check(truth, one, *rest) for one in names(servers))


@cache
def compile_pattern(pattern: str) -> re.Pattern[str]:
    return re.compile(re.sub(r"<\w+>", lambda part: PARTS[part[0]], pattern))


CLAIMS = STATEMENTS | {f"<SS> {words}": _for_each(check) for words, check in PREDICATES.items()}
_PATTERNS = {kind: compile_pattern(kind) for kind in CLAIMS}


@cache
def _claims_in(text: str) -> list[tuple[str, re.Match[str]]]:
    found = [(kind, match) for kind in CLAIMS for match in _PATTERNS[kind].finditer(text)]
    return sorted(found, key=lambda claim: claim[1].start())


@cache
def unchecked_sentences(text: str) -> list[str]:
    """The sentences of a text that match no claim, and are not known to need none."""
    exempt = compile_pattern("|".join([*GENERAL_STATEMENTS, *FATES]))
    claims = [match.span() for _, match in _claims_in(text)]
    return [
        sentence[0]
        for sentence in re.finditer(r"\S.*?(?:\.(?= )|$)", text)
        if not any(start < sentence.end() and sentence.start() < end for start, end in claims)
        and not exempt.fullmatch(sentence[0])
    ]


def verdicts(truth: Truth, text: str) -> Iterator[tuple[str, bool]]:
    """The kind of each claim in a text, from left to right, and whether it is true."""
    for kind, match in _claims_in(text):
        yield kind, bool(CLAIMS[kind](truth, *values_of(match)))


def values_of(match: re.Match[str]) -> list[int | str]:
    """The groups of a match, with numbers as integers."""
    return [
        int(group.replace(",", "")) if re.fullmatch(PARTS["<N>"], group) else group
        for group in match.groups()
    ]


def parts_agree(truth: Truth, text: str) -> bool:
    """Whether the servers that can win are not also said to lose, and reach more than those that
    are blamed for their reach.
    """
    winners = compile_pattern("<SS> can win").search(text)
    if winners is None:
        return True
    loses = "<SS> (?:can't(?! hear| send)|counts? votes by|<is> campaigning, but)"
    losers = compile_pattern(loses).findall(text)
    if names(winners[1]) & names(" ".join(losers)):
        return False
    blamed = names(" ".join(compile_pattern("<SS> can't reach a majority").findall(text)))
    reach = {name: truth.reached() for name in sorted(truth.running) if truth.about(name)}
    return all(reach[loser] != reach[winner] for loser in blamed for winner in names(winners[1]))
