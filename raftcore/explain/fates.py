"""Decides the fate of a log entry: whether it can still be lost, and what became of its command.

The lab sees all servers and their past, so it can answer before any server knows. The answers
assume Raft's own rules and disks that keep synced data. Otherwise it only says what was lost.

`view.entry_history` is that record of the past, or None if the lab makes no claim. An entry is
identified by its index and term. A "holder" is a server whose log has the entry.
"""

from enum import StrEnum

from raftcore._support.last_call import cache_last_call
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.arguments.scalars import int_argument
from raftcore.errors import ConfigError, ServerNotFound
from raftcore.explain.connectivity import has_enough_support, voters_for
from raftcore.explain.eligible_leaders import has_quorum_from
from raftcore.facts.logs import has_entry, holds
from raftcore.trace.view import ClusterView, ServerView, require_view
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.wording import join_with_and

MAX_NAMED_SERVERS = 3
"""A sentence names at most this many servers that hold an entry, and counts them otherwise."""


class Fate(StrEnum):
    """What has become of a log entry, or will.

    Attributes:
        COMMITTED: Some server has committed it.
        SAFE: No server has committed it in this run, but every later leader has it. An entry is
            safe once a quorum has saved it during the entry's own term, and so are the entries
            before it (thesis, appendix B). It is also safe if all servers have confirmed it to one
            leader, or if the run started with logs that let no server win without it.
        OPEN: It is not known to be safe, but a server that has it could still win an election.
        WILL_BE_OVERWRITTEN: It conflicts with a safe entry, so it will never be committed.
        SKIPPED: It is committed, but was not carried out: its session had already seen that command
            or a later one (thesis 6.3).
        LOST: It was committed, but the cluster has gone on without it. This takes a disk that
            forgets, or a wrong rule.
    """

    COMMITTED = "committed"
    SAFE = "safe"
    OPEN = "open"
    WILL_BE_OVERWRITTEN = "will be overwritten"
    SKIPPED = "skipped"
    LOST = "lost"


@public_function
def entry_fate(view: ClusterView, server: ServerId, index: Index) -> Fate | None:
    """The fate of an entry in a server's log.

    Args:
        view: The state of the cluster, such as `cluster.view`.
        server: Whose log to look at.
        index: The entry's index. The first entry has index 1.

    Returns:
        The fate, or None if the lab makes no claim. With custom rules or live servers, and once a
        disk has lied, was damaged or was wiped, the only fate is LOST. Other Rafts have none.
        The result is also None, rather than OPEN, in two cases: no server with the entry could win
        an election now; or the entry was in the initial logs, and every server that could win has
        it.

    Raises:
        ServerNotFound: The server is not in this cluster.
        ConfigError: The log has no such entry, or `view` is not a view.
    """
    holder, index = _validate_entry(view, server, index)
    if view.commit_record.is_lost(holder.log, index):
        return Fate.LOST
    history = view.entry_history
    if history is None:
        return None
    is_compacted = index <= holder.log.base_index
    term = 0 if is_compacted else holder.log.term_at(index)
    if is_compacted or _is_safe(view, index, term):
        if index in history.skipped:
            return Fate.SKIPPED
        return Fate.COMMITTED if index <= history.commit_index else Fate.SAFE
    # Terms never decrease along a log, so this entry can't come after the last safe one.
    if term < history.safe_term:
        return Fate.WILL_BE_OVERWRITTEN
    is_from_initial_logs = term <= history.given_term
    if is_from_initial_logs and not _electable_non_holders(view, index, term):
        return None
    return Fate.OPEN if _electable_holders(view, index, term) else None


@public_function
def committed_as(view: ClusterView, server: ServerId, index: Index) -> Index | None:
    """Where the command of an entry took effect, if that entry will be overwritten or was skipped.

    The arguments and errors are those of `entry_fate`.

    Returns:
        The index of the committed entry with the same command of the same client. None for other
        fates, and if the lab knows of no such entry.
    """
    fate = entry_fate(view, server, index)
    history = view.entry_history
    if history is None or fate not in (Fate.WILL_BE_OVERWRITTEN, Fate.SKIPPED):
        return None
    log = view.servers[server].log
    if index <= log.base_index:
        return None
    return history.index_of(log[index].client_id, log[index].sequence_num)


@public_function
def fate_text(view: ClusterView, server: ServerId, index: Index) -> str:
    """The fate of an entry in one or two short sentences; "" if the lab makes no claim.

    The arguments and errors are those of `entry_fate`.
    """
    return fate_wordings(view, server, index)[0]


def fate_wordings(view: ClusterView, server: ServerId, index: Index) -> list[str]:
    """The text of `fate_text`, followed by ever shorter versions for views with little room."""
    fate = entry_fate(view, server, index)
    holder = view.servers[server]
    match fate:
        case None:
            return [""]
        case Fate.COMMITTED | Fate.SAFE:
            return [*_safe_texts(view, holder, index, fate), f"Entry {index} is {fate}."]
        case Fate.OPEN:
            return _open_texts(view, holder, index)
        case Fate.WILL_BE_OVERWRITTEN:
            return [*_overwritten_texts(view, holder, index), f"{server} will lose entry {index}."]
        case Fate.LOST:
            return [f"{server}'s entry {index} was committed, but the cluster went on without it."]
        case Fate.SKIPPED:
            return [_skipped_text(view, holder, index), f"Entry {index} was skipped as a repeat."]


def server_named(view: ClusterView, name: object) -> ServerView:
    """The server that a user has named. Raises ServerNotFound."""
    if not (isinstance(name, str) and name in view.servers):
        raise ServerNotFound(
            f"there is no server {short_repr(name)}; the servers are {', '.join(view.servers)}"
        )
    return view.servers[name]


def _validate_entry(view: ClusterView, server: object, index: object) -> tuple[ServerView, Index]:
    """Validate the arguments of `entry_fate`, and return the server and the index."""
    require_view(view)
    holder = server_named(view, server)
    valid_index = int_argument("index", index)
    if valid_index is None or not 1 <= valid_index <= holder.log.last_index:
        raise ConfigError(
            f"there is no entry {short_repr(index)}: the first entry has index 1, and the log of "
            f"{server} ends at {holder.log.last_index}"
        )
    return holder, valid_index


def _is_safe(view: ClusterView, index: Index, term: Term) -> bool:
    history = view.entry_history
    # `safe_ends` maps a term to the index of its last safe entry.
    return history is not None and index <= history.safe_ends.get(term, 0)


def _holds(server: ServerView, index: Index, term: Term) -> bool:
    """Whether the log has this uncommitted entry, which no snapshot can cover."""
    return holds(server.log, index) and has_entry(server.log, index, term)


@cache_last_call
def _electable_servers(view: ClusterView) -> tuple[ServerView, ...]:
    """The servers whose logs a quorum would find up to date, once all faults are repaired."""
    servers = view.servers.values()
    return tuple(server for server in servers if has_quorum_from(server, voters_for(view, server)))


def _electable_holders(view: ClusterView, index: Index, term: Term) -> list[ServerView]:
    """The electable servers that have this entry."""
    return [server for server in _electable_servers(view) if _holds(server, index, term)]


def _electable_non_holders(view: ClusterView, index: Index, term: Term) -> list[ServerView]:
    """The electable servers that lack this entry."""
    return [server for server in _electable_servers(view) if not _holds(server, index, term)]


def _strongest_rival(view: ClusterView, index: Index, term: Term) -> ServerView | None:
    """The electable server without this entry that is closest to overwriting it."""

    def strength(server: ServerView) -> tuple[bool, bool, bool]:
        return _is_new_leader(view, server, term), _can_win_now(view, server), server.alive

    return max(_electable_non_holders(view, index, term), key=strength, default=None)


def _is_new_leader(view: ClusterView, server: ServerView, term: Term) -> bool:
    """Whether the server is the latest leader, and was elected after this term."""
    return server is view.latest_leader and server.current_term > term


def _can_win_now(view: ClusterView, server: ServerView) -> bool:
    return server not in view.leaders and has_enough_support(view, server)


def may_have_lost(server: ServerView, index: Index) -> bool:
    """Whether the server has crashed before it synced this entry."""
    return not server.alive and index > server.synced_index


# ---- sentences


def open_note(view: ClusterView, index: Index, term: Term) -> str:
    """Why an entry is open, in a few words."""
    if rival := _strongest_rival(view, index, term):
        if _is_new_leader(view, rival, term):
            return f"not safe, leader {rival.id} lacks it"
        if _can_win_now(view, rival):
            return f"can be lost if {rival.id} wins"
        return f"not safe, {rival.id} lacks it"
    for server in view.servers.values():
        if _holds(server, index, term) and index > server.synced_index:
            return f"not yet synced on {server.id}"
    return "no quorum saved it in its term"


def _safe_texts(view: ClusterView, holder: ServerView, index: Index, fate: Fate) -> list[str]:
    if any(server.alive and server.commit_index >= index for server in view.servers.values()):
        if holder.commit_index >= index:
            unaware_clause = ""
        else:
            unaware_clause = f", though {holder.id} doesn't know it yet"
        return [f"Entry {index} is committed{unaware_clause}."]
    opening = f"Entry {index} is {fate}"
    if fate is Fate.COMMITTED:
        caveat = "though commitIndex was lost in a crash"
    else:
        opening += " (it can't be lost)"
        caveat = "though no server knows that yet"
    return [
        f"{opening}, {caveat}. Only a server with this entry can win (§5.4.1).",
        f"{opening}, {caveat}.",
        f"Entry {index} is {fate}: it can't be lost.",
    ]


def _open_texts(view: ClusterView, holder: ServerView, index: Index) -> list[str]:
    term = holder.log.term_at(index)
    rival = _strongest_rival(view, index, term)
    # Without a rival, every later leader may be bound to have the entry already.
    name = f"{holder.id}'s entry {index}"
    lack = "lacks it"
    if rival and holds(rival.log, index):
        name += f" of term {term}"
        lack = f"has one of term {rival.log.term_at(index)}"
    opening = f"{name} is not {'safe' if rival else 'committed'} yet"
    if may_have_lost(holder, index):
        # the view does not say whether the power failed or only the process ended
        reasons = ["it was not synced"]
    elif rival is None:
        reasons = [f"no quorum has saved it during term {term}"]
    elif _is_new_leader(view, rival, term):
        reasons = [f"{rival.id}, the new leader, {lack}"]
    else:
        condition = _winning_condition(view, rival)
        reasons = [
            f"{rival.id} {lack}, and could overwrite it {condition}",
            f"{rival.id} could overwrite it {condition}",
            f"{rival.id} could overwrite it",
        ]
    return [*(f"{opening}: {reason}." for reason in reasons), f"{opening}."]


def _winning_condition(view: ClusterView, server: ServerView) -> str:
    """What must happen before an electable server leads a new term."""
    if not server.alive:
        return "if restarted and elected"
    if server.paused:
        return "if resumed and elected"
    if not has_enough_support(view, server):
        return "if elected once the faults end"
    return "if elected again" if server in view.leaders else "if elected"


def _overwritten_texts(view: ClusterView, holder: ServerView, index: Index) -> list[str]:
    opening = f"{holder.id}'s entry {index} will never be committed"
    if may_have_lost(holder, index):
        return [f"{opening}. It was not synced, so the crash may have lost it.", f"{opening}."]
    members = view.configuration.members
    if holder.id not in members:  # No leader may ever send it entries again.
        return [f"{opening}."]
    entry = holder.log[index]
    names = [
        server.id
        for server in view.servers.values()
        if server.id in members
        and _holds(server, index, entry.term)
        and not may_have_lost(server, index)
    ]
    holders = join_with_and(names) if len(names) <= MAX_NAMED_SERVERS else f"{len(names)} servers"
    if len(names) == 1:
        text = f"{holders}'s entry {index} will be overwritten."
    else:
        text = f"Entry {index} will be overwritten on {holders}."
    client = entry.client_id
    if committed_index := committed_as(view, holder.id, index):
        if _is_safe(view, committed_index, entry.term):  # the other copy came first
            return [
                f"{text} It repeats {client}'s command, committed at index {committed_index}.",
                text,
            ]
        place = "in its place" if committed_index == index else f"at index {committed_index}"
        return [
            f"{text} {client}'s retry was committed {place}.",
            f"{holders} will lose entry {index}; {client}'s retry was committed.",
            f"{holders} will lose entry {index}, but a retry worked.",
            text,
        ]
    pending_operation = view.pending.get(client)
    if pending_operation and pending_operation.sequence_num == entry.sequence_num:
        return [f"{text} {client} is still waiting for an answer.", text]
    return [text]


def _skipped_text(view: ClusterView, holder: ServerView, index: Index) -> str:
    if committed_index := committed_as(view, holder.id, index):
        client = holder.log[index].client_id
        return (
            f"Entry {index} was skipped: "
            f"{client}'s command was carried out as entry {committed_index}."
        )
    return f"Entry {index} was skipped: its session had already seen this command or a later one."
