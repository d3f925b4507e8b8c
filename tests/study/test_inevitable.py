"""Continuations have the same past and another future, and show when an outcome became certain."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from raftcore import Cluster
from raftcore.study.inevitable import continuation, when_inevitable
from raftcore.vocabulary.errors import ConfigError


def test_reseeded_run_has_the_same_past_and_another_future():
    runs = [Cluster(5, seed=3) for _ in range(3)]
    for run in runs:
        run.run_for(500)
    past = len(runs[0].trace)
    runs[1].reseed(1)
    runs[2].reseed(2)
    for run in runs:
        run.run_for(500)
    traces = {run.trace.to_bytes() for run in runs}
    assert len(traces) == 3
    assert runs[0].trace[:past] == runs[1].trace[:past] == runs[2].trace[:past]
    again = Cluster.from_scenario(runs[1].scenario)
    again.run_to(1_000)
    assert again.trace.to_bytes() == runs[1].trace.to_bytes()


def test_actions_that_are_impossible_in_a_continuation_are_left_out():
    run = Cluster(3, seed=1)
    run.crash(run.run_until_elected())
    run.run_for(600)
    run.time_out(
        next(
            name for name, server in run.view.servers.items() if server.alive and name != run.leader
        )
    )
    run.run_for(500)
    lengths = {
        len(continuation(run.scenario, run.now_ms, seed, at_ms=0).scenario.actions)
        for seed in range(8)
    }
    assert lengths == {2, 3}, (
        "in some of them the follower has become the leader, which has no timer"
    )


def test_continuations_differ_also_where_the_run_was_reseeded_later():
    run = Cluster(3, seed=1)
    run.run_for(10)
    run.reseed(5)
    first, second = (continuation(run.scenario, 500, seed, at_ms=0) for seed in range(2))
    assert first.trace[-1] != second.trace[-1]


def test_leader_is_certain_only_after_its_election():
    run = Cluster(3, seed=1)
    first = run.run_until_elected()
    run.run_for(100)
    run.crash(first)
    run.run_for(600)
    second = run.leader
    assert second not in (None, first)
    with ThreadPoolExecutor(1) as thread:
        table = when_inevitable(
            run,
            lambda cluster: cluster.leader == second,
            continuations=12,
            executor=thread,
            on_progress=str,
        )
    probability = table.groupby("at_ms")["outcome"].mean()
    assert probability.iloc[0] < 1
    assert probability.iloc[-1] == 1
    assert table["event"].iloc[0] == "start"
    assert "Crashed" in set(table["event"])
    assert continuation(run.scenario, run.now_ms, seed=0, at_ms=run.now_ms).leader == second


@pytest.mark.parametrize(
    "run, outcome, continuations, sentence",
    [
        ("run", bool, 1, "'run' is not a run"),
        (Cluster(3), 3, 1, "outcome=3 must be"),
        (Cluster(3), bool, 0, "continuations=0 must be"),
    ],
)
def test_wrong_arguments_are_named(run, outcome, continuations, sentence):
    with pytest.raises(ConfigError, match=sentence):
        when_inevitable(run, outcome, continuations=continuations)
