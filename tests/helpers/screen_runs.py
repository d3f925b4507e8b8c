"""Six runs with real data, all of which must be readable on the screen."""

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.staging import RECIPE_SEED


def _after(commands: list[str], size: int = 5, config: Config | None = None) -> Cluster:
    cluster = Cluster(size=size, seed=RECIPE_SEED, config=config or Config())
    cluster.run_until_elected()
    return _write(cluster, commands)


def _write(cluster: Cluster, commands: list[str], client: str = "C1") -> Cluster:
    for command in commands:
        cluster.client(client).run(command)
    cluster.run_for(200)
    return cluster


def first_write() -> Cluster:
    return _after(["SET mykey myvalue"])


def eight_commands() -> Cluster:
    writes = ["name alice", "balance 1275", "city Paris", "color red", "language Python"]
    others = ["DELETE color", "CAS balance 1275 900", "SET mykey myvalue"]
    return _after([*(f"SET {write}" for write in writes), *others])


def two_leaders() -> Cluster:
    """20 keys. SET city Berlin will be overwritten; the stores differ in three keys."""
    users = [f"user:{number} customer-{number + 40}@example.org" for number in range(15)]
    writes = [*users, "balance 900", "color red", "name alice", "city Paris"]
    patient = Config(client_retry_ms=5_000)  # a retry would be a second entry
    cluster = _after([f"SET {write}" for write in writes[:-1]], config=patient)
    _write(cluster, [f"SET {writes[-1]}"], client="C2")
    cluster.partition({"S1", "S2", "C1"}, {"S3", "S4", "S5", "C2"})
    cluster.submit("SET city Berlin", client="C1", through="S1")
    cluster.run_for(600)
    for write in ("color blue", "balance 1000", "balance 1275", "color green", "mykey myvalue"):
        cluster.submit(f"SET {write}", client="C2", through=cluster.leader)
        cluster.run_for(160)
    return cluster


def nine_servers() -> Cluster:
    """50 similar commands. One follower crashed at index 22."""
    writes = [f"SET user:{number % 10} customer-{number}@example.org" for number in range(50)]
    cluster = _after(writes[:20], size=9)
    cluster.crash(next(server for server in cluster.server_ids if server != cluster.leader))
    return _write(cluster, writes[20:])


def long_run(entries: int = 10_000, keys: int = 1_000) -> Cluster:
    """With snapshots. The last commands are still being replicated."""
    cluster = _after([])
    for number in range(entries):
        cluster.submit(f"SET order:{number % keys} parcel-{number}", client=f"C{number % 20 + 1}")
        cluster.run_for(4)
    return cluster


def odd_values() -> Cluster:
    essay = "the-start-" + "0123456789" * 48 + "-is-at-end"
    return _after([f"SET essay {essay}", 'SET empty ""', "SET 都市 東京都渋谷区", "SET tag <b>"])


SCREEN_RUNS = (first_write, eight_commands, two_leaders, nine_servers, long_run, odd_values)


def committed_and_crashed() -> Cluster:
    """S2 commits entry 4 with S1 and S3, answers, and crashes before they know of the commit."""
    cluster = Cluster(seed=2)
    cluster.client().set("city", "Paris")
    cluster.run_for(100)
    cluster.cut("S2", "S4")
    cluster.cut("S2", "S5")
    cluster.submit("SET city Rome")
    run_until_view(cluster, lambda view: view.servers["S2"].commit_index == 4)
    cluster.crash("S2")
    cluster.heal()
    cluster.run_for(30)
    return cluster
