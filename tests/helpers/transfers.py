"""A bank made of custom commands, for the tests of hunts, histories and files."""

from typing import Any

from raftcore import Cluster, Refused

SETUP = ["SET ada 100", "SET bo 100"]
REQUESTS = [
    "GET ada",
    "TRANSFER ada bo 30",
    "TRANSFER bo ada 30",
    "TRANSFER ada ada 30",
    "TRANSFER bo ada 500",
]


def transfer(store: Any, source: str, target: str, amount: int) -> Any:
    if store[source] < amount:
        raise Refused("not enough money")
    store[source] -= amount
    store[target] += amount
    return store[source]


def money_is_kept(store: Any) -> bool:
    """Any other key violates it too."""
    return bool(store["ada"] + store["bo"] == 200 and len(store) == 2)


def open_bank(**settings: Any) -> Cluster:
    cluster = Cluster(size=3, commands=[transfer], invariants=[money_is_kept], **settings)
    for text in SETUP:
        cluster.client().run(text)
    return cluster
