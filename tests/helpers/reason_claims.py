"""What each reason of Why? and the status line claims, checked against the servers' own state.

The texts are computed from the trace. These checks read the simulated servers and links instead.
"""

import re
from collections.abc import Callable, Collection, Iterator
from functools import cache

from raftcore import Cluster
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER

PARTS = {
    "<S>": r"(S\d+)",
    "<SS>": r"(no (?:other )?server|S\d+(?:(?:, | and )S\d+)*)",
    "<N>": r"(\d+(?:,\d{3})*)",
    "<OF>": r"(\d+ of \d+(?: \([S\d ]+\))?(?: and \d+ of \d+(?: \([S\d ]+\))?)?)",
    "<has>": "(?:has|have)",
    "<is>": "(?:is|are)",
}


def names(text: str) -> set[str]:
    return set(re.findall(r"S\d+", text))


def pairs(text: str) -> list[tuple[int, int]]:
    return [(int(some), int(total)) for some, total in re.findall(r"(\d+) of (\d+)", text)]


class Truth:
    """The servers and links now. `me` and `index` are the server and entry that a text is about."""

    def __init__(self, cluster: Cluster) -> None:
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


Check = Callable[..., object]

STATEMENTS: dict[str, Check] = {
    # ---- leaders
    "<S> (?:leads|has won) term <N>": lambda t, s, term: t.has_role(s, LEADER, term),
    "majority (?:still )?follows it": lambda t: t.is_quorum(t.followers()),
    "for now, but": lambda t: not t.is_quorum(t.reached()),
    r"\d,? but is paused": lambda t: t.me.id not in t.running,
    "<OF> must follow it": lambda t, of: t.needs(of) and not t.is_quorum(t.followers()),
    "(?:All . |Both |The )other servers? follow": lambda t: t.others() <= t.supporters(),
    "It is the only voter": lambda t: t.me.configuration.all_voters == (t.me.id,),
    "<N> of the <N> other servers": lambda t, some, total: (
        (some, total) == (len(t.others() & t.supporters()), len(t.others()))
    ),
    r"(\d+ of \d+ old and \d+ of \d+) new": lambda t, of: pairs(of) == t.tally(t.supporters()),
    "each need a majority": lambda t: any(t.state[s].configuration.is_joint for s in t.alive),
    "<SS> can answer it": lambda t, ss: names(ss) == t.reached() & t.others(),
    "it can't commit": lambda t: not t.can_commit(),
    r"<S> \(term <N>\) (can|can't) commit": lambda t, s, term, can: (
        t.has_role(s, LEADER, term) and t.can_commit() == (can == "can")
    ),
    # ---- elections
    "No leader yet": lambda t: all(t.state[s].role is not LEADER for s in t.alive),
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
    "has the votes of <OF>": lambda t, of: pairs(of) == t.tally(t.me.votes),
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
    "No candidate can reach": lambda t: (
        not any(t.each(t.asking(), lambda: t.is_quorum(t.reached())))
    ),
    "<S>'s election timer runs out first, at <N>": lambda t, s, ms: t.is_first_timer([s], ms),
    "timer runs out at <N>": lambda t, ms: t.is_first_timer(t.running, ms),
    "<SS> can win": lambda t, ss: all(t.each(names(ss), t.can_win)),
    "<SS> can't reach a majority": lambda t, ss: (
        not any(t.each(names(ss), lambda: t.is_quorum(t.reached())))
    ),
    "<SS> can't, ": lambda t, ss: not any(t.each(names(ss), t.can_win)),
    # ---- commits and clients
    "Entry <N> is committed, and <S> knows": lambda t, index, s: t.state[s].commit_index >= index,
    "<S> commits entry <N> once": lambda t, s, index: (
        t.about(s, index) and t.me.commit_index < index
    ),
    "together with entry <N>": lambda t, index: (
        t.about(t.me.id, index) and t.me.log.term_at(index) == t.me.current_term
    ),
    "once it knows that <OF>": Truth.needs,
    # a paused server learns of its own sync only when it resumes
    "confirmation from <SS>": lambda t, ss: names(ss) ^ t.confirmed() <= {t.me.id} - t.running,
    "<S> will answer the read": lambda t, s: t.about(s) and t.me.role is LEADER,
    "<S> has the [^.]* in its log at index <N>": lambda t, s, index: (
        t.state[s].commit_index < index <= t.state[s].log.last_index
    ),
}
"""Each check gets the truth and the groups of its pattern."""

PREDICATES: dict[str, Check] = {
    "(?:<has>|<is>) (?:crashed|halted)": lambda t, s: s not in t.alive,
    "<is> paused": lambda t, s: s in t.alive - t.running,
    "<is> cut off": lambda t, s: not t.carries(s, t.me.id) and not t.carries(t.me.id, s),
    "can't answer it": lambda t, s: not t.carries(s, t.me.id),
    "do(?:es)? not hear it": lambda t, s: not t.carries(t.me.id, s),
    "<has> a (?:slow|lossy) link": lambda t, s: s not in t.reached(),
    "<has> been cut off from <S>": lambda t, s, to: not t.carries(s, to) and not t.carries(to, s),
    "<has> received nothing from <S>": lambda t, s, source: not t.carries(source, s),
    "<has> been unable to reach <S>": lambda t, s, to: not t.carries(s, to),
    "<has> a link to <S> that": lambda t, s, to: not (t.carries(s, to) and t.carries(to, s)),
    "still follows? it": lambda t, s: s in t.followers(),
    "asks? who would vote": lambda t, s: t.state[s].pre_votes,
    "do(?:es)? not follow it": lambda t, s: s not in t.followers(),
    "<has> a more up-to-date log": lambda t, s: s in t.ahead(),
    "<is> in a later term": lambda t, s: s in t.later(),
    "voted for another": Truth.voted_for_another,
    "(?:<has> not answered yet|refused (?:after|because))": lambda t, s: (
        s in t.reached() - (t.me.pre_votes or t.me.votes)
    ),
    "<is> waiting for a sync": Truth.is_syncing,
    "<has> not synced it": lambda t, s: t.holds(s) and t.is_syncing(s),
    "<has> not stored it": lambda t, s: not t.holds(s),
    "<is> about to receive it": lambda t, s: not t.holds(s) and s in t.reached(),
    "<has> stored it": lambda t, s: t.holds(s) and t.state[s].synced_index >= t.index,
}
"""What follows a list of servers. Each check is called for each of these servers."""


def _for_each(check: Check) -> Check:
    return lambda truth, servers, *rest: all(check(truth, one, *rest) for one in names(servers))


def _compile(pattern: str) -> re.Pattern[str]:
    return re.compile(re.sub(r"<\w+>", lambda part: PARTS[part[0]], pattern))


CLAIMS = STATEMENTS | {f"<SS> {words}": _for_each(check) for words, check in PREDICATES.items()}
_PATTERNS = {kind: _compile(kind) for kind in CLAIMS}


@cache
def _claims_in(text: str) -> list[tuple[str, re.Match[str]]]:
    found = [(kind, match) for kind in CLAIMS for match in _PATTERNS[kind].finditer(text)]
    return sorted(found, key=lambda claim: claim[1].start())


def verdicts(truth: Truth, text: str) -> Iterator[tuple[str, bool]]:
    """The kind of each claim in a text, from left to right, and whether it is true."""
    for kind, match in _claims_in(text):
        values = [
            int(group.replace(",", "")) if re.fullmatch(PARTS["<N>"], group) else group
            for group in match.groups()
        ]
        yield kind, bool(CLAIMS[kind](truth, *values))
