"""Short runs with faults. The random ones have wrong rules if their seed is odd."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from random import Random

from helpers.random_faults import possible_actions, repair
from wording.own_rules import CORRECT_RULES, EXAM_RULES, WRONG_RULES

from raftcore import FIGURE_2, PRODUCTION, RECIPES, Cluster, Config
from raftcore.bugs import PLANTED_BUGS
from raftcore.cluster.api.cluster import AnyRules
from raftcore.course import what_breaks
from raftcore.errors import ConfigError, ControlError, RuleError

SETTINGS = (
    {"no_op": False},
    {"max_entries_per_message": 1},
    {"snapshot_chunk_bytes": 40},
    {"client_limit_ms": 700},
    {"session_timeout_ms": 400},
    {"reads": "stale"},
    {"reads": "lease"},
)
COMMANDS = ("SET x 1", "SET x 2", "APPEND x a", "GET x", "CAS x 1 3")
BUGS = {f"bug {number}": bug.rules for number, bug in PLANTED_BUGS.items()}
EVEN_KINDS = ({"Raft": None}, CORRECT_RULES)
ODD_KINDS = (WRONG_RULES, WRONG_RULES, WRONG_RULES, EXAM_RULES, BUGS)
MAX_EVENTS = 5_000
"""The checker's time grows faster than a run, so longer ones are left out."""

RARELY_HARMFUL = (
    "counts_refusals",
    "counts_old_votes",
    "commits_although_it_refuses",
    "Entries of older terms are committed by counting",
)


def rules_of(seed: int) -> tuple[str, AnyRules]:
    """The name and the rules of a run. They take turns, so that a few runs have many of them."""
    kinds = ODD_KINDS if seed % 2 else EVEN_KINDS
    turn, place = divmod(seed // 2, len(kinds))
    kind = kinds[place]
    number = turn * kinds.count(kind) + kinds[:place].count(kind)
    return list(kind.items())[number % len(kind)]


def staged_runs() -> Iterator[tuple[str, Cluster]]:
    """Runs with what random faults seldom cause, each with its name."""
    for number, bug in PLANTED_BUGS.items():
        cluster = bug.reproduce()
        if len(cluster.trace) <= MAX_EVENTS:
            yield f"the trigger of bug {number}", cluster
    for name in RARELY_HARMFUL:
        yield f"the counterexample to {name}", what_breaks((WRONG_RULES | EXAM_RULES)[name]).cluster
    yield "slow pre-votes", _slow_pre_votes()
    yield "a held entry", _held_entry()
    yield "an old leader's snapshot", _late_snapshot(is_duplicated=False)
    yield "a duplicated snapshot", _late_snapshot(is_duplicated=True)
    yield "a crash between two pieces", _crash_between_pieces()


def _slow_pre_votes() -> Cluster:
    """The answers to one round of pre-votes arrive during the next."""
    cluster = Cluster(3, 1, PRODUCTION)
    cluster.client().set("x", 1)
    leader, (candidate, voter) = cluster.leader, cluster.followers
    cluster.set_link(candidate, voter, delay_ms=60)
    cluster.set_link(voter, candidate, delay_ms=60)
    cluster.isolate(leader)
    for _ in range(3):
        cluster.time_out(candidate)
        cluster.run_for(100)
    return cluster


def _held_entry() -> Cluster:
    cluster = Cluster(3, seed=1)
    cluster.client().set("x", 1)
    write = cluster.submit("SET x 2", through=cluster.leader)
    cluster.run_until(lambda: _in_flight(cluster, "entries"))
    cluster.hold_message(_in_flight(cluster, "entries")[0])
    write.result()
    return cluster


def _late_snapshot(*, is_duplicated: bool) -> Cluster:
    cluster = Cluster(3, seed=1)
    leader = cluster.run_until_elected()
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.crash(follower)
    cluster.client().set("x", 1)
    cluster.take_snapshot(leader)
    cluster.run_for(100)
    cluster.restart(follower)
    cluster.run_until(lambda: _in_flight(cluster, "data"))
    if is_duplicated:
        message = _in_flight(cluster, "data")[0]
        cluster.duplicate_message(message)
        cluster.delay_message(message, 50)
    else:
        cluster.time_out(follower)
    cluster.run_for(100)
    return cluster


def _crash_between_pieces() -> Cluster:
    cluster = RECIPES["Snapshot for a follower"].cluster()
    cluster.run_until(lambda: getattr(cluster.view.servers["S3"].offered, "data", None))
    cluster.crash("S3")
    return cluster


def _in_flight(cluster: Cluster, field: str) -> list[int]:
    """The ids of the messages on their way that carry something in this field."""
    messages = cluster.view.messages
    return [number for number, it in messages.items() if getattr(it.message, field, None)]


def random_run(seed: int) -> Cluster:
    random = Random(seed)
    config = random.choice((FIGURE_2, Config(), PRODUCTION))
    for setting in SETTINGS:
        if random.random() < 0.2:
            with suppress(ConfigError):  # not all settings go together
                config = config.replace(**setting)
    _, rules = rules_of(seed)
    cluster = Cluster(random.choice((3, 3, 4, 5, 5)), seed, config, rules, checks=False)
    with suppress(RuleError):  # a wrong rule may end the run
        cluster.run_for(random.choice((0, 350, 350, 350)))
        for _ in range(random.randint(8, 16)):
            with suppress(ControlError, ConfigError):  # not every action is possible
                _random_action(cluster, random)()
            cluster.run_for(random.choice((1, 12, 30, 60, 120, 350)))
        if random.random() < 0.5:
            repair(cluster)
        cluster.run_for(300)
    return cluster


def _random_action(cluster: Cluster, random: Random) -> Callable[[], object]:
    kind = random.choices((_commands, _faults, possible_actions), weights=(4, 5, 3))[0]
    return random.choice(kind(cluster, random))


def _commands(cluster: Cluster, random: Random) -> list[Callable[[], object]]:
    def submit(clients: tuple[str, ...], through: str | None) -> None:
        for client in clients:
            cluster.submit(random.choice(COMMANDS), client=client, through=through)
            cluster.run_for(4)

    client = random.choice(("C1", "C2", "C3"))
    return [
        lambda: submit((client,), cluster.leader),
        lambda: submit((client,), random.choice(cluster.server_ids)),
        lambda: submit(("C1", "C2", "C3"), cluster.leader),
    ]


def _faults(cluster: Cluster, random: Random) -> list[Callable[[], object]]:
    """The faults and repairs that `possible_actions` lacks. Half of them aim at the leader."""
    view = cluster.view
    names = random.sample(cluster.server_ids, len(cluster.server_ids))
    if random.random() < 0.5:
        names.sort(key=lambda name: name != view.leader)
    one, *others = names
    some = others[: random.randint(1, len(others))]
    down = next((name for name in names if not view.servers[name].alive), one)
    paused = next((name for name in names if view.servers[name].paused), one)
    message = random.choice(sorted(view.messages) or [0])

    def kill_during_a_sync() -> None:
        cluster.set_disk(one, sync_ms=120)
        cluster.submit("SET x 4", client="C1", through=view.leader)
        cluster.run_for(60)
        cluster.crash(one, power_loss=False)
        cluster.run_for(5)
        cluster.restart(one)

    return [
        lambda: cluster.crash(one),
        lambda: cluster.crash(*some[:2]),
        lambda: cluster.crash(one, power_loss=False),
        kill_during_a_sync,
        lambda: cluster.restart(down),
        lambda: cluster.restart(down),
        lambda: random.choice((cluster.flip_bit, cluster.wipe))(down),
        lambda: cluster.resume(paused),
        lambda: cluster.time_out(one),
        lambda: [cluster.time_out(name) for name in others[:2]],
        lambda: cluster.isolate(one),
        lambda: cluster.partition(names[:2], names[2:]),
        lambda: [cluster.set_link(one, name, up=False) for name in some],
        lambda: [cluster.set_link(name, one, up=False) for name in some],
        lambda: cluster.set_link(one, others[0], delay_ms=random.choice((60, 400))),
        lambda: cluster.set_config(**random.choice(({"delay_ms": 120}, {"loss": 0.3}))),
        cluster.heal,
        cluster.heal,
        lambda: repair(cluster),
        lambda: cluster.duplicate_message(message),
        lambda: random.choice((cluster.drop_message, cluster.hold_message))(message),
        lambda: cluster.take_snapshot(one),
        lambda: cluster.remove_server(one),
    ]
