"""Time from a leader's crash to the next leader, in ticks, compared with published figures of
etcd-io/raft for the same parameters.

Election timeout 10 ticks, heartbeat 1 tick, one tick per hop, five servers with pre-vote and
check-quorum. As in etcd, timeouts are whole ticks from 10 to 19. The leader crashes at a random
tick.
"""

from collections.abc import Callable
from math import floor
from random import Random

from msgspec.structs import replace

from raftcore import PRODUCTION, Scenario
from raftcore.cluster.world import SimWorld
from raftcore.vocabulary.basic_types import LEADER, ServerId
from tools.bench.measurement import Measurement

TRIALS = 2_000
TICK_MS = 10.0
CONFIG = replace(
    PRODUCTION,
    election_timeout_ms=(10 * TICK_MS, 20 * TICK_MS),
    heartbeat_ms=TICK_MS,
    delay_ms=(TICK_MS, TICK_MS),
    sync_ms=0.0,
)

MEDIAN = 16


def whole_ticks(draw: Callable[[], float]) -> Callable[[], float]:
    """The same random numbers, rounded so that every timeout is a whole number of ticks."""
    return lambda: floor(draw() * 10) / 10


def leader_of(world: SimWorld, crashed: ServerId = "") -> ServerId:
    """The leader, except the crashed one; "" if there is none."""
    return next(
        (
            name
            for name, server in world.servers.items()
            if name != crashed and server.node.state.role is LEADER
        ),
        "",
    )


def failover_ticks(seed: int) -> int:
    """Ticks from the crash of a leader to the election of the next one."""
    world = SimWorld(Scenario(size=5, seed=seed, config=CONFIG))
    for server in world.servers.values():
        server.node.state.draw = whole_ticks(server.node.state.draw)
    world.clock.run(1_000 + TICK_MS * Random(f"failover {seed}").randrange(20), limit=100_000)
    leader = leader_of(world)
    assert leader, "five servers without faults have a leader within 100 ticks"
    world.servers[leader].stop()
    world.network.join(leader, None)
    crashed_ms = world.clock.now_ms
    while not leader_of(world, crashed=leader):
        world.clock.run(world.clock.next_ms, limit=1)
    return round((world.clock.now_ms - crashed_ms) / TICK_MS)


def measurements() -> list[Measurement]:
    median = sorted(map(failover_ticks, range(TRIALS)))[TRIALS // 2]
    name = "failover in ticks, median"
    theirs = f"etcd-io/raft {MEDIAN}"
    return [Measurement(name, f"{median}", theirs, median / MEDIAN, is_cost=True)]
