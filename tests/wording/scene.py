"""What a text is about: a span of a run, and what the text has said so far."""

from collections.abc import Callable, Collection
from math import inf
from typing import Any

from wording.account import Account, Flight, Server
from wording.claims import listed, need

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import RequestVote


class Scene:
    """The events from the position `begin` to `end`. For a text about a state, those are equal.

    Attributes:
        subject: The server that the text is about, which is what "it" means.
        index: The entry that the text is about.
        deleter: The server whose deletion the text has told.
        stopped: The servers that the text has called down or paused.
        broken: The links that the text has called cut, slow or lossy, each as its two ends.
    """

    def __init__(self, account: Account, begin: int, end: int, subject: str = "", index: int = 0):
        self.account = account
        self.begin = begin
        self.end = end
        self.servers = account.servers[end]
        self.subject = subject
        self.index = index
        self.stopped: set[str] = set()
        self.broken: set[frozenset[str]] = set()
        self.asks_for_pre_votes = False
        self.deleter = ""

    @property
    def me(self) -> Server:
        need(self.subject, "the text has not said which server it means")
        return self.servers[self.subject]

    def about(self, name: str, index: int = 0) -> Server:
        self.subject = name
        self.index = index or self.index
        return self.me

    def states(self, name: str) -> list[Server]:
        """Each state of a server during the scene, in order."""
        states: list[Server] = []
        for servers in self.account.servers[self.begin : self.end + 1]:
            if name in servers and (not states or states[-1] is not servers[name]):
                states.append(servers[name])
        return states

    def state(self, name: str, fits: Callable[[Server], object], otherwise: str) -> Server:
        """The server's last state during the scene that fits. There must be one."""
        fitting = list(filter(fits, self.states(name)))
        server = self.servers[name]
        need(fitting, f"{otherwise} ({name}: {server.role}, term {server.term}, {terms(server)})")
        return fitting[-1]

    def in_role(self, name: str, role: str, term: int | None = None) -> Server:
        self.subject = name
        return self.state(
            name, lambda it: it.role == role and term in (None, it.term), f"it is not that {role}"
        )

    def events(self, kind: type, name: str = "") -> list[tuple[int, Any]]:
        return [it for it in self.account.events(kind, name) if self.begin < it[0] <= self.end]

    def handled(self, source: str | None, target: str, kind: Any = object) -> list[Flight]:
        """The messages that arrive during the scene, or that are handled after they have waited."""
        return [
            flight
            for flight in self.account.flights(source, target, kind)
            if self.begin < flight.delivered <= self.end or self.begin < flight.handled <= self.end
        ]

    def replies(self, source: str, target: str, kind: Any) -> list[Flight] | None:
        """The replies that leave during the scene or after the sync that is under way.

        Returns None if the server stops, or the run ends, before they can leave.
        """
        account = self.account
        flights = [it for it in account.flights(source, target, kind) if it.sent > self.begin]
        last = self.end
        while (server := account.servers[last][source]).is_syncing or server.paused:
            if not server.up or last + 1 == len(account.servers):
                return None
            last += 1
        # A rule may write something that no event shows, such as that it takes back its vote.
        if not any(flight.sent <= account.moment(last)[1] for flight in flights):
            last = next((at for at, _ in account.events(ev.Synced, source) if at > last), last)
        return [flight for flight in flights if flight.sent <= account.moment(last)[1]]

    def vote_requests(self, candidate: str, voter: str) -> list[Any]:
        return [flight.message for flight in self.handled(candidate, voter, RequestVote | PreVote)]

    def has_voted(self, voter: str, candidate: str, term: int) -> bool:
        """Whether the voter has sent or stored this vote, or will once it has synced."""
        account = self.account
        if any(it.voted_for == candidate and it.current_term == term for it in self._syncs(voter)):
            return True
        if voter == candidate:
            changes = account.events(ev.RoleChanged, voter)
            return any((it.role.value, it.term) == ("candidate", term) for _, it in changes)
        requests = account.flights(candidate, voter, RequestVote)
        if not any(it.message.term == term and it.delivered <= self.end for it in requests):
            return False
        replies = account.vote_replies(candidate, term)
        # A crash may undo a vote that waits for its sync, so later answers say nothing about it.
        stop = min((at for at in account.stops(voter) if at > self.end), default=inf)
        answers = [
            it.message.vote_granted for it in replies if it.source == voter and it.sent < stop
        ]
        return any(answers) or not answers

    def _syncs(self, name: str) -> list[ev.Synced]:
        return [it for at, it in self.account.events(ev.Synced, name) if at <= self.end]

    def link(self, source: str, target: str) -> Any:
        return self.account.link(source, target, self.end)

    def reached_by(self, name: str) -> set[str]:
        """The running servers whose links with this one are up, however poor they are."""
        return {name} | {
            other.name
            for other in self.servers.values()
            if other.runs and self.link(name, other.name).up and self.link(other.name, name).up
        }

    def left_by_named_faults(self, name: str) -> set[str]:
        """The servers that this one would reach if there were only the faults that were named."""
        if name in self.stopped:
            return set()
        others = self.servers.keys() - self.stopped
        return {other for other in others if frozenset((name, other)) not in self.broken}

    def holders(self, server: Server, index: int, *, stored: bool = False) -> set[str]:
        """The servers that have this server's entry, in their logs or on their disks."""
        return {
            other.name
            for other in self.servers.values()
            if other.entry(index) == server.entry(index) and (not stored or other.stored >= index)
        }


def terms(server: Server) -> str:
    return f'log "{" ".join(str(entry.term) for entry in server.log)}"'


def need_all(said: Collection[str], true: Collection[str], what: str) -> None:
    need(set(said) <= set(true), f"{what}: {listed(true)}")


def need_majority_sizes(server: Server, said: list[tuple[int, int]]) -> None:
    sizes = [(len(group) // 2 + 1, len(group)) for group in server.groups]
    need(said == sizes, f"for {server.name}, a majority is {sizes}")
