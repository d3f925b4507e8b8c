"""Delivered messages per second: five idle servers that run all of Raft, compared with two bare
simpy processes.
"""

import simpy

from raftcore import PRODUCTION, Cluster
from raftcore.vocabulary.events import MessageDelivered
from tools.bench.measurement import Measurement, best_of, processor_s, rate

ROUNDS = 20
SPAN_MS = 20_000


def ping_pong(messages: int = 3_000) -> float:
    """Two simpy processes that send one message back and forth through two Stores."""
    env = simpy.Environment()
    there = simpy.Store(env)
    back = simpy.Store(env)
    exchanged = 0

    def player(inbox: simpy.Store, outbox: simpy.Store):
        nonlocal exchanged
        while exchanged < messages:
            message = yield inbox.get()
            exchanged += 1
            yield outbox.put(message)

    def play() -> int:
        env.run()
        return exchanged

    env.process(player(there, back))
    env.process(player(back, there))
    there.put("ping")
    return rate(play)


def heartbeats() -> float:
    """Messages that five idle servers deliver per second, with a trace."""
    cluster = Cluster(size=5, seed=7, config=PRODUCTION)
    cluster.run_for(1_000)
    before = len(cluster.trace)
    seconds = processor_s(lambda: cluster.run_for(SPAN_MS))
    return sum(isinstance(event, MessageDelivered) for event in cluster.trace[before:]) / seconds


def measurements() -> list[Measurement]:
    theirs, own = best_of(ROUNDS, ping_pong, heartbeats)
    return [Measurement("messages/s", f"{own:,.0f}", f"simpy {theirs:,.0f}", own / theirs)]
