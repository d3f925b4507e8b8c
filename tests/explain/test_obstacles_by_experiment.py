"""Forks show which repairs end a wait, and the diagnosis names those faults and no others.

A wait lasts if it is not over after 3 s in an untouched fork. A fault is a cause if it belongs to a
minimal set of faults whose repair ends the wait. An answer that says why no leader can get a
majority may also name the causes of that, which are found in the same way. All other faults are
innocent. Forks also check the other claims in the answers of Why?.
"""

import re
from collections.abc import Callable, Collection, Iterator
from itertools import combinations, product
from math import ceil
from random import Random
from typing import NamedTuple

import pytest
from helpers.samples import sample

from raftcore import Cluster
from raftcore.checks import why_no_leader, why_not_committed, why_pending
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

    def inject(self, cluster: Cluster) -> None:
        if self.method == "one_way":
            for source, target in product(*self.arguments):
                cluster.set_link(source, target, up=False)
        else:
            getattr(cluster, self.method)(*self.arguments)


class Trial(NamedTuple):
    seed: int
    diagnosis: Diagnosis
    causes: set[Fault]
    causes_of_no_majority: set[Fault]

    @property
    def names_a_cause(self) -> bool:
        return any(self._verdicts(self.causes))

    @property
    def names_an_innocent_fault(self) -> bool:
        return not all(self._verdicts(self.causes | self.causes_of_no_majority))

    def _verdicts(self, faults: set[Fault]) -> list[bool]:
        """Whether each obstacle is due to one of these faults."""
        obstacles = self.diagnosis.obstacles
        return [any(fault.explains(obstacle) for fault in faults) for obstacle in obstacles]


def links(side: list[str], other_side: list[str]) -> frozenset[frozenset[str]]:
    return frozenset(map(frozenset, product(side, other_side)))


def choose_faults(random: Random, servers: list[str], leader: str) -> Iterator[Fault]:
    methods = ["partition", "partition", "crash", "crash", "crash", "pause", "isolate", "cut"]
    methods = random.sample([*methods, "one_way", "one_way"], random.randint(1, 3))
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
        elif method == "one_way":
            peers = random.choice([peers, peers, random.sample(peers, 1)])
            ends = random.sample([(name,), tuple(peers)], 2)
            yield Fault(method, tuple(ends), links([name], peers))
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
        fault.inject(cluster)
    if not is_under_way:
        cluster.run_for(random.choice([0, 100, 700]))
        cluster.submit(command)
    return cluster, faults


def waits(view: ClusterView) -> Iterator[tuple[Wait, Condition, str]]:
    """What a user could ask about now, each with the condition that ends it, and the answer."""
    if operation := view.pending.get("C1"):
        answer = why_pending(view, operation)
        yield operation_wait(view, operation), lambda later_view: not later_view.pending, answer
    if view.leader is None:
        answer = why_no_leader(view)
        yield Wait(Need.HEARTBEATS), lambda later_view: later_view.leader is not None, answer
    holders = [server for server in view.leaders if server.log.last_index > server.commit_index]
    if holders:
        term, index = holders[0].log.end

        def is_settled(later_view: ClusterView) -> bool:
            holder = later_view.servers[holders[0].id]
            is_uncommitted = holder.commit_index < index <= holder.log.last_index
            return not is_uncommitted or holder.log.term_at(index) != term

        answer = why_not_committed(view, index, holders[0].id)
        yield entry_wait(view, holders[0], index), is_settled, answer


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


def find_causes_of_no_majority(cluster: Cluster, faults: list[Fault]) -> set[Fault]:
    commit_index = max(server.commit_index for server in cluster.view.servers.values())

    def has_committed_more(view: ClusterView) -> bool:
        return any(leader.commit_index > commit_index for leader in view.leaders)

    if ends(cluster.fork(), has_committed_more):  # The replies were already on their way.
        return set()
    return find_causes(cluster, faults, has_committed_more)


def lasting_waits(seed: int) -> Iterator[Trial]:
    random = Random(seed)
    cluster, faults = faulty_cluster(seed, random)
    for gap_ms in ((1, 60), (100, 400), (500, 1_000)):
        cluster.run_for(random.randint(*gap_ms))
        for wait, is_over, answer in waits(cluster.view):
            diagnosis = diagnose(cluster.view, wait)
            if ends(cluster.fork(), is_over):
                is_hopeless = diagnosis.outlook is Outlook.NO_MAJORITY or diagnosis.minority
                assert not is_hopeless, f"seed {seed}: waiting does help"
                continue
            for repair in diagnosis.repairs:
                assert ends(fork_with(cluster, repair), is_over), f"seed {seed}: {repair}"
            causes = find_causes(cluster, faults, is_over)
            causes_of_no_majority = set()
            if "no leader can get" in answer:
                causes_of_no_majority = find_causes_of_no_majority(cluster, faults)
            yield Trial(seed, diagnosis, causes, causes_of_no_majority)


def test_a_lasting_wait_has_a_true_cause_and_the_advised_repairs_end_it() -> None:
    seeds = sample(range(5_000, 5_400), every=20)
    trials = [trial for seed in seeds for trial in lasting_waits(seed)]
    assert trials
    assert not [trial for trial in trials if not trial.names_a_cause]
    # A second fault of the links may be named with the cause.
    seeds_with_innocent_faults = {trial.seed for trial in trials if trial.names_an_innocent_fault}
    assert len(seeds_with_innocent_faults) <= ceil(len(seeds) / 100)


@pytest.mark.parametrize("stop", ["crash", "pause"])
@pytest.mark.parametrize("leader_fault", ["can't send", "can't receive"])
@pytest.mark.parametrize("follower_fault", ["can't send", "can't receive"])
def test_no_link_is_named_twice(stop: str, leader_fault: str, follower_fault: str) -> None:
    cluster = Cluster(size=5, seed=7)
    cluster.client().set("x", 1)
    leader = cluster.run_until_converged()
    follower, stopped_follower, *_ = cluster.followers
    for name, fault in ((leader, leader_fault), (follower, follower_fault)):
        peers = [peer for peer in cluster.server_ids if peer != name]
        direction = ([name], peers) if fault == "can't send" else (peers, [name])
        Fault("one_way", direction, frozenset()).inject(cluster)
    getattr(cluster, stop)(stopped_follower)
    cluster.submit("SET x 2")
    cluster.run_for(60)
    questions = list(waits(cluster.view))
    assert questions
    for wait, _, answer in questions:
        obstacles = diagnose(cluster.view, wait).obstacles
        places = {frozenset((obstacle.address, obstacle.peer)) for obstacle in obstacles}
        assert len(places) == len(obstacles), answer


# ---- the other claims of an answer


def with_transfer(cluster: Cluster, random: Random) -> None:
    target = random.choice(cluster.followers)
    random.choice([cluster.crash, cluster.pause, cluster.isolate])(target)
    cluster.transfer_leadership(target)


def with_total_loss(cluster: Cluster, random: Random) -> None:
    if random.random() < 0.5:
        cluster.set_config(loss=1)
    else:
        for follower in cluster.followers:
            cluster.set_link(follower, cluster.view.last_elected, loss=1)


def with_returning_follower(cluster: Cluster, random: Random) -> None:
    cluster.isolate(random.choice(cluster.followers))
    cluster.run_for(random.randint(100, 1_500))
    cluster.heal()


def with_one_way_cut(cluster: Cluster, random: Random) -> None:
    name = random.choice([cluster.leader, cluster.leader, cluster.followers[0]])
    peers = tuple(peer for peer in cluster.server_ids if peer != name)
    Fault("one_way", tuple(random.sample([(name,), peers], 2)), frozenset()).inject(cluster)


def troubled_cluster(seed: int, random: Random) -> Cluster:
    troubles = [with_transfer, with_total_loss, with_returning_follower, with_one_way_cut]
    if seed % 2:
        return faulty_cluster(seed, random)[0]
    cluster = Cluster(size=random.choice([3, 5]), seed=seed, checks=False)
    cluster.client("C1").set("x", 1)
    cluster.run_until_converged()
    troubles[seed // 2 % len(troubles)](cluster, random)
    cluster.submit("SET x 2")
    return cluster


def can_lead_after_timeout(cluster: Cluster, name: str) -> bool:
    """Whether the server commits an entry of a new term if its timer runs out now."""
    server = cluster.servers[name]
    if not server.alive or server.paused or server.role == "leader":
        return False
    fork = cluster.fork()
    fork.time_out(name)
    fork.run_for(140)
    server = fork.servers[name]
    return server.role == "leader" and server.commit_index == server.last_index


def false_claims(cluster: Cluster, answer: str, is_over: Condition) -> Iterator[str]:
    view = cluster.view
    if "no leader can get" in answer:
        yield from (f"{name} can" for name in view.servers if can_lead_after_timeout(cluster, name))
    if re.search("To reconnect|won't help", answer) and ends(cluster.fork(), is_over):
        yield "no repair is needed"
    if re.search("cut link|cut off", answer) and not view.cut_ms:
        yield "no link is cut"
    if holders := re.search(r"the command \(entry \d+\): only (.*?) ha", answer):
        command = view.pending["C1"].command
        for name, server in cluster.servers.items():
            stored_entries = server.log[: view.servers[name].synced_index]
            if name not in holders[1] and any(it.command == command for it in stored_entries):
                yield f"{name} has the command"
    if (leader := re.search(r"(S\d) refuses commands", answer)) and not view.servers[
        leader[1]
    ].transfer:
        yield "there is no transfer"


@pytest.mark.parametrize("first_seed", sample(range(6_000, 6_320, 16), every=10))
def test_each_claim_of_an_answer_is_true(first_seed: int) -> None:
    mistakes = []
    for seed in range(first_seed, first_seed + 16):
        random = Random(seed)
        cluster = troubled_cluster(seed, random)
        for gap_ms in ((1, 60), (30, 100), (100, 400), (500, 1_000)):
            cluster.run_for(random.randint(*gap_ms))
            for _, is_over, answer in waits(cluster.view):
                claims = false_claims(cluster, answer, is_over)
                mistakes += [f"seed {seed}: {claim}: {answer}" for claim in claims]
    assert not mistakes, "\n".join(mistakes)


@pytest.mark.parametrize("crash_count", range(5))
def test_heartbeats_are_said_to_arrive_only_if_a_follower_is_running(crash_count: int) -> None:
    cluster = Cluster(size=5, seed=7)
    leader = cluster.run_until_converged()
    followers = cluster.followers
    Fault("one_way", (followers, [leader]), frozenset()).inject(cluster)
    for follower in followers[:crash_count]:
        cluster.crash(follower)
    cluster.run_for(1_000)
    is_follower_running = crash_count < len(followers)
    assert ("heartbeats" in why_no_leader(cluster.view)) == is_follower_running
