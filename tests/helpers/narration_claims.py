"""What the sentences of the narration claim, checked against the views of a run."""

import re
from collections.abc import Callable, Iterable

from raftcore.trace.trace import Trace
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.quorum import majority


class Scene:
    """What a sentence is about: the events of a simulated time, and the servers before and after
    them.
    """

    def __init__(self, trace: Trace, at_ms: float) -> None:
        self.trace, self.end = trace, trace.position_at(at_ms)
        self.begin = trace.position_before(at_ms)
        self.events = trace[self.begin : self.end]
        self.before, self.after = trace.view_after(self.begin), trace.view_after(self.end)

    def has(self, kind: type[ev.Event], **fields: object) -> bool:
        """Whether there was such an event."""
        return any(
            isinstance(it, kind)
            and all(getattr(it, name) == value for name, value in fields.items())
            for it in self.events
        )

    def was_cut(self, source: str, target: str) -> bool:
        """Whether a message between these was dropped that had been sent into a cut link."""
        dropped = {
            it.id
            for it in self.events
            if isinstance(it, ev.MessageDropped) and (it.source, it.target) == (source, target)
        }
        sent = [
            place
            for place, it in enumerate(self.trace[: self.end])
            if isinstance(it, ev.MessageSent) and it.id in dropped
        ]
        return any(not self.trace.view_after(place).links[source, target].up for place in sent)

    def leads(self, name: str, term: str) -> bool:
        server = self.after.servers[name]
        return server.role is Role.LEADER and server.current_term == int(term)

    def votes(self, name: str, *, pre_vote: bool = False) -> set[str]:
        """Everybody whose vote has reached this server since it began to ask."""
        votes: set[str] = set()
        for event in self.trace[: self.end]:
            if getattr(event, "server", None) != name:
                continue
            if (
                isinstance(event, ev.PreVoteStarted if pre_vote else ev.RoleChanged)
                and getattr(event, "role", None) is not Role.LEADER
            ):
                votes = set()
            elif isinstance(event, ev.VoteCounted) and event.pre_vote == pre_vote:
                votes.add(event.voter)
        return votes

    def holders(self, name: str, index: int) -> set[str]:
        """The servers whose logs have the same entry as this server's."""
        own = self.after.servers[name]
        return {
            it.id
            for it in self.after.servers.values()
            if _term(it, index) in (0, _term(own, index))
        }


def _term(server: ServerView, index: int) -> int:
    """-1: the log ends before. 0: the entry is in a snapshot."""
    if index > server.log.last_index:
        return -1
    return server.log.term_at(index) if index > server.log.base_index else 0


def counts(
    text: str, server: ServerView, counted: Iterable[str], *, at_least: bool = False
) -> bool:
    """Whether "3 of 5", or "2 of 3 and 1 of 3", is how many voters of each group count, or
    `at_least` that many.
    """
    found = [len(set(voters).intersection(counted)) for voters in server.configuration.voter_groups]
    told = [tuple(map(int, part.split(" of "))) for part in text.split(" and ")]
    sizes = [len(voters) for voters in server.configuration.voter_groups]
    return [size for _, size in told] == sizes and all(
        n >= count if at_least else n == count for n, (count, _) in zip(found, told, strict=True)
    )


def votes_elect(scene: Scene, name: str, term: str, voters: str, count: str) -> bool:
    votes = scene.votes(name)
    server = scene.after.servers[name]
    return (
        scene.leads(name, term)
        and set(re.findall(S, voters)) == votes.intersection(server.configuration.all_voters)
        and counts(count, server, votes)
    )


def pre_vote_decides(scene: Scene, voter: str, name: str, count: str, term: str) -> bool:
    server, votes = scene.after.servers[name], scene.votes(name, pre_vote=True)
    return (
        (server.role, server.current_term) == (Role.CANDIDATE, int(term))
        and voter in votes
        and counts(count, server, votes)
    )


def waited_in_vain(scene: Scene, client: str, server: str) -> bool:
    """Whether the client's previous request went to this server, and no reply to it has come."""
    replied_nums = set()
    for event in reversed(scene.trace[: scene.begin]):
        is_delivery = isinstance(event, ev.MessageDelivered)
        if is_delivery and (event.source, event.target) == (server, client):
            replied_nums.add(event.message.sequence_num)
        elif isinstance(event, ev.MessageSent) and event.source == client and not event.copy_of:
            return event.target == server and event.message.sequence_num not in replied_nums
    return False


def vote_arrives(scene: Scene, voter: str, what: str, name: str, count: str) -> bool:
    server = scene.after.servers[name]
    held = server.pre_votes if what == "pre-vote" else server.votes
    return (
        voter in held
        and counts(count, server, held)
        and not all(
            len(set(held) & set(voters)) >= majority(len(voters))
            for voters in server.configuration.voter_groups
        )
    )


def has_committed(scene: Scene, name: str, last: str, applies: str | None) -> bool:
    server = scene.after.servers[name]
    return (server.last_applied if applies else server.commit_index) >= int(last)


def commits(scene: Scene, count: str, last: str, name: str, applies: str | None) -> bool:
    holders = scene.holders(name, int(last))
    return has_committed(scene, name, last, applies) and counts(
        count, scene.before.servers[name], holders, at_least=True
    )


def waits_for_own_term(scene: Scene, count: str, index: str, name: str) -> bool:
    leader = scene.after.servers[name]
    is_waiting = (
        leader.commit_index < int(index) and _term(leader, int(index)) < leader.current_term
    )
    return is_waiting and counts(count, leader, scene.holders(name, int(index)), at_least=True)


def refuses_for_log(scene: Scene, voter: str, candidate: str, asked: str, own: str) -> bool:
    refusals = [
        place
        for place, event in enumerate(scene.events)
        if isinstance(event, ev.VoteDenied) and event.server == voter
    ]
    before = scene.trace.view_after(scene.begin + refusals[-1]).servers
    return candidate in before and asked != own and int(own) in before[voter].log.end


S, N, COUNT = r"(S\d+)", r"(\d+)", r"(\d+ of \d+(?: and \d+ of \d+)?)"
REFUSES_VOTE = rf"{S} refuses to (?:pre-)?vote for {S}"
CONFIRMED = rf"\w+ majorit\w+ \({COUNT}\) \w+ confirmed (?:entry |entries \d+–){N}"

CLAIMS: dict[str, Callable[..., object]] = {
    rf"{S} leads term {N}, with the votes of (.*): {COUNT}\.": votes_elect,
    rf"{S}'s pre-vote reaches {S}: {COUNT}\. \2 becomes a candidate in term {N}\.": (
        pre_vote_decides
    ),
    rf"(\S+) gets no answer from {S} in time, so it tries \S+\.": waited_in_vain,
    rf"{S}'s (pre-vote|vote) reaches {S}: {COUNT}\.": vote_arrives,
    rf"(?:{S} is the only voter and needs no other vote\. )?{S} leads term {N}\.": (
        lambda s, alone, name, term: (
            s.leads(name, term)
            and (alone is None or s.after.servers[name].configuration.all_voters == (name,))
        )
    ),
    rf"{S} votes for {S} in term {N}\..*": lambda s, name, whom, term: (
        s.after.servers[name].voted_for == whom and s.after.servers[name].current_term == int(term)
    ),
    rf"{S} learns from (\S+) that term {N} has begun, and steps down\.": lambda s, name, _, term: (
        s.before.servers[name].role is Role.LEADER
        and s.after.servers[name].role is not Role.LEADER
        and s.after.servers[name].current_term == int(term) > s.before.servers[name].current_term
    ),
    rf"No majority has answered {S} within an election timeout: it steps down\.": lambda s, name: (
        (s.before.servers[name].role, s.after.servers[name].role) == (Role.LEADER, Role.FOLLOWER)
        and s.before.servers[name].current_term == s.after.servers[name].current_term
    ),
    rf"{S} is no longer a voter and steps down\.": lambda s, name: (
        name not in s.after.servers[name].configuration.all_voters
    ),
    rf"{CONFIRMED}(?:, from \S+ own term)?, so {S} commits .*?((?:applies|skips) .*)?\.": commits,
    rf"{CONFIRMED}, but {S} can't commit it: it is from an older term\.": (waits_for_own_term),
    rf"{S}, the only voter, commits (?:entry |entries \d+–){N}.*\.": lambda s, name, last: (
        s.after.servers[name].commit_index == int(last)
    ),
    (
        rf"{S} (?:appends .* and )?learns(?: from S\d+)? that (?:entry |entries \d+–){N} \w+ "
        r"committed(, and (?:applies|skips) [\w ]+)?\."
    ): has_committed,
    (
        rf"{REFUSES_VOTE}: \2's last entry is from term {N}, "
        rf"and \1's from term {N}\."
    ): refuses_for_log,
    (
        rf"{REFUSES_VOTE}: \2's log ends at entry {N}, "
        rf"and \1's at entry {N}\."
    ): refuses_for_log,
    rf"{REFUSES_VOTE}: it has already voted for (S\d+|itself) in term {N}\.": (
        lambda s, name, _, whom, term: (
            s.after.servers[name].voted_for == (name if whom == "itself" else whom)
            and s.after.servers[name].current_term == int(term)
        )
    ),
    rf"{REFUSES_VOTE}: \1 is already in term {N}\.": (
        lambda s, name, _, term: s.after.servers[name].current_term == int(term)
    ),
    rf"{REFUSES_VOTE}: \1 is the leader\.": lambda s, name, _: (
        s.after.servers[name].role is Role.LEADER
    ),
    (
        rf"{REFUSES_VOTE}: \1 heard from {S} less than an "
        r"election timeout ago\."
    ): lambda s, name, _, leader: s.after.servers[name].leader == leader,
    rf"{S} refuses {S}'s AppendEntries: \1 lacks the preceding entry, at index {N}\.": (
        lambda s, name, _, index: s.before.servers[name].log.last_index < int(index)
    ),
    (
        rf"{S} refuses {S}'s AppendEntries: the preceding entry, at index {N}, "
        r"has a different term on \1\."
    ): lambda s, name, _, index: _term(s.before.servers[name], int(index)) > 0,
    rf"{S} refuses {S}'s AppendEntries: \2 sent it in term {N}, and \1 is in term {N}\.": (
        lambda s, name, _, old, term: int(old) < int(term) == s.after.servers[name].current_term
    ),
    rf"{S} deletes (?:entry |entries \d+–){N}(?:: its log conflicts with leader {S}'s)?\.": (
        lambda s, name, last, leader: (
            s.before.servers[name].log.last_index == int(last)
            and leader in (None, s.after.servers[name].leader)
        )
    ),
    rf"{S}(?:, the leader of term {N},)? crashes\. Its disk keeps .*\.": lambda s, name, term: (
        not s.after.servers[name].alive
        and (s.before.servers[name].role is Role.LEADER) == (term is not None)
    ),
    rf"The process of {S}(?:, the leader of term {N},)? ends\. .*\.": lambda s, name, term: (
        s.has(ev.Crashed, server=name, power_loss=False)
        and (s.before.servers[name].role is Role.LEADER) == (term is not None)
    ),
    rf"{S} restarts as a follower\. Its disk kept term {N} and .*\.": lambda s, name, term: (
        s.after.servers[name].alive and s.has(ev.Restarted, server=name, current_term=int(term))
    ),
    rf"{S}'s (\S+) to (\S+) is lost: the link is cut\.": lambda s, source, _, target: any(
        not s.before.links[pair].up
        for pair in ((source, target), (target, source))
        if pair in s.before.links
    ),
    rf"{S}'s (\S+) to (\S+) is lost: the link was cut when it was sent\.": (
        lambda s, source, _, target: s.was_cut(source, target)
    ),
    r"(\S+)'s (\S+) to (\S+) is lost: the link loses some messages\.": (
        lambda s, source, _, target: (
            s.before.links.get((source, target), s.before.config.healthy_link).loss > 0
        )
    ),
    rf"(\S+)'s (\S+) to {S} is lost: \3 is down\.": lambda s, _, _what, name: (
        not s.before.servers[name].alive
    ),
    rf"{S} replaces its log up to entry {N} with a snapshot\.": lambda s, name, last: (
        s.after.servers[name].log.base_index >= int(last)
    ),
    rf"{S} installs (?:S\d+'s|a) snapshot: the store as it was after entry {N}\.": (
        lambda s, name, last: s.after.servers[name].last_applied >= int(last)
    ),
    rf"{S} has stored entry {N}, and tells {S}\.": lambda s, name, last, _: (
        s.after.servers[name].synced_index >= int(last)
    ),
    rf"{S} is cut off from all other servers\. .*": lambda s, name: (
        not any(
            link.up
            for (source, target), link in s.after.links.items()
            if name in (source, target) and source[0] == target[0] == "S"
        )
    ),
    r"All servers can reach each other again\.|All links work again: .*": lambda s: all(
        link.up for link in s.after.links.values()
    ),
    r"The network is split: (.*)\. Only a majority can elect a leader\.": lambda s, sides: all(
        not s.after.links[one, other].up
        for side in sides.split(" | ")
        for one in side.split()
        for other in s.after.servers
        if other not in side.split() and one in s.after.servers
    ),
    rf"{S} learns that {S} leads term {N}\.": lambda s, name, leader, term: (
        (s.after.servers[name].leader, s.after.servers[name].current_term) == (leader, int(term))
    ),
    rf"{S} learns that {S}'s log matches its own up to entry {N}\.": (
        lambda s, name, follower, last: s.has(
            ev.ProgressChanged, server=name, follower=follower, match_index=int(last)
        )
    ),
    (
        rf"For {S}, the (?:voters are|only voter is) now "
        r"(.*?)(?:; .* (?:is a learner|are learners))?\."
    ): (
        lambda s, name, voters: (
            list(s.after.servers[name].configuration.voters) == re.findall(S, voters)
        )
    ),
}
"""By form of the sentence: whether it is true.

Sentences that no pattern matches say only what a single event says.
"""


def claims_of(text: str) -> list[tuple[str, tuple[str, ...]]]:
    """The forms that the sentence has, and the words in them."""
    sentence = re.sub(
        r"(?: (?:Just before:|At the same time:|Also,) .*)? (?:§[\d.]+|Thesis [\d.]+|Figure 2)$",
        "",
        text,
    )
    found = ((form, re.fullmatch(form, sentence)) for form in CLAIMS)
    return [(form, match.groups()) for form, match in found if match]


def is_true(text: str, trace: Trace, at_ms: float) -> bool:
    """Whether all that the sentence claims is so."""
    scene = Scene(trace, at_ms)
    return all(CLAIMS[form](scene, *words) for form, words in claims_of(text))
