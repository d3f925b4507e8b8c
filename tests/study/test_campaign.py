"""Campaigns: one row for each run, whatever happens to the run or its worker, and however many
workers there are.
"""

import linecache
import os
import random
import re
from collections.abc import Iterator
from concurrent.futures import Executor, ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial
from multiprocessing import active_children, get_context
from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from raftcore import FIGURE_2, Cluster, Config, Rules, Scenario
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import election
from raftcore.errors import ConfigError, FileError
from raftcore.study import LocalProcesses, batches, campaign, draws, grid, result_table
from raftcore.study.campaign import check_numbers
from raftcore.study.parameters import Value
from raftcore.study.trial import Run

SILENT = lambda _progress: None  # noqa: E731


@pytest.fixture(scope="module")
def workers() -> Iterator[Executor]:
    """Processes that several tests share, since they start slowly."""
    with LocalProcesses(2) as processes:
        yield processes


def first_election(seed: int, size: int = 3) -> Cluster:
    cluster = Cluster(size=size, seed=seed, config=FIGURE_2, checks=False)
    run_until_view(cluster, lambda view: view.leaders)
    return cluster


def elect_over(seed: int, network: tuple[float, float]) -> Cluster:
    cluster = Cluster(size=3, seed=seed, config=Config(delay_ms=network), checks=False)
    run_until_view(cluster, lambda view: view.leaders)
    return cluster


def elect_unless_three(seed: int, size: int) -> Cluster:
    if seed == 3:
        raise ValueError
    return first_election(seed, size)


def outcome(cluster: Cluster) -> dict[str, Value]:
    return {"won_ms": cluster.now_ms, "winner": cluster.leader, "servers": len(cluster.server_ids)}


def crash_unknown_server(seed: int) -> Cluster:
    cluster = first_election(seed)
    cluster.crash("S1")
    if seed == 3:
        cluster.crash("S9")
    if seed == 4:
        raise ValueError("\ud83d")
    if seed == 6:
        Cluster(size=160)
    return cluster


def elect_and_run(ms: float) -> Run:
    def run(seed: int) -> Cluster:
        cluster = first_election(seed)
        cluster.run_for(ms)
        return cluster

    return run


def end_the_process(seed: int) -> Cluster:
    if seed == 3:
        os._exit(5)
    return first_election(seed)


def end_twice(seed: int, folder: Path) -> Cluster:
    """Like a process for which there is not enough memory at the moment."""
    ended = len([*folder.iterdir()])
    if seed == 3 and ended < 2:
        (folder / str(ended)).touch()
        os._exit(5)
    return first_election(seed)


def never_return(seed: int) -> Cluster:
    while seed == 3:
        pass
    return first_election(seed)


def vote_for_anybody(server, request):
    server.voted_for = None
    return election.answer_request_vote(server, request)


def elect_two(seed: int) -> Cluster:
    cluster = Cluster(
        size=3, seed=seed, config=FIGURE_2, rules=Rules(answer_request_vote=vote_for_anybody)
    )
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    return cluster


measured = partial(campaign, measure=outcome, on_progress=SILENT)


def test_rows_are_the_same_with_any_executor(workers):
    here = pd.DataFrame(
        {"seed": seed, **outcome(first_election(seed, size))}
        for size in (3, 5)
        for seed in range(8)
    )
    with ThreadPoolExecutor(1) as thread:
        for executor in (workers, thread):
            rows = measured(
                first_election, seeds=8, parameters=grid(size=[3, 5]), executor=executor
            )
            assert list(rows.columns) == [
                "seed",
                "size",
                "won_ms",
                "winner",
                "servers",
                "failure",
                "scenario",
            ]
            assert rows["size"].tolist() == rows["servers"].tolist() == [3] * 8 + [5] * 8
            assert rows[list(here.columns)].to_numpy().tolist() == here.to_numpy().tolist()
            assert rows["failure"].isna().all()


def test_exception_is_a_row_with_its_scenario(workers):
    rows = measured(crash_unknown_server, seeds=7, executor=workers)
    assert rows["failure"].notna().tolist() == [seed in (3, 4, 6) for seed in range(7)]
    assert rows["failure"][6].startswith("ConfigError: a cluster can't have 160 servers")
    assert rows["failure"][4].startswith(r"ValueError: \ud83d (line ")
    failed = rows.loc[3]
    assert failed["failure"].startswith("ServerNotFound: no server 'S9'")
    assert pd.isna(failed["won_ms"])
    again = Cluster.from_scenario(Scenario.from_json(failed["scenario"]))
    again.run_for(1_000)
    assert not again.view.servers["S1"].alive


def test_measures_that_no_column_can_hold_are_converted(workers):
    rows = campaign(
        first_election,
        lambda _: {"large": 2**70, "text": "\ud83d", "none": pd.NA},
        seeds=1,
        executor=workers,
        on_progress=SILENT,
    )
    assert rows[["large", "text"]].to_numpy().tolist() == [[2.0**70, r"\ud83d"]]
    assert rows["none"].isna().all()


@pytest.mark.slow
def test_violation_is_a_row_with_measures(workers):
    rows = measured(elect_two, seeds=2, executor=workers)
    assert rows["failure"].str.startswith("Vote Once").all()
    assert rows["won_ms"].tolist() == [100, 100]
    assert Scenario.from_json(rows["scenario"][1]).seed == 1


def test_run_that_ends_its_worker_is_named_and_the_others_are_there(workers):
    rows = measured(end_the_process, seeds=8, executor=workers)
    assert rows["won_ms"].notna().tolist() == [seed != 3 for seed in range(8)]
    assert "ended with exit code 5" in rows["failure"][3]


@pytest.mark.slow
def test_run_that_ends_its_process_does_not_break_a_process_pool(workers):
    with ProcessPoolExecutor(1, get_context("spawn")) as pool:
        assert measured(end_the_process, seeds=5, executor=pool).equals(
            measured(end_the_process, seeds=5, executor=workers)
        )


@pytest.mark.slow
def test_run_that_was_lost_with_its_worker_is_repeated_later(workers, tmp_path: Path):
    (tmp_path / "ended").mkdir()
    again = partial(
        measured,
        partial(end_twice, folder=tmp_path / "ended"),
        seeds=5,
        executor=workers,
        path=tmp_path / "runs",
    )
    assert again()["won_ms"].isna().tolist() == [seed == 3 for seed in range(5)]
    assert again()["won_ms"].notna().all()


@pytest.mark.real_time
def test_run_that_does_not_return_is_a_row(workers):
    rows = measured(never_return, seeds=5, executor=workers, limit_s=0.3)
    assert rows["won_ms"].notna().tolist() == [seed != 3 for seed in range(5)]
    assert re.search("^the run .*not returned", rows["failure"][3])


def test_campaign_continues_where_it_was_interrupted(workers, tmp_path: Path, capsys):
    def interrupt(progress: str) -> None:
        if progress.startswith("5 of"):
            raise KeyboardInterrupt

    continued = partial(
        measured,
        first_election,
        parameters=grid(size=[1, 3]),
        executor=workers,
        path=tmp_path / "runs",
    )
    with pytest.raises(KeyboardInterrupt):
        continued(seeds=6, on_progress=interrupt)
    assert len(pd.read_parquet(tmp_path / "runs")) == 5
    seen: list[str] = []
    rows = continued(seeds=6, on_progress=seen.append)
    assert len(seen) == 7
    pd.testing.assert_frame_equal(
        rows, measured(first_election, seeds=6, parameters=grid(size=[1, 3]), executor=workers)
    )
    assert continued(seeds=[2, 4], on_progress=None)["seed"].tolist() == [2, 4, 2, 4]
    assert capsys.readouterr().out == "", "without runs, there is no progress"


def test_a_line_shows_how_many_runs_are_done_and_how_many_failed(workers, capsys, monkeypatch):
    monkeypatch.setattr("sys.ps1", "In : ", raising=False)
    measured(
        elect_unless_three, seeds=5, parameters=grid(size=[1]), executor=workers, on_progress=None
    )
    screen = capsys.readouterr()
    assert "5 of 5" in screen.out
    assert "1 failed" in screen.out
    assert screen.err == "", "JupyterLab would show it in red"


def test_a_campaign_continues_with_more_seeds_beside_a_lambda(workers, tmp_path: Path):
    for seeds in (1, 2):
        text = (
            f"campaign(run, lambda it: (\n{{'é': it.now_ms}}), seeds={seeds}, path=path, "
            "executor=workers, on_progress=print)"
        )
        linecache.cache["cell"] = (len(text), None, text.splitlines(keepends=True), "cell")
        rows = eval(
            compile(text, "cell", "eval"),
            {"campaign": campaign, "run": first_election, "path": tmp_path, "workers": workers},
        )
        assert len(rows) == seeds


def test_campaigns_can_share_a_folder(workers, tmp_path: Path):
    """For example, each on another machine, with other seeds."""

    def start_another(progress: str) -> None:
        if progress.startswith("1 of"):
            measured(first_election, seeds=range(2, 5), executor=workers, path=tmp_path)

    measured(
        first_election, seeds=range(3), executor=workers, path=tmp_path, on_progress=start_another
    )
    assert len(pd.read_parquet(tmp_path)) == 6
    assert measured(first_election, seeds=5, executor=workers, path=tmp_path)["seed"].tolist() == [
        0,
        1,
        2,
        3,
        4,
    ]


def test_others_can_read_a_dataset_whose_files_began_with_other_types(
    workers, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(result_table, "PART_S", 0)
    values = [None, 1, 0.5]
    campaign(
        first_election,
        lambda run: {"a": values[run.scenario.seed]},
        seeds=3,
        executor=workers,
        path=tmp_path,
        on_progress=SILENT,
    )
    assert pd.read_parquet(tmp_path).sort_values("seed")["a"].fillna(0).tolist() == [0, 1, 0.5]


def test_dataset_of_another_function_is_refused(workers, tmp_path: Path, subtests: pytest.Subtests):
    measured(first_election, seeds=2, executor=workers, path=tmp_path)
    for run, other in (
        (elect_two, {}),
        (first_election, {"parameters": grid(size=[3])}),
        (partial(first_election, size=5), {}),
    ):
        with (
            subtests.test(run=run, arguments=other),
            pytest.raises(FileError, match="functions or parameters"),
        ):
            measured(run, seeds=2, executor=workers, path=tmp_path, **other)


def test_a_campaign_is_extended_by_a_value_with_a_name(workers, tmp_path: Path):
    def extended(**named: tuple[int, int]) -> pd.DataFrame:
        return measured(
            elect_over, seeds=2, parameters=grid(network=named), executor=workers, path=tmp_path
        )

    extended(fast=(1, 2))
    assert extended(fast=(1, 2), slow=(20, 30))["network"].tolist() == [
        "fast",
        "fast",
        "slow",
        "slow",
    ]
    with pytest.raises(FileError, match="different functions"):
        extended(fast=(1, 3))


def test_interrupt_ends_local_processes():
    def interrupt(_progress: str) -> None:
        raise KeyboardInterrupt

    before = set(active_children())
    with pytest.raises(KeyboardInterrupt):
        measured(first_election, on_progress=interrupt)
    assert set(active_children()) <= before


def test_mistake_in_the_functions_ends_the_campaign(
    workers, tmp_path: Path, subtests: pytest.Subtests
):
    for seeds in (1, 10_000):
        with (
            subtests.test(seeds=seeds),
            pytest.raises(RuntimeError, match=r"every run.*failed.* ZeroDivisionError: "),
        ):
            measured(lambda seed: seed // 0, seeds=seeds, executor=workers, path=tmp_path)
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("impossible, seeds", [([160], 21), (range(160, 181), 1)])
def test_points_at_which_every_run_fails_do_not_end_a_sweep(
    impossible, seeds, monkeypatch: pytest.MonkeyPatch
):
    # rows arrive in order, as those of slow runs do
    monkeypatch.setattr(batches, "BATCHES_AHEAD", 1)
    with ThreadPoolExecutor(1) as thread:
        rows = measured(
            first_election, seeds=seeds, parameters=grid(size=[*impossible, 1]), executor=thread
        )
    assert rows["failure"].isna().tolist() == [False] * 21 + [True] * seeds


@pytest.mark.parametrize(
    "run, measure, sentence",
    [
        (3, outcome, "run=3 must be a function"),
        (first_election, 3, "measure=3"),
        (first_election, [], "measure="),
        (first_election, [outcome, "traffic"], "measure="),
        (first_election, [outcome, lambda _cluster: 1], "measure must return a dictionary"),
        (lambda seed: seed, outcome, r"run\(\d+\) must return the cluster"),
        (first_election, lambda cluster: cluster.now_ms, "measure must return a dictionary"),
        (
            first_election,
            lambda _cluster: {"seed": 1},
            "measure must return a dictionary .*seed, failure",
        ),
        (first_election, lambda _cluster: {"times": [1, 2]}, r"the measure times is \[1, 2\]"),
        (
            first_election,
            lambda cluster: {str(cluster.scenario.seed): 1},
            "same names",
        ),
        (
            first_election,
            lambda cluster: {"a": "text" if cluster.scenario.seed else 1},
            "same type",
        ),
        (
            partial(first_election, random.SystemRandom()),
            outcome,
            "another process",
        ),
    ],
)
def test_wrong_functions_are_refused(workers, run, measure, sentence):
    with pytest.raises(ConfigError, match=sentence):
        campaign(run, measure=measure, seeds=3, executor=workers, on_progress=SILENT)


def test_a_measure_can_not_replace_a_parameter(workers):
    with pytest.raises(ConfigError, match="seed, failure, scenario, size"):
        campaign(
            first_election,
            lambda _cluster: {"size": 1},
            seeds=1,
            parameters=grid(size=[3]),
            executor=workers,
            on_progress=SILENT,
        )


@pytest.mark.parametrize("points", [grid, partial(draws, 9)])
def test_points_take_the_same_values_from_a_grid_and_at_random(points, subtests: pytest.Subtests):
    chosen = points(loss=np.linspace(0, 1, 2), rules={"Raft": Rules()})
    assert sorted((point["loss"], point["rules"].name) for point in chosen) == [
        (0, "Raft"),
        (1, "Raft"),
    ]
    for wrong, sentence in (
        ([], "at least one value"),
        (0.3, "a list of values"),
        ({3, 5}, "a list of values"),
    ):
        with (
            subtests.test(size=wrong),
            pytest.raises(ConfigError, match=f"size=.* must .*{sentence}"),
        ):
            points(size=wrong)


def test_many_seeds_need_no_memory():
    assert check_numbers(10**6) == range(10**6)


@pytest.mark.parametrize(
    "wrong",
    [
        {"seeds": 0},
        {"seeds": ["one"]},
        {"parameters": []},
        {"parameters": [{"size": 3}, {}]},
        {"parameters": [{"size": 3}] * 2},
        {"parameters": [{"seed": 3}]},
        {"parameters": [{"size": [3]}]},
        {"parameters": grid(size=[3, "4"])},
        {"seeds": [2**64]},
        {"limit_s": 0},
        {"executor": 4},
        {"path": 3},
        {"measures": 3},
    ],
)
def test_wrong_arguments_are_refused(wrong):
    with pytest.raises(ConfigError):
        measured(first_election, **wrong)
