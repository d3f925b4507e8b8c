"""The files that 1.3.0 wrote still open. Never regenerate them.

They use what 1.3.0 added. With regions, the default delay is a local network's, a workload's
clients are spread, and stale reads stay nearby. A server that has lost committed entries halts.
"""

from pathlib import Path

import pytest

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.explain import why_no_leader
from raftcore.formats.migrations.scenarios import with_former_snapshots
from raftcore.trace.identity import run_digest

FILES = Path(__file__).parent / "written_by_1.3.0"


def scripted_run(**settings: object) -> Cluster:
    """The calls behind run.parquet, the scenario, the links and the first answer."""
    cluster = Cluster(
        size=3,
        seed=7,
        regions={"us": ["S1", "S2"], "eu": ["S3"]},
        round_trips_ms={"us": {"eu": 29}, "eu": {"us": 31}},
        reads="stale",
        **settings,
    )
    cluster.time_out("S1")
    cluster.client().set("city", "Tromsø")
    cluster.start_workload(clients=2, rate=20, read_share=0.5, sticky_reads=True)
    cluster.run_for(1_000)
    cluster.stop_workload()
    cluster.run_for(300)
    cluster.crash("S1")
    return cluster


def halted_run() -> Cluster:
    """The calls behind halted_run.parquet: a new leader deletes entries that S1 has committed."""
    cluster = Cluster(size=3, seed=7)
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.crash("S3")
    cluster.client().set("city", "Tromsø")
    cluster.client().set("city", "Oslo")
    cluster.isolate("S1")
    cluster.crash("S2")
    cluster.wipe("S2")
    cluster.restart("S2", "S3")
    cluster.run_until_elected()
    cluster.heal()
    cluster.run_for(500)
    cluster.take_snapshot("S1")
    cluster.crash(cluster.leader)
    return cluster


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def open_link(name: str) -> Cluster:
    return Cluster.from_url((FILES / name).read_text(encoding="utf-8").strip())


def test_the_recording_has_its_local_delay_spread_clients_and_nearby_reads(run: Recording) -> None:
    assert run.scenario.config.delay_ms == (0.1, 0.5)
    operations = run.operations.query("client == 'C102'")
    assert set(operations["client_region"]) == {"eu"}
    assert set(operations.query("operation == 'get'")["answered_by"]) == {"S3"}
    assert set(operations.query("operation == 'set'")["answered_by"]) == {"S1"}


def test_the_same_seed_and_calls_give_the_recording_and_the_scenario(run: Recording) -> None:
    cluster = scripted_run()
    assert diff(cluster, run) is None
    assert cluster.scenario == run.scenario
    assert Scenario.load(FILES / "scenario.json") == with_former_snapshots(run.scenario)


def test_the_links_repeat_their_runs_with_their_delays(run: Recording) -> None:
    assert diff(open_link("link.txt"), run) is None
    # This delay is the default only without regions.
    assert diff(open_link("slow_link.txt"), scripted_run(delay_ms=(10, 20))) is None


def test_a_halt_for_lost_entries_is_repeated_and_not_blamed_on_the_disk() -> None:
    recording = Recording.load(FILES / "halted_run.parquet")
    assert recording.view.servers["S1"].halted
    assert "disk" not in why_no_leader(recording.view)
    assert run_digest(recording.trace) == run_digest(halted_run().trace)


def test_the_answers_keep_their_score_and_their_runs() -> None:
    assert score(FILES / "answers.json").right == 2
    scripted_answer, student_answer = load_answers(FILES / "answers.json")
    assert scripted_answer.scenario == with_former_snapshots(scripted_run().scenario)
    assert student_answer.digest == run_digest(student_answer.restore().run.trace)
