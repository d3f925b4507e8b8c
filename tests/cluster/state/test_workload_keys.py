"""A workload never overwrites a key that the user wrote, whenever and however they wrote it."""

from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster
from raftcore.actions import StartWorkload, Submit
from widgets import Lab
from widgets.play.player_commands import handle_command

KEYS = 3


def workload_keys(cluster: Cluster) -> list[str]:
    operations = cluster.recording.operations
    return sorted(set(operations.loc[operations["client"].str.len() > 2, "key"]))


def write(cluster: Cluster, random: Random, key: str, value: str) -> None:
    client = random.choice(["C1", "C2"])
    match random.choice(["client", "submit", "schedule"]):
        case "client":
            cluster.client(client).set(key, value)
        case "submit":
            cluster.submit(f"SET {key} {value}", client=client).result()
        case "schedule":
            cluster.act(Submit(cluster.now_ms + 5, client, f"SET {key} {value}"))
            cluster.run_for(5)
            cluster.client(client).get(key)  # waits for the write


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("seed", seeds(25, weekly=300))
def test_the_users_last_write_to_each_key_stays(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed, delay_ms=(1, 40))
    expected_store = {}
    for step in range(8):
        rate = random.choice([20, 150])
        match random.choice(["write", "write", "write", "method", "action", "fork", "crash"]):
            case "write":
                key = random.choice([f"order:{random.randint(1, KEYS)}", *workload_keys(cluster)])
                expected_store[key] = f"mine{step}"
                write(cluster, random, key, expected_store[key])
            case "method":
                cluster.start_workload(rate=rate, keys=KEYS, read_share=0.1)
            case "action":
                cluster.act(StartWorkload(cluster.now_ms + 1, rate=rate, keys=KEYS, read_share=0))
            case "fork":
                cluster = cluster.fork()
            case "crash":
                server = cluster.leader or "S1"
                cluster.crash(server)
                cluster.restart(server)
        cluster.run_for(random.uniform(5, 150))
    cluster.run_for(1_000)
    assert {key: cluster.client().get(key) for key in expected_store} == expected_store
    assert not cluster.violations


@pytest.mark.parametrize("seed", seeds(10, weekly=200))
def test_writes_that_queue_behind_other_commands_stay_too(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    cluster.client("C1").set("city", "Oslo")
    cluster.start_workload(clients=3, keys=KEYS, read_share=0, always_busy=True)
    cluster.run_for(500)
    # The workload's writes are on their way for longer than the user's commands take.
    for client in "C101", "C102", "C103":
        for server in cluster.server_ids:
            cluster.set_link(client, server, delay_ms=random.uniform(300, 450))
    cluster.run_for(random.uniform(80, 120))

    expected_store = {f"order:{number}": f"mine{number}" for number in range(1, KEYS + 1)}
    for key, value in random.sample(sorted(expected_store.items()), KEYS):
        cluster.submit(random.choice(["GET city", "SET city Rome"]), client="C1")
        cluster.submit(f"SET {key} {value}", client="C1")
    cluster.run_for(3_000)
    assert {key: cluster.client().get(key) for key in expected_store} == expected_store


def test_the_labs_menu_leaves_the_keys_of_the_guides_first_experiment():
    cluster = Cluster(size=3)
    keys = [f"order:{number}" for number in range(12)]
    for key in keys:
        cluster.client().set(key, "paid")
    with Lab(cluster, playing=False) as lab:
        handle_command(lab._player, {"type": "StartWorkload", "rate": 20})
    cluster.run_for(3_000)
    assert {cluster.client().get(key) for key in keys} == {"paid"}


def test_a_workload_keeps_its_number_of_keys_and_the_names_that_are_free():
    cluster = Cluster(size=3)
    cluster.client().set("order:2", "mine")
    cluster.client().get("order:1")
    cluster.start_workload(keys=3, rate=100)
    cluster.run_for(1_000)
    assert workload_keys(cluster) == ["order:1", "order:3", "workload:2"]


@pytest.mark.parametrize("seed", seeds(4, weekly=40))
def test_the_users_write_does_not_wait_for_the_workloads_backlog(seed: int):
    cluster = Cluster(size=3, seed=seed)
    cluster.act(StartWorkload(0, clients=3, rate=300, keys=2, read_share=0))
    cluster.run_for(2_000)
    write = cluster.submit("SET order:1 mine")
    write.result()
    assert write.latency_ms < 500  # The backlog takes over ten seconds.
    cluster.stop_workload()
    cluster.run_for(20_000)
    assert cluster.client().get("order:1") == "mine"
    assert not cluster.violations
    # The table has the commands that were really sent.
    operations = cluster.recording.operations.query("operation == 'set'")
    assert operations["took_effect"].all()
    assert operations.query("key == 'order:1'").nlargest(1, "index")["client"].item() == "C1"


def test_a_workload_that_only_reads_finds_what_an_earlier_one_wrote():
    cluster = Cluster(size=3, commands=[place_order])
    cluster.start_workload(keys=2, read_share=0)
    cluster.run_for(1_500)
    cluster.start_workload(keys=2, read_share=1)
    cluster.run_for(1_000)
    reads = cluster.recording.operations.query("operation == 'get' and outcome == 'ok'")
    assert len(reads) > 0
    assert reads["result"].notna().all()


def place_order(store, number: int):
    store[f"order:{number}"] = "mine"


async def shopper(client):
    await client.set("order:1", "mine")


@pytest.mark.parametrize("way", ["command", "program", "requests"])
def test_what_the_users_code_or_requests_wrote_stays(way: str):
    cluster = Cluster(size=3, commands=[place_order] if way == "command" else None)
    if way == "command":
        cluster.client().call("place_order", 1)
    elif way == "program":
        cluster.start_workload(shopper)
    else:
        cluster.start_workload(requests=["SET order:1 mine"])
    cluster.run_for(1_000)
    cluster.start_workload(keys=1)
    cluster.run_for(1_000)
    assert cluster.client().get("order:1") == "mine"


@pytest.mark.parametrize("settings", [{"read_share": 1}, {"shares_keys": True}])
def test_a_workload_that_only_reads_or_may_share_uses_the_users_keys(settings: dict):
    cluster = Cluster(size=3)
    cluster.client().set("order:1", "mine")
    cluster.start_workload(keys=1, **settings)
    cluster.run_for(500)
    assert workload_keys(cluster) == ["order:1"]
