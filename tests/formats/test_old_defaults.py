"""Files that 1.7.0 wrote with its defaults repeat their runs. Never regenerate them.

Each run relies on one default that is different now; its name says which.
"""

import json
from pathlib import Path
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, Config, Recording, Scenario, diff
from raftcore.actions import StartWorkload
from raftcore.course import score
from raftcore.course.challenges import ChallengeSpec, verify
from raftcore.formats.migrations.scenarios import with_former_snapshots

FILES = Path(__file__).parent / "written_by_1.7.0" / "defaults"
RUNS = sorted(path.stem for path in FILES.glob("*.parquet"))
LINKS = sorted(path.name.removesuffix("_link.txt") for path in FILES.glob("*_link.txt"))

pytestmark = pytest.mark.filterwarnings("ignore:Some timers are too short")  # in far_regions


def deposit(store, account: str, amount: int):
    store[account] = store.get(account, 0) + amount


async def reader(client):
    await client.set("order:1", 1)
    for _ in range(4):
        await client.get("order:1", mode="stale")


def just_before_a_heartbeat(seed: int) -> Cluster:
    """For the seed of the saved challenge, this misses a heartbeat by a rounding error."""
    cluster = Cluster(size=3, seed=seed)
    cluster.run_until(lambda: cluster.view.leaders)
    cluster.run_for(1_000)
    return cluster


NO_LEADER = ChallengeSpec(
    start=just_before_a_heartbeat, goal="Have no leader.", solved=lambda view: not view.leaders
)


def repeat(saved: Scenario, until_ms: float) -> Cluster:
    commands = [deposit] if saved.commands else None
    cluster = Cluster.from_scenario(saved, commands=commands, workload=[reader])
    cluster.run_to(until_ms)
    return cluster


def test_all_runs_are_there():
    assert (len(RUNS), len(LINKS)) == (10, 8)


@pytest.mark.parametrize("name", RUNS)
def test_a_scenario_file_repeats_its_recording_also_after_saving_both_again(name: str, tmp_path):
    run = Recording.load(FILES / f"{name}.parquet")
    saved = Scenario.load(FILES / f"{name}.json")
    assert saved == with_former_snapshots(run.scenario)
    assert diff(repeat(saved, run.now_ms), run) is None

    run.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").scenario == run.scenario
    assert Scenario.from_json(saved.to_json()) == saved


@pytest.mark.parametrize("name", LINKS)
def test_a_link_repeats_its_run_also_after_sharing_it_again(name: str):
    run = Recording.load(FILES / f"{name}.parquet")
    cluster = Cluster.from_url((FILES / f"{name}_link.txt").read_text(encoding="utf-8"))
    assert diff(cluster, run) is None
    assert diff(Cluster.from_url(cluster.to_url("https://example.org")), run) is None


@pytest.mark.parametrize("name", ["far_regions", "overwritten_keys", "stale_reads", "heartbeat"])
def test_the_code_for_an_old_run_repeats_it(name: str):
    run = Recording.load(FILES / f"{name}.parquet")
    namespace: dict = {}
    exec(repeat(run.scenario, run.now_ms).as_code(), namespace)
    assert diff(namespace["cluster"], run) is None


def test_a_handwritten_file_keeps_the_defaults_of_its_version():
    text = """{"format": "raftlab scenario", "version": 3, "scenario": {"size": 1, "seed": 1,
        "config": {"reads": "lease"},
        "actions": [{"type": "StartWorkload", "at_ms": 0, "rate": 500}]}}"""
    saved = Scenario.from_json(text)
    assert saved.config == Config(reads="lease", leader_guard=False, overload_protection=False)
    assert saved.actions == (StartWorkload(0, clients=10, rate=500),)


@pytest.mark.parametrize("way", ["submit", "requests"])
@pytest.mark.parametrize("seed", seeds(6, weekly=60))
def test_an_old_workload_keeps_its_keys_however_the_user_wrote_them(seed: int, way: str):
    """In 1.x, a workload always used order:1, order:2 and so on."""
    random = Random(seed)
    key_count = random.choice([1, 3, 12])
    write = random.choice(["SET {} a", "APPEND {} a", "DELETE {}", "CAS {} ABSENT a"])
    command = write.format(f"order:{random.randint(1, key_count)}")
    cluster = Cluster(size=3, seed=seed)
    if way == "submit":
        cluster.submit(command)
    else:
        cluster.start_workload(requests=random.sample([command, "GET city"], 2))
    cluster.run_for(1_000)
    cluster.start_workload(rate=200, keys=key_count)
    contents = json.loads(cluster.scenario.to_json()) | {"version": 3}

    old_run = repeat(Scenario.from_json(json.dumps(contents)), 1_600)
    used_keys = set(old_run.recording.operations["key"]) - {"city"}
    assert used_keys == {f"order:{number}" for number in range(1, key_count + 1)}


def test_saved_answers_and_challenges_keep_their_points():
    assert score(FILES / "tasks" / "answers.json").right == 4
    judgement = verify(Recording.load(FILES / "tasks" / "challenge.parquet"), NO_LEADER)
    assert judgement.solved
    assert not judgement.differs
