"""The files that 1.2.0 wrote still open. Never regenerate them.

They use what 1.2.0 added: regions, a wiped disk and overload protection. In that release, a
workload's clients were all in the first region, and regions did not change the default delay.
"""

from pathlib import Path

import pytest

from raftcore import Cluster, Recording, Scenario, diff
from raftcore.course import score
from raftcore.course.predictions.saved_answers import load_answers
from raftcore.trace.identity import run_digest

FILES = Path(__file__).parent / "written_by_1.2.0"


def scripted_run(*, overload_protection: bool = True, us_clients: tuple[str, ...] = ()) -> Cluster:
    """The calls behind the recording, the scenario, the links and the first answer."""
    cluster = Cluster(
        size=3,
        seed=7,
        regions={"us": ["S1", "S2", "C1", *us_clients], "eu": ["S3", "C2"]},
        round_trips_ms={("us", "eu"): 30},
        delay_ms=(10, 20),
        bandwidth_mbps=0.2,
        overload_protection=overload_protection,
        snapshot_every=8,
    )
    cluster.time_out("S1")
    cluster.client("C2").set("city", "Tromsø")
    cluster.crash("S3")
    cluster.wipe("S3")
    cluster.start_workload(clients=4, always_busy=True, read_share=0, value_bytes=500)
    cluster.run_for(600)
    cluster.stop_workload()
    cluster.restart("S3")
    cluster.run_for(800)
    cluster.crash("S1")
    return cluster


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def open_link(name: str) -> Cluster:
    with pytest.warns(UserWarning, match="version"):
        return Cluster.from_url((FILES / name).read_text(encoding="utf-8").strip())


def test_the_recording_has_its_regions_wipe_and_protection(run: Recording) -> None:
    write = run.operations.iloc[0]
    assert (write["client_region"], write["server_region"]) == ("eu", "us")
    assert set(run.operations.query("client != 'C2'")["client_region"]) == {"us"}
    assert ["wipe", "S3"] in run.faults[["kind", "servers"]].values.tolist()
    assert run.parameters["overload_protection"]


def test_the_same_seed_and_calls_give_the_recording_and_the_scenario(run: Recording) -> None:
    cluster = scripted_run(us_clients=("C102", "C104"))
    assert diff(cluster, run) is None
    assert Scenario.load(FILES / "scenario.json") == scripted_run().scenario
    assert cluster.scenario == run.scenario


def test_the_links_repeat_their_calls_with_a_warning() -> None:
    assert diff(open_link("link.txt"), scripted_run()) is None
    unprotected_run = open_link("unprotected_link.txt")
    assert diff(unprotected_run, scripted_run(overload_protection=False)) is None
    assert diff(unprotected_run, scripted_run()) is not None


def test_the_answers_keep_their_runs() -> None:
    result = score(FILES / "answers.json")
    # The first is about an election of several rounds, which its question refuses since 1.5.0.
    assert [answer.is_right for answer in result.answers] == [False, True]
    assert "one round of election" in repr(result)
    scripted_answer, student_answer = load_answers(FILES / "answers.json")
    assert scripted_answer.scenario == scripted_run().scenario
    assert student_answer.digest == run_digest(student_answer.restore().run.trace)
