"""Claims about faults, and that the faults which a text names are enough for its "so"."""

import re
from itertools import combinations, product

from wording.account import Server
from wording.claims import Claims, listed, names, need
from wording.scene import Scene

from raftcore.vocabulary import events as ev

claim = Claims()


@claim(r"<SS>(?:, the last leader,)? (?:<is> down|<has> crashed|<has> halted|<has> been killed)")
def are_down(scene: Scene, servers: set[str]) -> None:
    for name in servers:
        scene.state(name, lambda it: not it.up, f"{name} is up")
    scene.stopped |= servers


@claim(r"<SS>(?:, the last leader,|, which| leads term \d+, but)? <is> paused")
def are_paused(scene: Scene, servers: set[str]) -> None:
    for name in servers:
        scene.state(name, lambda it: it.paused, f"{name} is not paused")
    scene.stopped |= servers


@claim("<SS> <is> cut off from <TO>")
def are_cut_off_from(scene: Scene, servers: set[str], others: set[str]) -> None:
    for one, other in product(servers, others):
        if one != other:
            is_cut = not scene.link(one, other).up and not scene.link(other, one).up
            need(is_cut, f"the link between {one} and {other} is not cut both ways")
            scene.broken.add(frozenset((one, other)))


@claim("it is cut off from <TO>")
def it_is_cut_off_from(scene: Scene, others: set[str]) -> None:
    are_cut_off_from(scene, {scene.subject}, others)


@claim("<SS> <is> cut off(?! from)", "<SS> <is> cut off from all other servers")
def are_alone(scene: Scene, servers: set[str]) -> None:
    are_cut_off_from(scene, servers, set(scene.servers))


@claim("<SS> <is> cut off from each other")
def are_cut_off_from_each_other(scene: Scene, servers: set[str]) -> None:
    are_cut_off_from(scene, servers, servers)


@claim("<SS> <is> cut off from the other servers")
def are_a_side(scene: Scene, servers: set[str]) -> None:
    """Servers that are no voters, or that don't run, may be left out."""
    running = [it for it in scene.servers.values() if it.runs]
    voters = set.intersection(*(it.voters for it in running if it.voters), set(scene.servers))
    are_cut_off_from(scene, servers, {it.name for it in running} & voters - servers)
    scene.broken |= set(map(frozenset, product(servers, scene.servers.keys() - servers)))


@claim(r"((?:\(S[^.()]*\)|S\d+)(?:(?:, | and )(?:\(S[^.()]*\)|S\d+))+) are separated by")
def are_separated(scene: Scene, text: str) -> None:
    groups = [names(group) for group in re.findall(r"\(.*?\)|S\d+", text)]
    for sides in combinations(groups, 2):
        for one, other in product(*sides):
            _need_a_poor_link(scene, one, other)


@claim("<SS> can't send to <TO>")
def cannot_send(scene: Scene, servers: set[str], targets: set[str]) -> None:
    for source, target in product(servers, targets):
        need(not scene.link(source, target).up, f"the link from {source} to {target} is up")
        scene.broken.add(frozenset((source, target)))


@claim("<SS> can't answer it")
def cannot_answer(scene: Scene, servers: set[str]) -> None:
    cannot_send(scene, servers, {scene.subject})


@claim("<SS> do(?:es)? not hear it")
def do_not_hear_it(scene: Scene, servers: set[str]) -> None:
    cannot_send(scene, {scene.subject}, servers)


@claim("<SS> do(?:es)? not hear <S>")
def do_not_hear(scene: Scene, servers: set[str], source: str) -> None:
    cannot_send(scene, {source}, servers)


@claim("<SS> <has> (?:a link|links) to <TO> that <is> too (?:slow|lossy)")
def have_poor_links(scene: Scene, servers: set[str], others: set[str]) -> None:
    for one, other in product(servers, others):
        _need_a_poor_link(scene, one, other)


@claim("<SS> <has> a link to <S> (?:with a delay of up to|that loses)")
def have_links_that_delay(scene: Scene, servers: set[str], other: str) -> None:
    for name in servers:
        need(frozenset((name, other)) not in scene.broken, "that link has been named already")


@claim("<SS> <has> a (?:slow|lossy) link")
def have_a_poor_link_to_it(scene: Scene, servers: set[str]) -> None:
    have_poor_links(scene, servers, {scene.subject})


def _need_a_poor_link(scene: Scene, one: str, other: str) -> None:
    links = scene.link(one, other), scene.link(other, one)
    is_poor = any(not link.up or link.loss or link.delay_ms[1] >= 50 for link in links)
    need(is_poor, f"the link between {one} and {other} is healthy")
    scene.broken.add(frozenset((one, other)))


@claim(r", so no (?:leader|server) can get a majority(?: \(<OF>\))?")
def named_faults_leave_no_majority(scene: Scene, sizes: list[tuple[int, int]] | None) -> None:
    """Servers may disagree about the voters, and a sentence may go by any of their views."""
    views = [it for it in scene.servers.values() if it.groups and sizes in (None, _sizes(it))]
    need(views, "no server has such a majority")
    sides = {name: scene.left_by_named_faults(name) for name in scene.servers}
    winners = [{name for name in it.voters if it.is_majority(sides[name])} for it in views]
    need(not all(winners), f"the faults that are named leave a majority to {listed(winners[0])}")


@claim(
    r", so <S> can't get a majority",
    r"<S> leads term \d+, but (?:can't commit|has no majority|may be slow to [^:]*): [^.]*",
)
def named_faults_leave_it_no_majority(scene: Scene, name: str) -> None:
    server = scene.servers[name]
    later = {it.name for it in scene.servers.values() if it.term > server.term}
    left = scene.left_by_named_faults(name) - later
    need(not server.is_majority(left), f"the faults that are named leave it {listed(left)}")


def _sizes(server: Server) -> list[tuple[int, int]]:
    return [(len(group) // 2 + 1, len(group)) for group in server.groups]


@claim("<SS> started a later term, which made <S>, the last leader, step down")
def deposed_the_leader(scene: Scene, servers: set[str], leader: str) -> None:
    account = scene.account
    step_downs = [
        event.term
        for at, event in account.events(ev.RoleChanged, leader)
        if at <= scene.end and account.servers[at - 1][leader].role == "leader"
    ]
    need(step_downs, f"{leader} has not stepped down")
    for name in servers:
        changes = account.events(ev.RoleChanged, name)
        starts = [it.term for at, it in changes if at <= scene.end and it.role.value == "candidate"]
        need(
            step_downs[-1] in starts,
            f"it stepped down in term {step_downs[-1]}; {name} started {starts}",
        )


@claim("<N> of <N> <is> not a majority")
def is_no_majority(_: Scene, some: int, total: int) -> None:
    need(2 * some <= total, "that is a majority")


@claim("The remaining <OF>", "only <OF> (?:server|voter)s <is> running")
def are_running(scene: Scene, said: list[tuple[int, int]]) -> None:
    running = {it.name for it in scene.servers.values() if it.runs}
    fits = any(it.shares(running) == said for it in scene.servers.values())
    need(fits, f"running: {listed(running)}")


@claim("<SS> can't hear <S>[^.]*? (?:and|so)(?: so| it)? started a later term")
def deaf_servers_started_a_term(scene: Scene, servers: set[str], leader: str) -> None:
    elections = scene.account.events(ev.RoleChanged, leader)
    led = [it.term for at, it in elections if at <= scene.end and it.role.value == "leader"]
    need(led, f"{leader} has never led")
    for name in servers:
        _need_a_poor_link(scene, leader, name)
        changes = scene.account.events(ev.RoleChanged, name)
        starts = [it.term for at, it in changes if at <= scene.end and it.role.value == "candidate"]
        need(max(starts, default=0) > led[-1], f"{name} has started no term after {led[-1]}")
