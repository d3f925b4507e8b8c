"""What a user might do to a cluster, chosen at random, and the repair of all of it."""

from collections.abc import Callable
from contextlib import suppress
from random import Random

from raftcore import Cluster
from raftcore.errors import ControlError


def restart_during_own_removal(cluster: Cluster, leader: str) -> None:
    cluster.isolate(leader)
    cluster.remove_server(leader)
    cluster.run_for(20)
    cluster.crash(leader)
    cluster.restart(leader)
    cluster.run_for(5)
    cluster.heal()


def resume_with_a_request(cluster: Cluster, leader: str, crashed: str) -> None:
    cluster.crash(crashed)
    cluster.pause(leader)
    cluster.submit("SET x 2", through=leader)
    cluster.run_for(1_000)
    cluster.resume(leader)


def repair(cluster: Cluster) -> None:
    cluster.heal()
    for name, server in cluster.servers.items():
        cluster.set_disk(name, sync_ms=cluster.config.sync_ms, sync_fails=False)
        if not server.alive:
            cluster.restart(name)
        elif server.paused:
            cluster.resume(name)


def possible_actions(cluster: Cluster, random: Random) -> list[Callable[[], object]]:
    one, other = random.sample(cluster.server_ids, 2)
    leader = cluster.leader or one
    target = random.choice([one, leader])
    voters = random.sample(cluster.server_ids, random.randint(1, len(cluster.server_ids)))
    return [
        lambda: cluster.crash(target),
        lambda: cluster.pause(target),
        lambda: cluster.isolate(target),
        lambda: cluster.time_out(one),
        lambda: cluster.set_timers(dict.fromkeys(cluster.followers or [one], 1)),
        lambda: cluster.set_link(one, other, up=False),
        lambda: cluster.set_link(one, other, delay_ms=(2_000, 2_000)),
        lambda: cluster.set_link(one, other, loss=0.99),
        lambda: cluster.set_link(one, other, duplication=0.5, reordering=0.5),
        lambda: cluster.set_link("C2", leader, loss=0.5),
        lambda: cluster.set_link(leader, "C3", up=False),
        lambda: cluster.set_disk(one, sync_ms=200),
        lambda: cluster.set_disk(one, sync_fails=True),
        lambda: cluster.set_clock_rate(one, random.choice([0.5, 2])),
        lambda: cluster.take_snapshot(one),
        lambda: cluster.transfer_leadership(one),
        lambda: cluster.change_membership(voters),
        cluster.add_server,
        lambda: restart_during_own_removal(cluster, leader),
        lambda: resume_with_a_request(cluster, leader, other),
    ]


def act_at_random(cluster: Cluster, random: Random) -> None:
    leader = cluster.leader
    with suppress(ControlError):  # such as crashing a server that is down
        random.choice(possible_actions(cluster, random))()
    client = random.choice(["C2", "C3"])
    if client not in cluster.view.pending:
        cluster.submit(random.choice(["SET x 3", "GET x"]), client=client, through=leader)
