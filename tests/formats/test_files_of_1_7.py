"""The files that 1.7.0 wrote still open. Never regenerate them.

They use what 1.7.0 added: a workload with `open_loop`, which adds clients during an outage.
"""

from pathlib import Path

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.formats.migrations.scenarios import with_former_snapshots

FILES = Path(__file__).parent / "written_by_1.7.0"
FIRST_CLIENT_COUNT = 2


def scripted_run() -> Cluster:
    """The calls behind the recording, the scenario, the link and the answer."""
    cluster = Cluster(size=3, seed=7)
    cluster.run_until_elected()
    cluster.start_workload(clients=FIRST_CLIENT_COUNT, rate=20, open_loop=True)
    cluster.run_for(300)
    cluster.crash(cluster.leader)
    cluster.run_for(900)
    return cluster


def test_the_same_seed_and_calls_give_the_recording_the_scenario_and_the_link() -> None:
    cluster = scripted_run()
    run = Recording.load(FILES / "run.parquet")
    link = (FILES / "link.txt").read_text(encoding="utf-8").strip()
    assert diff(cluster, run) is None
    assert diff(cluster, Cluster.from_url(link)) is None
    assert cluster.scenario == run.scenario
    assert Scenario.load(FILES / "scenario.json") == with_former_snapshots(run.scenario)


def test_more_clients_wait_for_the_outage_than_the_workload_started_with() -> None:
    operations = Recording.load(FILES / "run.parquet").operations
    waiting_clients = set(operations.loc[operations["outage_ms"] > 0, "client"])
    assert len(waiting_clients) > FIRST_CLIENT_COUNT


def test_the_answer_keeps_its_score_and_its_scenario() -> None:
    assert score(FILES / "answers.json").right == 1
    (answer,) = load_answers(FILES / "answers.json")
    assert answer.scenario == with_former_snapshots(scripted_run().scenario)
