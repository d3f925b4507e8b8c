"""One campaign compares several configs by several measures."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from raftcore import PRODUCTION, Config, ConfigError, FileError
from raftcore.study import campaign, client_latency, commit_latency, grid, throughput, under_load

short_load = partial(under_load, size=3, run_ms=200)


def table_of(measure, **options):
    with ThreadPoolExecutor(1) as thread:
        return campaign(short_load, measure, seeds=[1], executor=thread, on_progress=str, **options)


def test_under_load_runs_production_unless_it_is_given_a_config():
    assert short_load(1).config == PRODUCTION
    assert short_load(1, config=Config()).config == Config()
    assert short_load(1, config=Config(sync_ms=2), loss=0.01).config == Config(sync_ms=2, loss=0.01)
    with pytest.raises(ConfigError, match="config="):
        short_load(1, config="PRODUCTION")


def test_a_grid_varies_named_configs():
    points = grid(config={"paper": Config(), "production": PRODUCTION})
    table = table_of(lambda run: {"pre_vote": run.config.pre_vote}, parameters=points)
    assert table.set_index("config")["pre_vote"].to_dict() == {"paper": False, "production": True}


def test_a_list_of_measures_gives_the_columns_of_each():
    measures = [commit_latency, client_latency, throughput]
    row = table_of(measures).iloc[0].to_dict()
    cluster = short_load(1)
    for measure in measures:
        assert measure(cluster).items() <= row.items()


def test_measures_that_disagree_about_a_column_are_refused():
    with pytest.raises(ConfigError, match="cost, 1 and 2"):
        table_of([lambda _run: {"cost": 1}, lambda _run: {"cost": 2}])


@pytest.mark.parametrize("missing", [None, float("nan")])
def test_measures_that_both_lack_a_value_agree(missing):
    table = table_of([lambda _run: {"cost": missing}, lambda _run: {"cost": float("nan")}])
    assert table["cost"].isna().all()


def test_a_dataset_resumes_only_with_the_same_measures(tmp_path):
    table = table_of([throughput, lambda _run: {"cost": 1}], path=tmp_path)
    assert table_of([throughput, lambda _run: {"cost": 1}], path=tmp_path).equals(table)
    with pytest.raises(FileError):
        table_of([throughput, lambda run: {"cost": run.now_ms}], path=tmp_path)
