"""Summarises the messages of a run that is stuck or sends too much, as sentences for a report.

An opaque message comes from a Raft with its own message format. The lab knows only its label and
the fields that its author gave it.
"""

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
"""The fewest failed requests that count as a stall. Fewer may be a coincidence."""

MAX_KINDS = 3
"""How many kinds of messages a summary lists: enough for a request, a success and a refusal."""


def join_sentences(*sentences: str) -> str:
    """Join the sentences that are not empty."""
    return ". ".join(filter(None, sentences))


def _sends_among(events: Iterable[Event], servers: Collection[ServerId]) -> Iterator[MessageSent]:
    """Select the messages between these servers, without the duplicates that the network made."""
    originals = (event for event in events if type(event) is MessageSent and not event.copy_of)
    return (send for send in originals if send.source in servers and send.target in servers)


def repeated_exchange(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """Describe the most frequent message, and the most frequent one in the opposite direction."""
    counts = Counter(
        (send.source, send.target, quoted(send.message)) for send in _sends_among(events, servers)
    )
    clauses: dict[tuple[Address, Address], str] = {}
    for (source, target, message), count in counts.most_common():
        is_most_frequent = not clauses
        is_opposite = (target, source) in clauses
        if is_most_frequent or is_opposite:
            text = f"{source} sent {target} {message} {counted(count, 'time')}"
            clauses.setdefault((source, target), text)
    return ", and ".join(clauses.values())


def last_received(events: Sequence[Event], server: ServerId) -> str:
    """Describe the last message that reached this server; "" if none has since it started.

    The server may have put it aside, or acted on a timer, so the sentence claims only the arrival.
    """
    for event in reversed(events):
        if type(event) is Restarted and event.server == server:
            break
        if type(event) is MessageDelivered and event.target == server:
            description = (
                "a command" if type(event.message) is ClientRequest else quoted(event.message)
            )
            if ago_ms := round(events[-1].at_ms - event.at_ms, 1):
                return (
                    f"{server} had last received {description} from {event.source}, "
                    f"{ago_ms} ms earlier"
                )
            return f"{server} had just received {description} from {event.source}"
    return ""


def repeated_entry(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """Describe the entry that one server sent most often to another; "" if none was sent."""
    carriers: dict[tuple[Address, Address, int], list[AppendEntries]] = defaultdict(list)
    for send in _sends_among(events, servers):
        message = send.message
        if type(message) is AppendEntries:
            for offset in range(1, len(message.entries) + 1):
                carriers[send.source, send.target, message.prev_log_index + offset].append(message)
    if not carriers:
        return ""
    source, target, index = max(carriers, key=lambda key: len(carriers[key]))
    messages = carriers[source, target, index]
    return (
        f"{source} sent {target} entry {index} in {counted(len(messages), 'message')}, most "
        f"recently in {quoted(messages[-1])}"
    )


def opaque_entries(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """Say how many entries the busiest link carried in opaque messages; "" if that is unknown."""
    carriers: dict[tuple[Address, Address], list[Opaque]] = defaultdict(list)
    for send in _sends_among(events, servers):
        if type(send.message) is Opaque and entry_count(send.message):
            carriers[send.source, send.target].append(send.message)
    totals = {link: sum(map(entry_count, messages)) for link, messages in carriers.items()}
    if not totals:
        return ""
    link = max(totals, key=totals.__getitem__)
    source, target = link
    return (
        f"{source} sent {target} {totals[link]:,} entries in "
        f"{counted(len(carriers[link]), 'message')}; the longest was "
        f"{quoted(max(carriers[link], key=entry_count))}"
    )


def opaque_tally(events: Iterable[Event], servers: Collection[ServerId]) -> str:
    """Describe the commonest opaque messages, grouped by label and by flags like VoteGranted."""
    kinds: dict[tuple[str, ...], list[Opaque]] = defaultdict(list)
    for send in _sends_among(events, servers):
        if type(send.message) is Opaque:
            flags = (name for name, value in send.message.fields.items() if value is True)
            kinds[send.message.label, *flags].append(send.message)
    commonest_kinds = sorted(kinds.values(), key=len, reverse=True)[:MAX_KINDS]
    clauses = [
        f"{counted(len(messages), 'message')} like {quoted(messages[-1])}"
        for messages in commonest_kinds
    ]
    names = ", ".join(sorted(servers))
    if not clauses:
        return f"there was no traffic among {names}"
    return f"the traffic among {names} was {', and '.join(clauses)}"


def who_stalls(
    events: Sequence[Event], view: ClusterView, group: Sequence[ServerId], leader: ServerView | None
) -> str:
    """Say which server of the group is silent or refuses every request; "" if none does.

    Args:
        events: The part of the run to examine.
        view: The cluster after those events.
        group: The servers that can reach each other.
        leader: The group's leader, if it has one.
    """
    # Both `requests` and `replies` are keyed by the requester and the server that it asked.
    requests: dict[tuple[Address, Address], list[Message]] = defaultdict(list)
    for event in events:
        if type(event) is MessageDelivered and isinstance(event.message, REQUESTS):
            requests[event.source, event.target].append(event.message)
    replies: dict[tuple[Address, Address], list[Message]] = defaultdict(list)
    request_targets: dict[Address, set[Address]] = defaultdict(set)
    for send in _sends_among(events, group):
        if isinstance(send.message, REQUESTS):
            request_targets[send.source].add(send.target)
        else:
            replies[send.target, send.source].append(send.message)
    if leader:
        neglected_servers = [
            name for name in group if name not in (leader.id, *request_targets[leader.id])
        ]
        silence = (
            f"{leader.id} has sent no request to {join_with_and(neglected_servers)}"
            if neglected_servers
            else ""
        )
    else:
        silent_servers = [name for name in group if not request_targets[name]]
        silence = clause(silent_servers, "has not asked for votes") if silent_servers else ""
    stalls = (
        _stall(requester, view.servers[name], requests[requester, name], replies[requester, name])
        for requester in ([leader.id] if leader else group)
        for name in group
    )
    first_stall = next(filter(None, stalls), "")
    return ", and ".join(filter(None, (silence, first_stall)))


def _stall(
    requester: ServerId, server: ServerView, requests: list[Message], replies: list[Message]
) -> str:
    """Say that the server has accepted none of many requests; "" if that is not so."""
    success_fields = "vote_granted", "success", "installed"
    has_accepted = any(
        getattr(reply, field, False) for reply in replies for field in success_fields
    )
    if len(requests) < MIN_REQUESTS or has_accepted:
        return ""
    last_term, last_index = server.log.end
    return (
        f"{server.id} has {'accepted' if replies else 'answered'} none of {len(requests):,} "
        f"requests from {requester}. The latest was {quoted(requests[-1])}; {server.id} reports "
        f"term {server.current_term} and votedFor {server.voted_for or 'none'}, and its log ends "
        f"at index {last_index} with term {last_term}"
    )
