"""The files that 1.6.0 wrote still open. Never regenerate them.

No format has changed, but more questions accept `no_op=False`, so an answer can have that setting.
"""

from pathlib import Path

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score

FILES = Path(__file__).parent / "written_by_1.6.0"


def scripted_run() -> Cluster:
    """The calls behind the recording, the scenario, the link and the answer."""
    cluster = Cluster(seed=6, no_op=False)
    client = cluster.client()
    client.set("city", "Tromsø")
    cluster.crash(cluster.leader)
    client.set("river", "Glomma")
    cluster.run_for(100)
    return cluster


def test_the_same_seed_and_calls_give_the_recording_the_scenario_and_the_link() -> None:
    cluster = scripted_run()
    link = (FILES / "link.txt").read_text(encoding="utf-8").strip()
    assert diff(cluster, Recording.load(FILES / "run.parquet")) is None
    assert diff(cluster, Cluster.from_url(link)) is None
    assert Scenario.load(FILES / "scenario.json") == cluster.scenario


def test_the_write_after_the_crash_waits_for_an_outage() -> None:
    operations = Recording.load(FILES / "run.parquet").operations.set_index("key")
    assert operations.loc["river", "outage_ms"] > 0


def test_the_answer_keeps_its_score() -> None:
    assert score(FILES / "answers.json").right == 1
