"""Forks show which repairs end a wait, and the diagnosis names those faults and no others.

A wait lasts if it is not over after 3 s in an untouched fork. A fault is a cause if it belongs to a
minimal set of faults whose repair ends the wait, and is innocent otherwise.
"""

from collections.abc import Callable, Collection, Iterator
from itertools import combinations, product
from random import Random
from typing import NamedTuple

from helpers.samples import sample

from raftcore import Cluster
from raftcore.explain.commit import entry_wait
from raftcore.explain.diagnosis import Diagnosis, Outlook, Repair, diagnose
from raftcore.explain.obstacles import Kind, Need, Obstacle, Wait
from raftcore.explain.pending import operation_wait
from raftcore.trace.view import ClusterView

Condition = Callable[[ClusterView], bool]


class Fault(NamedTuple):
    method: str
    arguments: tuple
    links: frozenset[frozenset[str]]

    def explains(self, obstacle: Obstacle) -> bool:
        if obstacle.kind is Kind.STOPPED:
            return not self.links and self.arguments == (obstacle.address,)
        return frozenset((obstacle.address, obstacle.peer)) in self.links


class Trial(NamedTuple):
    seed: int
    diagnosis: Diagnosis
    causes: set[Fault]

    @property
    def verdicts(self) -> list[bool]:
        """Whether each obstacle is due to a cause."""
        obstacles = self.diagnosis.obstacles
        return [any(fault.explains(obstacle) for fault in self.causes) for obstacle in obstacles]


def links(side: list[str], other_side: list[str]) -> frozenset[frozenset[str]]:
    return frozenset(map(frozenset, product(side, other_side)))


def choose_faults(random: Random, servers: list[str], leader: str) -> Iterator[Fault]:
    methods = ["partition", "partition", "crash", "crash", "crash", "pause", "isolate", "cut"]
    methods = random.sample(methods, random.randint(1, 3))
    targets = random.sample(servers, len(servers))
    if random.random() < 0.4:  # People aim at the leader.
        targets.sort(key=lambda name: name != leader)
    if "partition" in methods:  # It comes first, since it replaces earlier cuts.
        minority = random.sample(servers, random.randint(1, len(servers) // 2))
        majority = [name for name in servers if name not in minority]
        random.choice([minority, minority, majority, []]).append("C1")
        yield Fault("partition", (tuple(minority), tuple(majority)), links(minority, majority))
    methods = [method for method in methods if method != "partition"]
    for method, name in zip(methods, targets, strict=False):
        peers = [peer for peer in servers if peer != name]
        if method == "cut":
            peer = random.choice([*peers, "C1"])
            yield Fault(method, (name, peer), links([name], [peer]))
        else:
            yield Fault(method, (name,), links([name], peers if method == "isolate" else []))


def faulty_cluster(seed: int, random: Random) -> tuple[Cluster, list[Fault]]:
    cluster = Cluster(size=random.choice([3, 5]), seed=seed, checks=False)
    cluster.client(random.choice(["C1", "C1", "C2"])).set("x", 1)  # C1 may lack a session.
    faults = list(choose_faults(random, list(cluster.server_ids), cluster.run_until_converged()))
    command = random.choice(["SET x 2", "SET x 2", "GET x"])
    is_under_way = random.random() < 0.25
    if is_under_way:
        cluster.submit(command)
        cluster.run_for(random.randint(1, 55))
    for fault in faults:
        getattr(cluster, fault.method)(*fault.arguments)
    if not is_under_way:
        cluster.run_for(random.choice([0, 100, 700]))
        cluster.submit(command)
    return cluster, faults


def waits(view: ClusterView) -> Iterator[tuple[Wait, Condition]]:
    """What a user could ask about now, each with the condition that ends it."""
    if operation := view.pending.get("C1"):
        yield operation_wait(view, operation), lambda later_view: not later_view.pending
    if view.leader is None:
        yield Wait(Need.HEARTBEATS), lambda later_view: later_view.leader is not None
    holders = [server for server in view.leaders if server.log.last_index > server.commit_index]
    if holders:
        term, index = holders[0].log.end

        def is_settled(later_view: ClusterView) -> bool:
            holder = later_view.servers[holders[0].id]
            is_uncommitted = holder.commit_index < index <= holder.log.last_index
            return not is_uncommitted or holder.log.term_at(index) != term

        yield entry_wait(view, holders[0], index), is_settled


def ends(fork: Cluster, is_over: Condition) -> bool:
    for _ in range(30):
        fork.run_for(100)
        if is_over(fork.view):
            return True
    return False


def fork_with(cluster: Cluster, repair: Repair) -> Cluster:
    fork = cluster.fork()
    if repair.heals:
        fork.heal()
    for name in repair.servers:
        if fork.servers[name].paused:
            fork.resume(name)
        else:
            fork.restart(name)
    return fork


def fork_without(cluster: Cluster, faults: list[Fault], cure: Collection[Fault]) -> Cluster:
    servers = sorted(fault.arguments[0] for fault in cure if not fault.links)
    fork = fork_with(cluster, Repair(tuple(servers), heals=False))
    mended_links = {link for fault in cure for link in fault.links}
    mended_links -= {link for fault in faults if fault not in cure for link in fault.links}
    for link in sorted(map(sorted, mended_links)):
        fork.mend(*link)
    return fork


def find_causes(cluster: Cluster, faults: list[Fault], is_over: Condition) -> set[Fault]:
    cures: list[set[Fault]] = []
    for size in range(1, len(faults) + 1):
        for attempt in map(set, combinations(faults, size)):
            is_minimal = not any(cure < attempt for cure in cures)
            if is_minimal and ends(fork_without(cluster, faults, attempt), is_over):
                cures.append(attempt)
    return set().union(*cures)


def lasting_waits(seed: int) -> Iterator[Trial]:
    random = Random(seed)
    cluster, faults = faulty_cluster(seed, random)
    for gap_ms in ((1, 60), (100, 400), (500, 1_000)):
        cluster.run_for(random.randint(*gap_ms))
        for wait, is_over in waits(cluster.view):
            diagnosis = diagnose(cluster.view, wait)
            if ends(cluster.fork(), is_over):
                is_hopeless = diagnosis.outlook is Outlook.NO_MAJORITY or diagnosis.minority
                assert not is_hopeless, f"seed {seed}: waiting does help"
                continue
            for repair in diagnosis.repairs:
                assert ends(fork_with(cluster, repair), is_over), f"seed {seed}: {repair}"
            yield Trial(seed, diagnosis, find_causes(cluster, faults, is_over))


def test_a_lasting_wait_has_a_true_cause_and_the_advised_repairs_end_it() -> None:
    seeds = sample(range(5_000, 5_400), every=20)
    trials = [trial for seed in seeds for trial in lasting_waits(seed)]
    assert trials
    assert not [trial for trial in trials if not any(trial.verdicts)]
    false_accusations = [trial for trial in trials if not all(trial.verdicts)]
    assert len(false_accusations) <= len(trials) / 100, false_accusations
