"""Directions for names that newcomers guess, such as those in docs/use/article_names.md.

A guess never works, so that each thing has one name. Its error says what to use instead.
"""

from collections.abc import Callable, Mapping
from typing import NoReturn, TypeVar

from raftcore.vocabulary.commands import class_names

T = TypeVar("T", bound=type)

_SERVERS = 'use cluster.servers, which has each server by name: cluster.servers["S1"]'
_SIZE = "use size for the number of servers: Cluster(size=3)"
_WRITE = 'a client writes: cluster.client().set("city", "Oslo")'
_STORES = 'each server has its own store: cluster.servers["S1"].kv_store'
_LOGS = 'each server has its own log: cluster.servers["S1"].log'
_NETWORK = (
    "a Cluster creates its own network (raftcore/cluster/loopback_transport.py); control it with "
    "cluster.partition, cluster.set_link and cluster.heal"
)
_PLOT = "use widgets.LivePlot(run), or a function of widgets.figures"
_THROUGH = 'to choose the server, use cluster.submit("SET city Oslo", through="S1")'
_CHALLENGE = "use widgets.course.Challenge; describe your own with raftcore.course.ChallengeSpec"
_ANSWER = "use its answer, which is None until the command ends: answer.ok, answer.value"
_PROGRESS = 'a leader has one for each follower: server.progress["S2"]'

NO_LIVE_COMMANDS = (
    "your own commands and invariants run only in simulated time; pass them to Cluster"
)
NO_MODEL_COMMANDS = "a model does not run your own commands and invariants; test them with hunt"

DIRECTIONS: Mapping[str, Mapping[str, str]] = {
    "raftcore": {
        "AppendEntriesArgs": "use AppendEntries",
        "Challenge": _CHALLENGE,
        "KVCommand": f"each kind of command is a class: {class_names('and')}",
        "Lab": "import it from widgets",
        "LivePlot": "import it from widgets",
        "LogEntry": "use Entry",
        "LoopbackTransport": _NETWORK,
        "RaftNode": "a Cluster creates its own servers; their class is raftcore.consensus.RaftNode",
        "RequestVoteArgs": "use RequestVote",
    },
    "widgets": {
        "Cluster": "import it from raftcore",
    },
    "Cluster": {
        "[]": _SERVERS,
        "nodes=": _SIZE,
        "num_nodes=": _SIZE,
        "servers=": _SIZE,
        "StartCommand": 'use cluster.submit("SET city Oslo")',
        "commitIndex": 'each server has its own: cluster.servers["S1"].commit_index',
        "commit_index": 'each server has its own: cluster.servers["S1"].commit_index',
        "disconnect": 'use cluster.isolate("S1")',
        "get": 'a client reads: cluster.client().get("city").value',
        "kill": 'use cluster.crash("S1")',
        "kvStore": _STORES,
        "kv_store": _STORES,
        "kvstore": _STORES,
        "leaders": "use cluster.leader, or cluster.view.leaders for all that believe they lead",
        "log": _LOGS,
        "logs": _LOGS,
        "network": _NETWORK,
        "nodes": _SERVERS,
        "plot": _PLOT,
        "put": _WRITE,
        "recover": 'use cluster.restart("S1") after a crash, and cluster.heal() after a partition',
        "run": "use cluster.run_for(1_000), in milliseconds, or cluster.run_until_elected()",
        "set": _WRITE,
        "start": "the servers have started; let time pass with cluster.run_for(1_000)",
        "state": 'use cluster.view, or cluster.servers["S1"].role for the role of a server',
        "stop": 'use cluster.crash("S1") for a server, and cluster.close() for the whole run',
        "transport": _NETWORK,
    },
    "ClusterView": {
        "nodes": 'use view.servers, which has each server by name: view.servers["S1"]',
    },
    "ServerView": {
        "commitIndex": "use commit_index",
        "currentTerm": "use current_term",
        "is_leader": 'use server.role == "leader", or cluster.leader',
        "kvStore": "use kv_store",
        "kvstore": "use kv_store",
        "lastApplied": "use last_applied",
        "matchIndex": f"{_PROGRESS}.match_index",
        "match_index": f"{_PROGRESS}.match_index",
        "nextIndex": f"{_PROGRESS}.next_index",
        "next_index": f"{_PROGRESS}.next_index",
        "state": "use role, or status, which also says whether the server is crashed or paused",
        "submit": _THROUGH,
        "term": "use current_term",
        "votedFor": "use voted_for",
    },
    "Client": {"put": 'use client.set("city", "Oslo")'},
    "SubmittedCommand": {"ok": _ANSWER, "outcome": _ANSWER, "value": _ANSWER},
    "submit": {"leader=": _THROUGH, "node=": _THROUGH, "server=": _THROUGH, "to=": _THROUGH},
    "client": {"server=": _THROUGH},
    "get": {"server=": _THROUGH},
    "set": {"server=": _THROUGH},
    "LiveCluster": {"commands=": NO_LIVE_COMMANDS, "invariants=": NO_LIVE_COMMANDS},
    "Bounds": {"invariants=": NO_MODEL_COMMANDS},
    "explore": {"commands=": NO_MODEL_COMMANDS, "invariants=": NO_MODEL_COMMANDS},
    "Recording": {"plot": _PLOT},
    "Lab": {"speed=": "create the lab, and then set lab.speed, where 1 is real time"},
}
"""What to use instead, by module, class or function, and then by guess.

A guess is a name, a keyword argument followed by "=", or "[]" for indexing.
"""


def gives_directions(owner: T) -> T:
    """Make the guessed attributes of a class, and indexing, raise errors with their directions.

    Each guess gets a descriptor, because `__getattr__` would slow down the real attributes too.
    """
    directions = DIRECTIONS[owner.__name__]
    names = {guess for guess in directions if guess.isidentifier()}
    for name in names:
        assert not hasattr(owner, name), name
        message = f"{owner.__name__} has no attribute {name!r}; {directions[name]}"
        setattr(owner, name, _MissingAttribute(name, message))

    def list_real_names(instance: object) -> list[str]:
        return [name for name in object.__dir__(instance) if name not in names]

    def refuse_index(_instance: object, _key: object) -> NoReturn:
        raise TypeError(f"{owner.__name__} can't be indexed; {directions['[]']}")

    methods: dict[str, object] = {"__dir__": list_real_names}  # for completion
    if "[]" in directions:
        methods["__getitem__"] = refuse_index
        methods["__iter__"] = None  # or Python would iterate by index
    for name, method in methods.items():
        setattr(owner, name, method)
    return owner


class _MissingAttribute:
    def __init__(self, name: str, message: str) -> None:
        self._name = name
        self._message = message

    def __get__(self, _instance: object, _owner: type | None = None) -> NoReturn:
        # with a name and no object, Python adds no suggestion of its own
        raise AttributeError(self._message, name=self._name)


def with_directions(module: str, find: Callable[[str], object]) -> Callable[[str], object]:
    """Wrap a module's `__getattr__`, so that importing a guessed name gives its directions."""

    def find_or_direct(name: str) -> object:
        if advice := DIRECTIONS[module].get(name):
            # `from … import` would replace the message of an AttributeError
            raise ImportError(f"{module} has no {name!r}; {advice}")
        return find(name)

    return find_or_direct


def keyword_directions(function: str, keyword: str) -> str | None:
    """What to use instead of this keyword argument, or None if it is not a known guess."""
    return DIRECTIONS.get(function, {}).get(f"{keyword}=")
