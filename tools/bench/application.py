"""A bank with a custom command and an invariant, compared with the same number of SETs."""

from raftcore import Call, Cluster, Refused, Set, Store
from tools.bench.measurement import Measurement, best_of, rate

CLIENTS = 10
COMMANDS = 2_000
ROUNDS = 3


def transfer(store: Store, source: str, target: str, amount: int) -> None:
    if store[source] < amount:
        raise Refused("not enough money")
    store[source] -= amount
    store[target] += amount


def money_is_kept(store: Store) -> bool:
    return store["ada"] + store["bo"] == COMMANDS


def commands_per_second(cluster: Cluster, command: Call | Set) -> float:
    cluster.client().set("ada", str(COMMANDS))
    cluster.client().set("bo", "0")

    def commit() -> int:
        sent = [cluster.submit(f"C{number % CLIENTS + 1}", command) for number in range(COMMANDS)]
        while any(last.answer is None for last in sent[-CLIENTS:]):
            cluster.run_for(200)
        assert not cluster.violations
        return COMMANDS

    return rate(commit)


def sets() -> float:
    return commands_per_second(Cluster(), Set("ada", "1"))


def transfers() -> float:
    cluster = Cluster(commands=[transfer], invariants=[money_is_kept])
    return commands_per_second(cluster, Call("TRANSFER", ("ada", "bo", "1")))


def bank_measurement() -> Measurement:
    plain, own = best_of(ROUNDS, sets, transfers)
    ratio = own / plain
    name = "transfers/s with an invariant"
    return Measurement(name, f"{own:,.0f}", f"SET {plain:,.0f}", ratio, "≥ 0.5", ratio >= 0.5)
