"""Delivered messages per second: five idle servers that run all of Raft, compared with two bare
simpy processes.
"""

import simpy

from raftcore import Cluster
from raftcore.vocabulary.events import MessageDelivered
from tools.bench.measurement import Measurement, best_of, rate

ROUNDS = 20
SPAN_MS = 20_000


def ping_pong(messages: int = 3_000) -> float:
    """Two simpy processes that send one message back and forth through two Stores."""
    env = simpy.Environment()
    there, back = simpy.Store(env), simpy.Store(env)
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


def delivered_in_span() -> int:
    """Number of messages that are delivered in SPAN_MS. It is the same in every run."""
    cluster = led_cluster(trace=True)
    before = len(cluster.trace)
    cluster.run_for(SPAN_MS)
    return sum(isinstance(event, MessageDelivered) for event in cluster.trace[before:])


def led_cluster(trace: bool) -> Cluster:
    cluster = Cluster(size=5, seed=7, trace=trace)
    cluster.run_for(1_000)
    return cluster


def heartbeats(trace: bool, delivered: int) -> float:
    cluster = led_cluster(trace)

    def idle() -> int:
        cluster.run_for(SPAN_MS)
        return delivered

    return rate(idle)


def measurements() -> list[Measurement]:
    delivered = delivered_in_span()
    theirs, off, on = best_of(
        ROUNDS, ping_pong, lambda: heartbeats(False, delivered), lambda: heartbeats(True, delivered)
    )
    return [
        Measurement("messages/s, trace off", f"{off:,.0f}", f"simpy {theirs:,.0f}", off / theirs),
        Measurement("messages/s, trace on", f"{on:,.0f}", f"simpy {theirs:,.0f}", on / theirs),
    ]
