"""Which servers are running and can reach each other, and the clauses that describe this."""

from collections.abc import Callable, Collection, Container, Iterable, Sequence
from itertools import groupby

from raftcore.checks.format import join_with_and
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import groups_without_majority, is_quorum, majority

PLURALS = {"is": "are", "has": "have", "holds": "hold", "does": "do"}
"""Plural forms by the first word of a predicate; past-tense verbs don't change."""


def clause(names: Collection[str], predicate: str) -> str:
    """A clause with one or more servers as its subject.

    >>> clause(["S1"], "has crashed"), clause(["S1", "S2"], "has crashed")
    ('S1 has crashed', 'S1 and S2 have crashed')
    """
    verb, _, rest = predicate.partition(" ")
    return f"{join_with_and(names)} {verb if len(names) == 1 else PLURALS.get(verb, verb)} {rest}"


def clauses_by_server(names: Iterable[ServerId], predicate_of: Callable[[ServerId], str]) -> str:
    """One clause for each distinct predicate, with all servers that share it.

    >>> clauses_by_server(
    ...     ["S1", "S2", "S3"], lambda name: "is paused" if name == "S2" else "has crashed"
    ... )
    'S1 and S3 have crashed, and S2 is paused'
    """
    ordered = sorted(names, key=lambda name: (predicate_of(name), name))
    *most, last = [
        clause(list(group), predicate) for predicate, group in groupby(ordered, key=predicate_of)
    ]
    return f"{', '.join(most)}, and {last}" if most else last


def is_running(server: ServerView) -> bool:
    return server.alive and not server.paused


def why_stopped(server: ServerView) -> str:
    """Why a server does nothing, as a predicate; "" if it runs."""
    if server.halted:
        return "has halted after a disk error"
    if not server.alive:
        return "has crashed"
    return "is paused" if server.paused else ""


def paused_prefix(server: ServerView) -> str:
    """The beginning of a sentence about a leader that is paused; "" if it runs."""
    return f"{server.id} is paused. " if server.paused else ""


def why_unreachable(view: ClusterView, server: ServerView, peer: ServerId) -> str:
    """Why `peer` can't reply to `server`, as a phrase to follow its name; "" if it can."""
    request_cut_ms = view.cut_ms.get((server.id, peer))
    reply_cut_ms = view.cut_ms.get((peer, server.id))
    if why_stopped(view.servers[peer]):
        return why_stopped(view.servers[peer])
    if request_cut_ms is not None and reply_cut_ms is not None:
        return (
            f"has been cut off from {server.id} since {max(request_cut_ms, reply_cut_ms):,.0f} ms"
        )
    if request_cut_ms is not None:
        return f"has received nothing from {server.id} since {request_cut_ms:,.0f} ms (cut link)"
    return (
        f"has been unable to reach {server.id} since {reply_cut_ms:,.0f} ms (cut link)"
        if reply_cut_ms is not None
        else ""
    )


def reachable_voters(
    view: ClusterView, server: ServerView, configuration: Configuration
) -> list[ServerId]:
    """The voters that can answer a server's requests, and the server itself."""
    return [
        name
        for name in configuration.all_voters
        if name == server.id or not why_unreachable(view, server, name)
    ]


def somebody_can_win(view: ClusterView) -> bool:
    """Whether a running server can be elected while links and servers stay as they are."""
    return any(has_enough_support(view, server) for server in view.servers.values())


def has_enough_support(view: ClusterView, server: ServerView) -> bool:
    """Whether a quorum that the server reaches would vote for it, with the logs as they are now.

    Each server counts votes by the latest configuration in its own log (§6).
    """
    configuration = server.configuration
    voters = [
        name
        for name in reachable_voters(view, server, configuration)
        if view.servers[name].log.end <= server.log.end  # §5.4.1
    ]
    return (
        is_running(server)
        and server.id in configuration.all_voters
        and is_quorum(configuration, voters)
    )


def missing_voters(configuration: Configuration, agreeing: Collection[ServerId]) -> list[ServerId]:
    """The voters that have not agreed, in each group that still lacks a majority (§6)."""
    groups = groups_without_majority(configuration, agreeing)
    return [
        name
        for name in configuration.all_voters
        if name not in agreeing and any(name in voters for voters in groups)
    ]


def majority_needed(configuration: Configuration) -> str:
    """The size of a quorum as text, such as "3 of 5"; both groups if it is joint (§6)."""
    groups = configuration.voter_groups
    counts = [f"{majority(len(voters))} of {len(voters)}" for voters in groups]
    if len(groups) < 2:
        return counts[0] if counts else "a configuration"
    return " and ".join(
        f"{count} ({' '.join(voters)})" for count, voters in zip(counts, groups, strict=True)
    )


def connected_groups(
    servers: Sequence[ServerId], cuts: Container[tuple[Address, Address]]
) -> list[list[ServerId]]:
    """The servers in groups between which every link is cut in both directions.

    >>> connected_groups(
    ...     ["S1", "S2", "S3"], {("S1", "S2"), ("S2", "S1"), ("S3", "S2"), ("S2", "S3")}
    ... )
    [['S1', 'S3'], ['S2']]
    """
    groups: list[list[ServerId]] = []
    for server in servers:
        linked = [
            group
            for group in groups
            if any((server, other) not in cuts or (other, server) not in cuts for other in group)
        ]
        groups = [
            *(group for group in groups if group not in linked),
            [*(other for group in linked for other in group), server],
        ]
    return sorted(sorted(group, key=servers.index) for group in groups)
