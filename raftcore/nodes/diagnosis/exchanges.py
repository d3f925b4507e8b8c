"""What the messages between servers show about a run that is stuck, or that sends too much."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence

from raftcore.explain.connectivity import clause
from raftcore.nodes.message_format import quoted
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.events import Event, MessageDelivered, MessageSent, Restarted
from raftcore.vocabulary.extension_messages import InstallSnapshot, PreVote
from raftcore.vocabulary.messages import AppendEntries, ClientRequest, Message, Opaque, RequestVote
from raftcore.vocabulary.opaque_notes import entry_count
from raftcore.vocabulary.wording import counted, join_with_and

REQUESTS = RequestVote, PreVote, AppendEntries, InstallSnapshot

MIN_REQUESTS = 3
"""Fewer requests without an answer, or refused in a row, may be a coincidence."""

MAX_KINDS = 3
"""Enough for a request, its acceptance and its refusal."""


def join_sentences(*sentences: str) -> str:
    """Join the sentences that are not empty."""
    return ". ".join(filter(None, sentences))


def _sent(events: Iterable[Event], servers: Collection[ServerId]) -> Iterator[MessageSent]:
    """What these servers sent each other, without the copies that the network made."""
    originals = (event for event in events if type(event) is MessageSent and not event.copy_of)
    return (sent for sent in originals if sent.source in servers and sent.target in servers)


def repeated_exchange(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """The most frequent message, and the most frequent one in the other direction."""
    counts = Counter(
        (sent.source, sent.target, quoted(sent.message)) for sent in _sent(events, servers)
    )
    clauses: dict[tuple[Address, Address], str] = {}
    for (source, target, message), count in counts.most_common():
        if not clauses or (target, source) in clauses:
            text = f"{source} sent {target} {message} {counted(count, 'time')}"
            clauses.setdefault((source, target), text)
    return ", and ".join(clauses.values())


def last_received(events: Sequence[Event], server: ServerId) -> str:
    """The last message that reached this server before the last event; "" if none since its start.

    The server may have put it aside, or acted on a timer, so the sentence claims only the arrival.
    """
    for event in reversed(events):
        if type(event) is Restarted and event.server == server:
            break
        if type(event) is MessageDelivered and event.target == server:
            what = "a command" if type(event.message) is ClientRequest else quoted(event.message)
            if ago_ms := round(events[-1].at_ms - event.at_ms, 1):
                return f"{server} had last received {what} from {event.source}, {ago_ms} ms earlier"
            return f"{server} had just received {what} from {event.source}"
    return ""


def repeated_entry(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """The entry that one server sent most often to another; "" if none was sent."""
    carriers: dict[tuple[Address, Address, int], list[AppendEntries]] = defaultdict(list)
    for sent in _sent(events, servers):
        message = sent.message
        if type(message) is AppendEntries:
            for place in range(1, len(message.entries) + 1):
                carriers[sent.source, sent.target, message.prev_log_index + place].append(message)
    if not carriers:
        return ""
    (source, target, index), messages = max(carriers.items(), key=lambda item: len(item[1]))
    return (
        f"{source} sent {target} entry {index} in {counted(len(messages), 'message')}, most "
        f"recently in {quoted(messages[-1])}"
    )


def opaque_entries(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """How many entries the busiest link has carried in opaque messages; "" if that is unknown."""
    carriers: dict[tuple[Address, Address], list[Opaque]] = defaultdict(list)
    for sent in _sent(events, servers):
        if type(sent.message) is Opaque and entry_count(sent.message):
            carriers[sent.source, sent.target].append(sent.message)
    totals = {link: sum(map(entry_count, messages)) for link, messages in carriers.items()}
    if not totals:
        return ""
    source, target = link = max(totals, key=totals.__getitem__)
    return (
        f"{source} sent {target} {totals[link]:,} entries in "
        f"{counted(len(carriers[link]), 'message')}; the longest was "
        f"{quoted(max(carriers[link], key=entry_count))}"
    )


def opaque_tally(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """The most frequent kinds of opaque messages, by label and by flags such as VoteGranted."""
    kinds: dict[tuple[str, ...], list[Opaque]] = defaultdict(list)
    for sent in _sent(events, servers):
        if type(sent.message) is Opaque:
            flags = (name for name, value in sent.message.fields.items() if value is True)
            kinds[sent.message.label, *flags].append(sent.message)
    frequent = sorted(kinds.values(), key=len, reverse=True)[:MAX_KINDS]
    clauses = [f"{counted(len(same), 'message')} like {quoted(same[-1])}" for same in frequent]
    names = ", ".join(sorted(servers))
    if not clauses:
        return f"there was no traffic among {names}"
    return f"the traffic among {names} was {', and '.join(clauses)}"


def who_stalls(
    events: Sequence[Event], view: ClusterView, group: Sequence[ServerId], leader: ServerView | None
) -> str:
    """Which of these servers is silent in these events, or refuses everything; "" if none is.

    view: the cluster after the events. leader: that of the group.
    """
    requests: dict[tuple[Address, Address], list[Message]] = defaultdict(list)
    for event in events:
        if type(event) is MessageDelivered and isinstance(event.message, REQUESTS):
            requests[event.source, event.target].append(event.message)
    replies: dict[tuple[Address, Address], list[Message]] = defaultdict(list)
    asked: dict[Address, set[Address]] = defaultdict(set)
    for sent in _sent(events, group):
        if isinstance(sent.message, REQUESTS):
            asked[sent.source].add(sent.target)
        else:
            replies[sent.target, sent.source].append(sent.message)
    if leader:
        left_out = [name for name in group if name not in (leader.id, *asked[leader.id])]
        idle = f"{leader.id} has sent no request to {join_with_and(left_out)}" if left_out else ""
    else:
        passive = [name for name in group if not asked[name]]
        idle = clause(passive, "has not asked for votes") if passive else ""
    stalls = (
        _stall(asker, view.servers[name], requests[asker, name], replies[asker, name])
        for asker in ([leader.id] if leader else group)
        for name in group
    )
    first_stall = next(filter(None, stalls), "")
    return ", and ".join(filter(None, (idle, first_stall)))


def _stall(
    asker: ServerId, server: ServerView, requests: list[Message], replies: list[Message]
) -> str:
    """Say that the server has accepted none of the asker's many requests; "" if that is not so."""
    success_fields = "vote_granted", "success", "installed"
    has_accepted = any(
        getattr(reply, field, False) for reply in replies for field in success_fields
    )
    if len(requests) < MIN_REQUESTS or has_accepted:
        return ""
    last_term, last_index = server.log.end
    return (
        f"{server.id} has {'accepted' if replies else 'answered'} none of {len(requests):,} "
        f"requests from {asker}. The latest was {quoted(requests[-1])}; {server.id} reports term "
        f"{server.current_term} and votedFor {server.voted_for or 'none'}, and its log ends at "
        f"index {last_index} with term {last_term}"
    )
