"""The custom commands, invariant, client programs and rule that the recorded runs use."""

from raftcore import Refused
from raftcore.consensus import election


def add(store, key: str, amount: int = 1):
    if amount < 0:
        raise Refused("negative")
    store[key] = store.get(key, 0) + amount
    return store[key]


def stamp(store, share: float = 0.5, is_open: bool = False, *rest):
    store.setdefault("stamps", []).append([store.index, store.now_ms])
    return [share, is_open, list(rest), list(store), len(store), store.copy()]


def take(store, key):
    return store.pop(key)


def wipe(store):
    store.clear()


def is_small(store):
    return store["n"] < 5


async def counter(client):
    for _ in range(3):
        await client.call("add", "n", client.random.randint(1, 3))
        await client.sleep(client.random.uniform(0, 40))
    print("counted")


async def visitor(client):
    results = [
        await client.get("guest", "nobody", mode="stale"),
        await client.cas("guest", None, client.id),
        await client.set("time", client.now_ms),
        await client.append("trail", client.id),
        await client.run("GET trail", through="S2"),
        await client.get("guest"),
        await client.delete("guest"),
        await client.sleep(0),
    ]
    await client.set("results", results)


async def doubter(client):
    assert await client.get("missing")


def own_vote(me, request):
    return election.answer_request_vote(me, request)


COMMANDS = [add, stamp, take, wipe]
