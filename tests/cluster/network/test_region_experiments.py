"""With default settings, experiments with regions give what their round trips predict."""

from pathlib import Path
from typing import Any

import pandas as pd
import pytest

from raftcore import PRODUCTION, Cluster, Config, Recording, Scenario

REGIONS = {"north": ["S1"], "east": ["S2"], "south": ["S3", "C1"]}
ROUND_TRIPS_MS = {("north", "east"): 20, ("north", "south"): 40.5, ("east", "south"): 30}
PLACES: dict[str, Any] = {"regions": REGIONS, "round_trips_ms": ROUND_TRIPS_MS}


def test_a_write_takes_the_given_round_trips():
    for cluster in (
        Cluster(**PLACES),
        Cluster(config=Config(**PLACES)),
        Cluster(config=PRODUCTION.replace(**PLACES)),
    ):
        for number in range(5):
            cluster.client().set("x", number)
        network_ms = {"S1": 40.5 + 20, "S2": 30 + 20, "S3": 30}[cluster.leader]
        assert 0 < cluster.recording.operations["latency_ms"].median() - network_ms < 4


@pytest.mark.parametrize("delay_ms", [(10, 20), (0.1, 0.5), (3, 4)])
def test_every_copy_keeps_a_given_delay(delay_ms: tuple[float, float]):
    cluster = Cluster(delay_ms=delay_ms, election_timeout_ms=(500, 1_000), **PLACES)
    variables: dict[str, Any] = {}
    exec(cluster.as_code(), variables)
    for copy in (
        variables["cluster"],
        Cluster(config=cluster.config, **PLACES),
        Cluster.from_url(cluster.to_url("https://example.org")),
        Scenario.from_json(cluster.scenario.to_json()),
    ):
        assert copy.config.delay_ms == delay_ms


def test_a_published_table_gives_the_round_trips():
    names = [*REGIONS, "west"]
    rows = [[1, 20, 41, 60], [20, None, 30, 52], [40, None, 1, 25], [90, 51, 25, 1]]
    table = pd.DataFrame(rows, index=names, columns=names)
    series = pd.concat(dict(table.items()))
    for form in (table, table.to_dict(), series, series.to_dict()):
        assert Config(regions=REGIONS, round_trips_ms=form) == Config(**PLACES)


@pytest.mark.parametrize(
    "listed_clients, count, north_share", [([], None, 1 / 3), (["C102", "C103"], 12, 1 / 2)]
)
def test_a_region_sends_its_share_even_while_cut_off(
    listed_clients: list[str], count: int | None, north_share: float, tmp_path: Path
):
    regions = REGIONS | {"north": ["S1", *listed_clients]}
    cluster = Cluster(regions=regions, round_trips_ms=ROUND_TRIPS_MS)
    cluster.start_workload(rate=60, clients=count)
    cluster.run_to(5_000)
    cluster.partition(regions["north"])
    cluster.run_to(10_000)
    cluster.recording.save(tmp_path / "run.parquet")
    operations = Recording.load(tmp_path / "run.parquet").operations
    other_share = (1 - north_share) / 2
    expected_shares = {"north": north_share, "east": other_share, "south": other_share}
    cut_off = operations.query("submitted_at_ms > 5_000")
    for rows in (operations.drop(cut_off.index), cut_off):
        shares = rows["client_region"].value_counts(normalize=True).to_dict()
        assert shares == pytest.approx(expected_shares, abs=0.08)
    assert (cut_off["outcome"] == "ok").mean() == pytest.approx(1 - north_share, abs=0.08)


def test_stale_reads_use_the_nearest_running_server_and_writes_the_leader():
    cluster = Cluster(reads="stale", **PLACES)
    cluster.time_out("S1")
    cluster.client().set("x", 0)

    def read_ms() -> float:
        read = cluster.submit("GET x")
        write = cluster.submit("SET x 1")
        write.result()
        assert write.attempts == 1
        return read.duration_ms

    assert read_ms() < 1
    cluster.crash("S3")
    assert read_ms() == pytest.approx(cluster.config.client_retry_ms + 30, abs=1)
    assert read_ms() == pytest.approx(30, abs=1)
    cluster.restart("S3")
    cluster.run_for(3_000)
    assert read_ms() < 1


@pytest.mark.parametrize("delay_ms", [(5, 10), (10, 20), (10, 21)])
def test_regions_that_are_added_later_keep_a_given_delay(delay_ms: tuple[float, float]):
    assert Config(delay_ms=delay_ms).replace(**PLACES).delay_ms == delay_ms


def test_a_scenario_that_was_just_saved_loads_without_a_warning(tmp_path):
    cluster = Cluster(delay_ms=(1, 2), **PLACES)
    cluster.start_workload()
    cluster.scenario.save(tmp_path / "run.json")
    assert Scenario.load(tmp_path / "run.json") == cluster.scenario
