"""A correct invariant never makes `violations` raise, and a hunt names one that reads nothing."""

from contextlib import suppress
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import Cluster, Recording, Refused, RuleError
from raftcore.fuzz import hunt


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def withdraw(store, account: str, amount: int):
    if store.get(account, 0) < amount:
        raise Refused("not enough money")
    store[account] -= amount


def money_is_kept(store):
    return store["C1"] + store["C2"] + store["C3"] <= 300


def assert_no_violations(cluster):
    cluster.recording.save("run.parquet")
    assert not cluster.violations
    assert cluster.recording.violations.empty
    assert Recording.load("run.parquet").violations.empty


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_nothing_is_raised_before_the_first_write(seed):
    cluster = Cluster(3, seed, commands=[withdraw], invariants=[money_is_kept])
    client = cluster.client()
    calls = lambda: client.get("C1"), lambda: client.call("withdraw", "C1", 5)
    for call in Random(seed).choices([*calls, lambda: client.cas("C1", 1, 2)], k=3):
        with suppress(Refused):
            call()
        assert_no_violations(cluster)


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_nothing_is_raised_while_clients_set_the_store_up(seed):
    cluster = Cluster(3, seed, invariants=[money_is_kept])
    for name in Random(seed).sample(["C1", "C2", "C3"], 3):
        last_write = cluster.submit(f"SET {name} 100")
    while not last_write.done():
        cluster.run_for(40)
        assert_no_violations(cluster)


async def open_account(client):
    await client.sleep(client.random.uniform(0, 900))
    await client.set(f"C{int(client.id[-1])}", 100)


async def write_for_ever(client):
    while True:
        await client.set("C1", 100)


def test_a_program_that_sleeps_is_still_setting_up_but_one_that_only_repeats_itself_is_not():
    cluster = Cluster(3, invariants=[money_is_kept])
    cluster.start_workload(open_account, clients=3)
    for _ in range(30):
        cluster.run_for(50)
        assert_no_violations(cluster)

    cluster = Cluster(3, invariants=[money_is_kept])
    cluster.start_workload(write_for_ever, clients=3)
    cluster.run_for(4_000)
    with pytest.raises(RuleError, match=r"money_is_kept was never checked.*C2"):
        _ = cluster.violations


def test_the_advice_for_a_store_that_stays_incomplete_helps():
    def patient(store):
        return "C3" not in store or money_is_kept(store)

    cluster = Cluster(3, invariants=[money_is_kept])
    cluster.client().set("C1", 100)
    with pytest.raises(RuleError, match="return True until"):
        _ = cluster.violations
    cluster = Cluster(3, invariants=[patient])
    cluster.client().set("C1", 100)
    assert_no_violations(cluster)


@pytest.mark.parametrize(
    "invariant, is_named",
    [
        (lambda store: store.get("adda", 0) >= 0, True),
        (lambda store: "adda" not in store, True),
        (lambda store: store.get("adda", 0) + store.get("ada", 0) >= 0, False),
        (lambda store: "adda" not in store and all(it >= 0 for it in store.values()), False),
        (lambda store: "adda" not in store and len(store) < 5, False),
    ],
)
def test_a_hunt_says_if_an_invariant_has_read_only_keys_that_never_existed(invariant, is_named):
    lines = []
    application = {"commands": [withdraw], "setup": ["SET ada 9"], "requests": ["WITHDRAW ada 1"]}
    invariants = {"no_debt": invariant}
    assert not hunt(
        invariants=invariants, **application, seeds=2, cores=1, on_progress=lines.append
    )
    assert (lines[-1] == Mentions("no_debt … only keys that never existed … adda")) == is_named


def stamp(store):
    store["stamped_ms"] = store.now_ms


def is_not_stamped_in_the_future(store):
    return store.get("stamped_ms", 0) <= store.now_ms


def test_an_invariant_has_the_time_of_the_entry_like_its_command():
    cluster = Cluster(size=3, commands=[stamp], invariants=[is_not_stamped_in_the_future])
    cluster.client().call("stamp")
    assert cluster.client().get("stamped_ms") > 0
    assert_no_violations(cluster)
