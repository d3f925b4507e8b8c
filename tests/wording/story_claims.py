"""Claims of a told run, and that it tells events in the order in which they happened."""

from collections.abc import Callable, Iterable
from math import inf
from typing import Any

from wording.account import Account, Flight, Server, carried, confirmed_index
from wording.claims import Claims, indexes, listed, names, need, numbers
from wording.scene import Scene, need_all, terms

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, RequestVoteReply

claim = Claims()

Shares = list[tuple[int, int]]


class Telling:
    """A story as far as it has been read.

    Attributes:
        end: The position that is shown with the current passage. Nothing later may be told in it.
        now: The latest position at which something in an earlier passage began.
        is_aside: Whether the passage begins with "Meanwhile", and so may go back in time.
        at: The position of the last thing that was told.
        subject: The server that the story is about.
        indexes: The entries that the story is about, which is what "it" and "them" mean.
        term: The term of the last election that was told.
        candidacies: The servers and terms of the last elections that were told together.
    """

    def __init__(self, account: Account) -> None:
        self.account = account
        self.end = 0
        self.now = 0
        self.is_aside = False
        self.at = 0
        self.subject = ""
        self.indexes = range(0)
        self.term = 0
        self.candidacies: list[tuple[str, int]] = []
        self.told_configurations: dict[tuple[str, int], int] = {}
        """By server and index, the position of each append of a configuration that was told."""
        self.told_messages: set[tuple[str, float]] = set()
        """The receiver and the time of each message that has had a sentence."""
        self._latest_start = 0

    def begin_passage(self, text: str, end: int) -> None:
        self.end = end
        self.now = self._latest_start
        self.is_aside = text.startswith("Meanwhile")

    @property
    def servers(self) -> dict[str, Server]:
        return self.account.servers[self.at]

    @property
    def scene(self) -> Scene:
        return Scene(self.account, *self.account.moment(self.at))

    def tell(self, parts: dict[str, list[Any]], *, is_remark: bool = False) -> dict[str, int]:
        """Place the parts of a statement, each at one of the positions at which it happened.

        Statements may overlap, but none may be over before an earlier one has begun. A
        remark on what has been told does not move the story on.
        """
        times = self.account.times
        placed = {}
        for what, positions in parts.items():
            need(positions, f"this never happens: {what}")
            shown = sorted(at for at in positions if at <= self.end)
            need(shown, f"{what}: that is later, at {times[min(positions)]:.0f} ms")
            placed[what] = next((at for at in shown if times[at] >= times[self.now]), shown[-1])
        self.at = max(placed.values())
        is_in_order = times[self.at] >= times[self.now] or self.is_aside
        why = f"that was at {times[self.at]:.1f} ms, but the story is at {times[self.now]:.1f} ms"
        need(is_in_order, why)
        if not is_remark:
            self._latest_start = max(self._latest_start, min(placed.values()))
        return placed

    def positions(
        self, kind: type, name: str, fits: Callable[[Server, Server], object]
    ) -> list[int]:
        """The positions of the server's events of this kind, if it fits before and after them."""
        states = self.account.servers
        return [
            at
            for at, _ in self.account.events(kind, name)
            if fits(states[at - 1].get(name, Server(name)), states[at][name])
        ]

    def tell_events(self, kind: type, servers: Iterable[str]) -> None:
        events = self.account.events
        self.tell({f"{kind.__name__} {it}": [at for at, _ in events(kind, it)] for it in servers})

    def entries(self, text: str) -> range:
        """The entries that a text such as "entries 2–3" or "them" means."""
        if numbers(text):
            self.indexes = indexes(text)
        return self.indexes

    def followers(self, text: str) -> set[str]:
        if text == "all others":
            return self.account.servers[self.end].keys() - {self.subject}
        return names(text)


THEM = r"(it|them|entr(?:y|ies) [\d,]*\d(?:–[\d,]*\d)?)"
WHOM = r"(all others|S\d+(?:(?:, S\d+)* and S\d+)?)"

# ---- faults


@claim("<SS> crash(?:es)?\\b", "[Tt]he process of <SS> is killed")
def crash(story: Telling, servers: set[str]) -> None:
    story.tell_events(ev.Crashed, servers)


@claim("<SS> <is> restarted", "<SS> crashes and restarts")
def restart(story: Telling, servers: set[str]) -> None:
    # A server that can't read its disk halts instead.
    account = story.account
    starts = {
        f"{name} restarts": [
            at for kind in (ev.Restarted, ev.Halted) for at, _ in account.events(kind, name)
        ]
        for name in servers
    }
    story.tell(starts)


@claim("<SS> <is> paused\\.")
def pause(story: Telling, servers: set[str]) -> None:
    story.tell_events(ev.Paused, servers)


@claim("<SS> resumes?\\b")
def resume(story: Telling, servers: set[str]) -> None:
    story.tell_events(ev.Resumed, servers)


def _action_spans(account: Account) -> list[tuple[Any, int, int]]:
    """Each action, with the positions just after it and after all that it does at once."""
    actions = account.events(ev.Acted)
    next_positions = [at for at, _ in actions[1:]] + [len(account.times)]
    return [
        (event.action, at, min(next_at - 1, account.moment(at)[1]))
        for (at, event), next_at in zip(actions, next_positions, strict=False)
    ]


def _link_changes(story: Telling, fits: Callable[[Scene], bool]) -> list[int]:
    """The positions after the actions that change links so that they fit."""
    account = story.account
    return [
        end
        for _, at, end in _action_spans(account)
        if account.links[end] is not account.links[at] and fits(Scene(account, end, end))
    ]


def _actions(story: Telling, kind: str, name: str | None = None) -> list[int]:
    return [
        end
        for action, _, end in _action_spans(story.account)
        if type(action).__name__ == kind and name in (None, getattr(action, "server", None))
    ]


@claim("[Aa]ll links work again")
def heal(story: Telling) -> None:
    def is_healed(scene: Scene) -> bool:
        return all(link.up for link in scene.account.links[scene.end].values())

    story.tell({"a heal": _actions(story, "Heal") + _link_changes(story, is_healed)})


@claim("<S>(?: \\(which is down\\))? is cut off from all other servers")
def isolate(story: Telling, name: str) -> None:
    positions = _actions(story, "Isolate", name) + _cuts_off(story, {name})
    story.tell({f"{name} is cut off": positions})


@claim("cuts off ((?:S\\d+(?: \\(which is down\\))?(?:, | and )?)+)")
def partition(story: Telling, text: str) -> None:
    positions = _cuts_off(story, names(text)) or _actions(story, "Partition")
    story.tell({"such a partition": positions})


def _cuts_off(story: Telling, side: set[str]) -> list[int]:
    def is_cut_off(scene: Scene) -> bool:
        others = scene.servers.keys() - side
        return not any(scene.link(one, other).up for one in side for other in others)

    return _link_changes(story, is_cut_off)


# ---- elections


def _role_changes(story: Telling, name: str, role: str, terms: Iterable[int]) -> list[int]:
    return story.positions(ev.RoleChanged, name, lambda _, it: it.role == role and it.term in terms)


@claim("<S> starts an election for term <N>")
def starts_an_election(story: Telling, name: str, term: int) -> None:
    story.subject, story.term = name, term
    story.tell({f"{name} campaigns": _role_changes(story, name, "candidate", [term])})


@claim("<S> starts an election for term <N>, but does not win it")
def does_not_win(story: Telling, name: str, term: int) -> None:
    need(not _role_changes(story, name, "leader", [term]), f"{name} wins term {term}")
    story.candidacies = [(name, term)]


@claim("<SS> starts? elections for terms? <N>(?: (?:and|to) <N>)?(, but wins? none)?")
def start_elections(
    story: Telling, servers: set[str], first: int, last: int | None, loses: str | None
) -> None:
    span = range(first, (last or first) + 1)
    story.tell({f"{it} campaigns": _role_changes(story, it, "candidate", span) for it in servers})
    winners = {name for name in servers if _role_changes(story, name, "leader", span)}
    need(not (loses and winners), f"{listed(winners)} wins one of those terms")
    story.candidacies = [(name, term) for name in servers for term in span]


@claim("(?:None|It) gets (?:(?:more than|only) <N> votes|(?:the|no) vote of another server)")
def get_few_votes(story: Telling, most: int | None) -> None:
    """It is about the candidacies up to this passage, and votes that arrive while they last."""
    account = story.account
    for name, term in story.candidacies:
        for start in _role_changes(story, name, "candidate", [term]):
            if account.times[story.now] <= account.times[start] and start <= story.end:
                lasts = [
                    at
                    for at in range(start, story.end + 1)
                    if account.servers[at][name].since == start
                ]
                votes = account.votes(name, term, lasts[-1]).handled
                votes &= account.servers[start][name].voters
                need(len(votes) <= (most or 1), f"in term {term}, {name} gets {listed(votes)}")


@claim("<SS> refuses? to vote for it")
def refuse_to_vote(story: Telling, voters: set[str]) -> None:
    """A voter decides before it syncs, so it refuses when it handles the request."""
    account = story.account
    parts = {}
    for voter in voters:
        replies = [
            it for it in account.vote_replies(story.subject, story.term) if it.source == voter
        ]
        is_refused = not replies or not all(it.message.vote_granted for it in replies)
        requests = [
            it.handled
            for it in account.flights(story.subject, voter)
            if hasattr(it.message, "candidate_id") and it.handled < inf
            if getattr(it.message, "term", 0) == story.term
        ]
        parts[f"{voter} refuses"] = requests if is_refused else []
    story.tell(parts, is_remark=True)


@claim("Its log is less up to date than another server's")
def has_a_worse_log(story: Telling) -> None:
    for name, term in story.candidacies:
        for start in _role_changes(story, name, "candidate", [term]):
            states = story.account.servers[start : story.end + 1]
            is_behind = (
                it.log_end > state[name].log_end for state in states for it in state.values()
            )
            need(not states or any(is_behind), f"no log is ahead of {name}'s")


@claim("Term <N>: <S> wins")
def wins(story: Telling, term: int, name: str) -> None:
    story.subject, story.term = name, term
    story.tell({f"{name} wins": _role_changes(story, name, "leader", [term])})


def _votes(story: Telling) -> set[str]:
    return story.account.votes(story.subject, story.term, story.at).delivered


@claim("wins with (?:the votes? of <TO>|its own vote)([^.]*)")
def wins_with_votes(story: Telling, voters: set[str] | None, remarks: str) -> None:
    voters = voters or set()
    need_all(voters, _votes(story), "arrived")
    is_majority = story.servers[story.subject].is_majority({story.subject, *voters})
    need(is_majority != ("not a majority" in remarks), f"is that a majority? {is_majority}")


@claim("the refusal of <S>")
def counts_a_refusal(story: Telling, voter: str) -> None:
    replies = story.account.vote_replies(story.subject, story.term)
    refusers = [
        it.source for it in replies if it.delivered <= story.at and not it.message.vote_granted
    ]
    need_all({voter}, refusers, "refused")


@claim("a vote of <S>, a late one from term <N>")
def counts_a_late_vote(story: Telling, voter: str, term: int) -> None:
    need(term < story.term, "that is no earlier term")
    need_all({voter}, story.account.votes(story.subject, term, story.at).delivered, "arrived")


@claim("Its log ends in term <N>, so it is more up to date than th\\w+ of <TO>")
def has_a_later_last_term(story: Telling, term: int, voters: set[str]) -> None:
    account = story.account
    need(story.servers[story.subject].log_end[0] == term, terms(story.servers[story.subject]))
    for reply in account.vote_replies(story.subject, story.term):
        voter = account.servers[reply.sent][reply.source]
        if voter.name in voters and reply.delivered <= story.at:
            need(voter.log_end[0] < term, f"{voter.name} voted with {terms(voter)}")


@claim("<S> has also voted for (S\\d+|itself) in this term")
def has_voted_twice(story: Telling, voter: str, rival: str) -> None:
    need_all({voter}, _votes(story), f"voted for {story.subject}")
    rival = voter if rival == "itself" else rival
    need(story.scene.has_voted(voter, rival, story.term), f"{voter} has not voted for {rival}")


@claim("<S> has a more up-to-date log")
def has_a_better_log(story: Telling, voter: str) -> None:
    account = story.account
    replies = account.flights(voter, story.subject, RequestVoteReply)
    logs = [account.servers[it.sent][voter].log_end for it in replies if it.sent <= story.at]
    own = story.servers[story.subject].log_end
    need(max([*logs, story.servers[voter].log_end]) > own, "it is not")


def _step_downs(story: Telling, name: str) -> list[int]:
    return story.positions(
        ev.RoleChanged, name, lambda old, new: (old.role, new.role) == ("leader", "follower")
    )


@claim(
    "<S> hears of term <N> from <S>, and steps down",
    "(?=\\S+ starts an election for term \\d+, so <S> steps)(?=.*?term <N>)<S> [^.]*? steps down",
)
def steps_down_for_a_term(story: Telling, name: str, term: int, source: str) -> None:
    servers = story.account.servers
    positions = [at for at in _step_downs(story, name) if servers[at][name].term == term]
    story.tell({f"{name} steps down": positions})
    told = [getattr(it.message, "term", 0) for it in story.scene.handled(source, name)]
    need(term in told, f"it handles no message of that term from {source}")


@claim("<S>(?: (is no longer a voter|has not heard from a majority), so it)? steps down")
def steps_down(story: Telling, name: str, why: str | None) -> None:
    story.tell({f"{name} steps down": _step_downs(story, name)})
    before, after = story.account.servers[story.at - 1][name], story.servers[name]
    need(not why or before.term == after.term, f"it has heard of term {after.term}")
    need(why != "is no longer a voter" or name not in after.voters, "it is a voter")


# ---- entries


def _appends(story: Telling, name: str, index: int) -> list[int]:
    return story.positions(
        ev.EntriesAppended, name, lambda old, new: len(old.log) < index <= len(new.log)
    )


@claim("<S>(?: also)? appends <ENTRIES>")
def appends(story: Telling, name: str, span: range) -> None:
    story.subject, story.indexes = name, span
    placed = story.tell({f"{name} appends {index}": _appends(story, name, index) for index in span})
    for index, at in zip(span, placed.values(), strict=True):
        if isinstance(story.account.servers[at][name].entry(index).command, Configuration):
            story.told_configurations[name, index] = at


@claim("<S>(?: sent (?:while it led|before its crash))? copies")
def is_the_sender(story: Telling, name: str) -> None:
    story.subject = name


@claim(f"(?:copies|\\d, and) {THEM} to {WHOM}")
def copies(story: Telling, what: str, whom: str) -> None:
    account = story.account
    parts = {}
    span = story.entries(what)
    for name in story.followers(whom):
        messages = account.flights(story.subject, name, AppendEntries)
        for index in span:
            parts[f"{name} gets entry {index}"] = [
                at
                for at in _appends(story, name, index)
                if any(_brings(it, at, index, account.servers[at][name]) for it in messages)
            ]
    story.tell(parts)


def _brings(flight: Flight, at: int, index: int, server: Server) -> bool:
    return flight.delivered < at and carried(flight.message).get(index) == server.entry(index)


def _commits(story: Telling, name: str, span: range) -> dict[int, int]:
    """Tell that the server commits these entries, and return the position of each commit."""
    story.subject, story.indexes = name, span
    parts = {
        f"{name} commits {index}": story.positions(
            ev.Committed, name, lambda old, new, index=index: old.commit < index <= new.commit
        )
        for index in span
    }
    positions = dict(zip(span, story.tell(parts).values(), strict=True))
    # Here even an overlap misleads: a new configuration must wait for the joint one's commit (§6).
    for index, at in positions.items():
        entry = story.account.servers[at][name].entry(index)
        if entry and isinstance(entry.command, Configuration):
            told = story.told_configurations.items()
            later = [it for (who, it), then in told if who == name and index < it and at < then]
            need(not later, f"it appended the configuration at {later} only after this")
    return positions


@claim("<S> commits <ENTRIES>")
def commits(story: Telling, name: str, span: range) -> None:
    _commits(story, name, span)


@claim("<SS> <has> confirmed <ENTRIES>, (so|and) <S> commits (?:it|them) \\(<OF>")
def commits_after_confirmations(
    story: Telling, voters: set[str], span: range, link: str, name: str, said: Shares
) -> None:
    for index, at in _commits(story, name, span).items():
        leader = story.account.servers[at - 1][name]
        confirmed = story.account.confirmations(leader, index, at).delivered
        need_all(voters, confirmed, f"confirmed entry {index}")
        counted = voters | confirmed & {name}
        need(said == leader.shares(counted), f"for entry {index}, that is {leader.shares(counted)}")
        need(link == "and" or leader.is_majority(counted), "that is no majority")


@claim("<S> commits <ENTRIES>, each once a majority has confirmed it")
def commits_each_by_a_majority(story: Telling, name: str, span: range) -> None:
    for index, at in _commits(story, name, span).items():
        leader = story.account.servers[at - 1][name]
        confirmed = story.account.confirmations(leader, index, at).delivered
        need(leader.is_majority(confirmed), f"confirmed entry {index}: {listed(confirmed)}")


@claim("<S> refuses an? [^.]*? from <S>[^.]*? and yet commits <ENTRIES>")
def commits_from_a_refused_message(story: Telling, name: str, leader: str, span: range) -> None:
    _commits(story, name, span)
    need(_may_refuse(story.account, story.at, name, leader), "it refuses nothing")
    _tell_message(story, name)


@claim(f"although only <SS> <has> {THEM}")
def only_these_have(story: Telling, servers: set[str], what: str) -> None:
    index = story.entries(what)[-1]
    server = story.servers[story.subject]
    holders = Scene(story.account, story.at, story.at).holders(server, index)
    need(holders & server.voters <= servers <= holders, f"it is on {listed(holders)}")


@claim(f"although no majority has confirmed {THEM}")
def no_majority_has_confirmed(story: Telling, what: str) -> None:
    leader = story.servers[story.subject]
    confirmed = story.account.confirmations(leader, story.entries(what)[-1], story.at).handled
    need(not leader.is_majority(confirmed), f"confirmed: {listed(confirmed)}")


@claim(f"although {THEM} is from the earlier term <N>")
def is_from_an_earlier_term(story: Telling, what: str, term: int) -> None:
    leader = story.servers[story.subject]
    need(leader.term_at(story.entries(what)[-1]) == term < leader.term, terms(leader))


@claim("for <S>, which has not confirmed entry <N>")
def has_not_confirmed(story: Telling, name: str, index: int) -> None:
    leader = story.servers[story.subject]
    need(name not in story.account.confirmations(leader, index, story.at).handled, "it has")


@claim("<S> did not have the leader's entry <N> when it confirmed it")
def confirmed_what_it_lacked(story: Telling, name: str, index: int) -> None:
    account = story.account
    leader = story.servers[story.subject]
    had = [
        account.servers[flight.sent][name].entry(index)
        for flight in account.flights(name, leader.name, AppendEntriesReply)
        if flight.delivered <= story.at and confirmed_index(flight.message) >= index
    ]
    need(set(had) - {leader.entry(index)}, "it had that entry, or has not confirmed it")


def _deletions(story: Telling, name: str, index: int) -> list[int]:
    return story.positions(
        ev.LogTruncated, name, lambda old, new: len(new.log) < index <= len(old.log)
    )


@claim("<SS> deletes? (?:the conflicting )?<ENTRIES>")
def delete(story: Telling, servers: set[str], span: range) -> None:
    story.indexes = span
    story.tell(
        {f"{it} deletes {index}": _deletions(story, it, index) for it in servers for index in span}
    )


@claim("(AppendEntries|heartbeat|reply) from <S>[^.]*? makes <S> (append|commit|delete) <ENTRIES>")
def a_message_is_the_cause(
    story: Telling, kind: str, source: str, name: str, verb: str, span: range
) -> None:
    {"append": appends, "commit": commits}.get(verb, lambda *_: None)(story, name, span)
    wanted = AppendEntriesReply if kind == "reply" else AppendEntries
    messages = [it.message for it in story.scene.handled(source, name, wanted)]
    if kind != "reply":
        messages = [it for it in messages if bool(it.entries) == (kind == "AppendEntries")]
    need(messages, f"{name} handles no such message then")
    if verb == "commit":
        _tell_message(story, name)


@claim(f"although {THEM.replace('them', 'they')} (?:was|were) committed")
def were_committed(story: Telling, what: str) -> None:
    account = story.account
    index = story.entries(what)[0]
    commits = [
        event.index
        for name in story.servers
        for at, event in account.events(ev.Committed, name)
        if at <= story.at
    ]
    need(max(commits, default=0) >= index, "no server has committed that")


def _tell_misses(
    story: Telling, servers: set[str], what: str, has_fault: Callable[[str, int], bool]
) -> None:
    """Tell that a fault of that time keeps the entries from these servers."""
    account = story.account
    owner, _, what = what.rpartition("'s ")
    span = story.entries(what)
    parts = {}
    for name in servers - {owner}:
        flights = account.flights(owner or None, name, AppendEntries)
        need(flights or not owner, f"{owner} sends {name} nothing")
        lost = [int(at) for it in flights if it.dropped < inf for at in (it.sent, it.dropped)]
        times = [*lost, *range(story.now, story.end + 1)]
        parts[f"{name} has that fault"] = [at for at in times if has_fault(name, at)]
        sender = account.servers[story.end].get(owner or story.subject, Server(""))
        meant = {(index, sender.entry(index)) for index in span if what != "entries"}
        attempts = [flight for flight in flights if meant & set(carried(flight.message).items())]
        # The leader sends an entry after its sync, so that may be a little later than the passage.
        sent_ms = account.times[attempts[0].sent] if attempts else inf
        if sent_ms <= account.times[story.end] + account.configs[story.end].sync_ms:
            arrives = all(it.delivered < inf for it in attempts)
            need(not arrives, f"every message with them reaches {name}")
    story.tell(parts, is_remark=True)


ANY_ENTRIES = f"((?:S\\d+'s )?(?:entries(?! \\d)|{THEM[1:]})"


@claim(f"(?:[Aa] cut link|[Tt]he partition) keeps {ANY_ENTRIES} from {WHOM}")
def a_cut_keeps_entries_away(story: Telling, what: str, whom: str) -> None:
    account = story.account

    def is_cut(name: str, at: int) -> bool:
        return any(not account.link(source, name, at).up for source in account.servers[at])

    _tell_misses(story, story.followers(whom), what, is_cut)


@claim(f"[Aa] lost message keeps {ANY_ENTRIES} from {WHOM}")
def a_loss_keeps_entries_away(story: Telling, what: str, whom: str) -> None:
    _tell_misses(story, story.followers(whom), what, lambda _name, _at: True)


@claim(f"<SS> <is> down, and miss(?:es)? {ANY_ENTRIES}")
def are_down_and_miss(story: Telling, servers: set[str], what: str) -> None:
    _tell_misses(story, servers, what, lambda name, at: not story.account.servers[at][name].up)


@claim("<SS> <is> in a later term, and refuses? ")
def refuse_an_old_leader(story: Telling, servers: set[str]) -> None:
    account = story.account
    for name in servers:
        requests = [it for it in account.flights(None, name, AppendEntries) if it.handled < inf]
        ends = [(it.message, account.moment(int(it.handled))[1]) for it in requests]
        stale = [at for message, at in ends if message.term < account.servers[at][name].term]
        story.tell({f"{name} refuses": stale}, is_remark=True)


@claim("<S> appends [^.]*, although it is not the leader")
def appends_without_leading(story: Telling, name: str) -> None:
    need(story.servers[name].role != "leader", "it leads")


@claim("<SS> refuses? an AppendEntries from <S>(?![^.]* and yet)")
def refuse_entries(story: Telling, servers: set[str], leader: str) -> None:
    for name in servers:
        requests = story.account.flights(leader, name, AppendEntries)
        handled = [int(it.handled) for it in requests if it.handled < inf]
        decisions = [at for at in handled if _may_refuse(story.account, at, name, leader)]
        story.tell({f"{name} refuses": decisions}, is_remark=True)
        _tell_message(story, name)


def _may_refuse(account: Account, at: int, name: str, leader: str) -> bool:
    replies = Scene(account, *account.moment(at)).replies(name, leader, AppendEntriesReply)
    return replies is None or not all(it.message.success for it in replies)


def _tell_message(story: Telling, receiver: str) -> None:
    message = receiver, story.account.times[story.at]
    is_alone = len(story.scene.handled(None, receiver)) == 1
    need(not (is_alone and message in story.told_messages), "one message is told as two")
    story.told_messages.add(message)


@claim("The heartbeat has prevLogIndex <N>, since <S> still awaits the reply for entry <N>")
def awaits_a_reply(story: Telling, previous: int, name: str, index: int) -> None:
    account = story.account
    flights = [it for to in story.servers for it in story.scene.handled(name, to, AppendEntries)]
    heartbeats = [it for it in flights if it.message.prev_log_index == previous]
    need(heartbeats, "no message has that prevLogIndex")
    for flight in heartbeats:
        replies = account.flights(flight.target, name, AppendEntriesReply)
        confirmed = [confirmed_index(it.message) for it in replies if it.handled < flight.sent]
        need(not confirmed or confirmed[-1] < index, "that reply had arrived when it was sent")


@claim("<S> installs a snapshot that ends with entry <N>(?:, since <S> has compacted its log)?")
def installs_a_snapshot(story: Telling, name: str, index: int, leader: str | None) -> None:
    installs = story.account.events(ev.SnapshotInstalled, name)
    story.tell({"such a snapshot": [at for at, it in installs if it.last_included_index == index]})
    need(story.scene.handled(leader, name), f"it is not from {leader}")


@claim('(all|S\\d+(?:(?:, S\\d+)* and S\\d+)?) <has> (?:"([\\d ]+)"|an empty log)')
def have_the_same_log(story: Telling, who: str, text: str | None) -> None:
    """The logs are those at the end of the chapter, which is before the next election is won."""
    servers = story.account.servers[story.end]
    logs = {servers[name].log for name in names(who) or servers}
    told = numbers(text or "")
    need(all([entry.term for entry in log] == told for log in logs), "those are other terms")
    need(len(logs) == 1, "the logs have different commands")
