"""What a wait needs, and what can stand in its way. `answer.py` puts obstacles into words."""

from collections.abc import Iterable
from enum import Enum, auto

from msgspec import Struct

from raftcore.facts.reach import is_running, problem_between
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Address, Index, ServerId
from raftcore.vocabulary.connection import LinkProblem


class Need(Enum):
    """What a wait still needs from a majority."""

    NOTHING = auto()
    HEARTBEATS = auto()
    COMMIT = auto()


class Wait(Struct, frozen=True):
    """What it takes to end a wait.

    Attributes:
        need: What a majority must still do.
        parties: The clients and servers that must exchange messages with the leader.
        servers: Those that can end the wait even if they no longer reach a majority, such as a
            server whose answer is on its way. They take the leader's place.
        index: The entry that must be committed, or 0 if there is none yet.
    """

    need: Need
    parties: tuple[Address, ...] = ()
    servers: tuple[ServerId, ...] = ()
    index: Index = 0


class Kind(Enum):
    """The kinds of obstacles. The first two can block a wait, and the others prolong it."""

    STOPPED = auto()
    DISCONNECTED = auto()

    SLOW_DISK = auto()
    SLOW_LINK = auto()
    LOSSY_LINK = auto()
    LOSSY_NETWORK = auto()
    WRONG_CLOCK = auto()
    CATCH_UP = auto()
    BANDWIDTH = auto()
    QUEUE = auto()
    DATA_QUEUE = auto()  # a send queue that heartbeats overtake
    REMOVED_CANDIDATE = auto()
    DISCONNECTED_CANDIDATE = auto()
    DEAF_CANDIDATE = auto()
    REMOVED_LEADER = auto()
    LATER_TERM = auto()
    TRANSFER = auto()
    ELECTION_TIMING = auto()
    REGION_TIMING = auto()


class Obstacle(Struct, frozen=True):
    """A fault or a limit that holds up a wait.

    Attributes:
        address: The server or client that has it, or "" for a setting.
        peer: The other end, if it concerns a link.
        amount: A duration in milliseconds, a probability of loss, or the rate of a clock.
    """

    kind: Kind
    address: Address = ""
    peer: Address = ""
    amount: float = 0.0


def distinct(obstacles: Iterable[Obstacle]) -> list[Obstacle]:
    """The obstacles without repeats. A link keeps its first one, from whichever end it is seen."""
    first_obstacles: dict[object, Obstacle] = {}
    for obstacle in obstacles:
        is_link = obstacle.kind in (Kind.DISCONNECTED, Kind.SLOW_LINK, Kind.LOSSY_LINK)
        place = frozenset((obstacle.address, obstacle.peer)) if is_link else obstacle
        first_obstacles.setdefault(place, obstacle)
    return list(first_obstacles.values())


def is_connected(view: ClusterView, server: ServerId, other: Address) -> bool:
    """Whether the link between the two works, even if one of them has stopped."""
    if other == server:
        return True
    if other in view.servers:
        return problem_between(view, view.servers[server], view.servers[other]) is None
    return (server, other) not in view.cut_ms and (other, server) not in view.cut_ms


def stopped_among(view: ClusterView, addresses: Iterable[Address]) -> list[ServerId]:
    servers = [view.servers[name] for name in addresses if name in view.servers]
    return [server.id for server in servers if not is_running(server)]


def obstacles_to(
    view: ClusterView, server: ServerView, peers: Iterable[ServerId]
) -> list[Obstacle]:
    """One obstacle for each of these peers that can't answer the server in time."""
    obstacles = []
    for peer in peers:
        if not is_running(view.servers[peer]):
            obstacles.append(Obstacle(Kind.STOPPED, peer))
        elif not is_connected(view, server.id, peer):
            obstacles.append(Obstacle(Kind.DISCONNECTED, peer, server.id))
    return obstacles


def link_problem_of(view: ClusterView, link: Obstacle) -> LinkProblem:
    """What is wrong with the link of a DISCONNECTED obstacle."""
    if link.address not in view.servers:
        return LinkProblem.CUT
    problem = problem_between(view, view.servers[link.peer], view.servers[link.address])
    assert problem
    return problem
