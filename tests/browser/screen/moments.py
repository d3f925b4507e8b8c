"""The runs with which the screen was designed."""

from random import Random

from raftcore import PRODUCTION, RECIPES, Cluster, Config, by_hand

SIX_KEYS = ("mykey myvalue", "name alice", "city Paris", "color red", "balance 1275", "cart tea")
TWENTY_KEYS = (
    "config/db/host db-primary.internal",
    "lock/migrations worker-7",
    *(f"inventory/sku-{number} {number - 4291}" for number in range(4411, 4416)),
    *(f"price/sku-{number} {number - 4392}.99" for number in range(4411, 4416)),
    *(f"user:{number}:plan free" for number in range(1001, 1004)),
    "service/api/replicas 3",
    'cart:1001 ["tea", "milk"]',
    "service/web/image registry/web:2.7.1",
    'session:9f2c {"user": 1001, "ttl": 900}',
    "service/api/image registry/api:1.42.0",
)


def six_keys(size: int = 5) -> Cluster:
    cluster = Cluster(size=size, seed=2)
    for pair in SIX_KEYS:
        cluster.client("C1").run(f"SET {pair}")
    cluster.run_for(200)
    return cluster


def eight_short_writes() -> Cluster:
    cluster = Cluster(seed=2)
    for key in "abcdwxyz":
        cluster.client("C1").set(key, 1000)
    cluster.run_for(200)
    return cluster


def majority_commits() -> Cluster:
    """Step 3 of the README. The old leader is S2."""
    cluster = six_keys()
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(600)
    cluster.submit("SET color green", client="C1", through=cluster.leader)
    cluster.run_for(200)
    return cluster


def minority_is_asked() -> Cluster:
    """Step 4 of the README, once the client has found the majority."""
    cluster = majority_commits()
    write = cluster.submit("SET city Berlin", client="C1", through="S2")
    cluster.run_until(write.done)
    cluster.run_for(100)
    return cluster


def twenty_commands(clients: int = 1) -> Cluster:
    cluster = Cluster(seed=2, config=Config(client_retry_ms=5_000))  # a retry is a second entry
    for number, pair in enumerate(TWENTY_KEYS):
        cluster.client(f"C{number % clients + 1}").run(f"SET {pair}")
    cluster.run_for(200)
    return cluster


def twenty_commands_and_a_partition() -> Cluster:
    """Each side has three more writes. Those of the old leader, S2, will be overwritten."""
    cluster = twenty_commands(clients=4)
    cluster.partition({"S1", "S2", "C2", "C3", "C4"}, {"S3", "S4", "S5", "C1"})
    lost = ("city Berlin", "lock/migrations worker-2", "price/sku-4412 4.50")
    for number, pair in enumerate(lost, 2):
        cluster.submit(f"SET {pair}", client=f"C{number}", through="S2")
    cluster.run_for(600)
    for pair in (
        "user:1002:plan pro",
        "config/db/host db-replica.internal",
        "inventory/sku-4411 119",
    ):
        write = cluster.submit(f"SET {pair}", client="C1", through=cluster.leader)
        cluster.run_until(write.done)
    cluster.run_for(200)
    return cluster


def long_conflict() -> Cluster:
    """S1 and S2 will lose 16 writes, of which the first is out of view. S3 has a snapshot."""
    cluster = twenty_commands(clients=17)
    cluster.take_snapshot("S3")
    cluster.partition({"S1", "S2"})
    for number in range(2, 18):
        cluster.submit(f"SET seat {number}", client=f"C{number}", through="S2")
    cluster.run_for(600)
    for number in range(20):
        cluster.submit(f"SET gate {number}", client="C1", through=cluster.leader).result()
    return cluster


def stalled_commands() -> Cluster:
    """The leader hears no follower, so two clients repeat their commands in turns."""
    cluster = six_keys()
    cluster.client("C2").set("city", "Oslo")
    for follower in cluster.followers:
        cluster.set_link(follower, cluster.leader, up=False)
    cluster.submit("SET city Berlin", client="C1")
    cluster.submit("SET color green", client="C2")
    cluster.run_for(3_000)
    return cluster


def readme_partition() -> Cluster:
    """Steps 1 to 4 of the README, while only the minority has Berlin."""
    cluster = Cluster(seed=2)
    cluster.client("C1").run("SET mykey myvalue")
    first = cluster.leader
    cluster.crash(first)
    old = cluster.run_until_elected()
    cluster.restart(first)
    cluster.run_for(200)
    others = [name for name in cluster.server_ids if name != old]
    cluster.partition({old, others[0]}, others[1:])
    cluster.run_for(1_000)
    cluster.submit("SET color green", client="C1", through=cluster.leader)
    cluster.run_for(200)
    cluster.submit("SET city Berlin", client="C1", through=old)
    cluster.run_for(60)
    return cluster


def figure_7() -> Cluster:
    """S1 has won the election, and its first AppendEntries are held."""
    servers = RECIPES["Figure 7"].cluster().view.servers
    logs = {name: " ".join(str(entry.term) for entry in it.log) for name, it in servers.items()}
    cluster = by_hand(logs, senders=["S1"])
    cluster.time_out("S1")
    cluster.run_for(1)
    for message in sorted(cluster.view.messages):
        cluster.release_message(message)
    cluster.run_for(50)
    return cluster


def nine_under_load() -> Cluster:
    cluster = Cluster(size=9, seed=2, config=PRODUCTION)
    leader = cluster.run_until_elected()
    cluster.start_workload()
    cluster.run_for(1_000)
    cluster.isolate(next(name for name in cluster.server_ids if name != leader))
    cluster.run_for(1_000)
    for name in cluster.server_ids:
        cluster.take_snapshot(name)
    cluster.run_for(500)
    return cluster


def random_faults(size: int, seed: int) -> Cluster:
    """Writes, crashes and partitions at random. An odd seed ends during an election."""
    random = Random(f"{size} {seed}")
    cluster = Cluster(size=size, seed=seed)
    names = list(cluster.server_ids)
    cluster.run_until_elected()
    for _ in range(random.randint(2, 7)):
        for client in ("C1", "C2", "C3"):
            if client not in cluster.view.pending:
                cluster.submit(f"SET {random.choice(SIX_KEYS + TWENTY_KEYS)}", client=client)
        cluster.run_for(random.uniform(10, 200))
        name = random.choice(names)
        match random.choice(("power", "partition", "isolate", "heal")):
            case "power" if cluster.view.servers[name].alive:
                cluster.crash(name)
            case "power":
                cluster.restart(name)
            case "partition":
                cluster.partition(random.sample(names, size // 2))
            case "isolate":
                cluster.isolate(cluster.leader or name)
            case "heal":
                cluster.heal()
        cluster.run_for(random.uniform(10, 500))
    followers = [it.id for it in cluster.view.servers.values() if it.alive and it.leader != it.id]
    if seed % 2 and followers:
        cluster.time_out(random.choice(followers))
        cluster.run_for(random.uniform(1, 15))
    return cluster


def many_keys() -> Cluster:
    """Nine servers with 100 keys. One is cut off, and has missed the last three writes."""
    cluster = Cluster(size=9, seed=2, config=PRODUCTION, commands=[add_users])
    cluster.client().run("ADD_USERS 100")
    cluster.run_for(200)
    cluster.isolate(next(name for name in cluster.server_ids if name != cluster.leader))
    for number in (1080, 1007, 1050):
        cluster.client().set(f"user:{number}:plan", "pro")
    cluster.run_for(200)
    return cluster


def add_users(store, count: int):
    for number in range(1001, 1001 + count):
        store[f"user:{number}:plan"] = "free" if number % 3 else {"trial": number, "days": 30}


def transfer(store, source: str, target: str, amount: int):
    store[source] -= amount
    store[target] += amount


def bank() -> Cluster:
    cluster = Cluster(seed=2, commands=[transfer])
    for name in ("alice", "bob", "carol", "dave", "erin"):
        cluster.client().set(name, 1_000)
    for arguments in ("alice bob 250", "carol erin 75", "bob dave 120"):
        cluster.client().run(f"TRANSFER {arguments}")
    return cluster


def enqueue(store, task: str, owner: str):
    store.setdefault("queue", []).append({"task": task, "owner": owner, "tries": 0})


def job_queue() -> Cluster:
    cluster = Cluster(seed=2, commands=[enqueue])
    cluster.client().set("limit", 10)
    for arguments in ("mail alice", "backup bob", "invoice carol"):
        cluster.client().run(f"ENQUEUE {arguments}")
    cluster.run_for(200)
    return cluster
