"""A campaign's warnings name their parameters, and point to the user's line."""

import warnings
from concurrent.futures import ThreadPoolExecutor

import pytest

from raftcore import Cluster
from raftcore.study import LocalProcesses, campaign, grid


def sweep(result, path=None, **values):
    """A campaign whose only measure is `result(seed, **point)`."""

    def run(seed, **point):
        cluster = Cluster(1, seed)
        cluster.run_for(result(seed, **point))
        return cluster

    with ThreadPoolExecutor(1) as thread:
        options = {"executor": thread, "path": path, "on_progress": str}
        campaign(run, lambda run: {"ms": run.now_ms}, seeds=2, parameters=grid(**values), **options)


@pytest.mark.parametrize("values", [[10, 20], ["lease", "log"], [None, 0.25], [True, False]])
def test_a_parameter_without_effect_is_named_even_when_resuming(values, tmp_path):
    for _ in range(2):
        with pytest.warns(UserWarning, match="^idle") as caught:
            sweep(lambda seed, used, **_: seed + used / 7, tmp_path, idle=values, used=[1, 2])
        [warning] = caught
        assert warning.filename == __file__
        assert all(str(value) in str(warning.message) for value in values)


@pytest.mark.filterwarnings("ignore:All seeds")  # the measure is made up
def test_only_the_values_with_equal_results_are_named():
    with pytest.warns(UserWarning, match="22, 33") as caught:
        sweep(lambda _, limit: min(limit, 20) / 7, limit=[11, 22, 33])
    assert "11" not in str(caught[0].message)


@pytest.mark.parametrize(
    "result",
    [
        lambda seed, b, **_: seed + b,
        lambda seed, a, b: b + (a if seed else 0.5),
        lambda _, a, b: a * b + 0.5,
    ],
    ids=["only counts", "one seed differs", "one setting differs"],
)
@pytest.mark.filterwarnings("ignore:All seeds")  # the measure is made up
def test_results_that_may_agree_by_chance_or_that_differ_cause_no_warning(result):
    sweep(result, a=[1, 2], b=[0, 1])


def test_a_warning_names_exactly_the_points_at_which_it_arose():
    def run(seed, size):
        if size > 1:
            warnings.warn("careful", RuntimeWarning, stacklevel=1)
        return Cluster(size, seed)

    points = grid(size=[1, 2, 3])
    with LocalProcesses(1) as worker, pytest.warns(RuntimeWarning, match="^careful") as caught:
        campaign(run, lambda _: {"count": 1}, seeds=3, parameters=points, executor=worker)
    [warning] = caught
    assert [f"size={size}" in str(warning.message) for size in (1, 2, 3)] == [False, True, True]
    assert warning.filename == __file__


def test_a_warning_of_a_campaign_without_parameters_is_given_as_it_is():
    def run(seed):
        warnings.warn("a note from the run", stacklevel=1)
        return Cluster(1, seed)

    with LocalProcesses(1) as worker, pytest.warns(UserWarning, match="a note") as caught:
        campaign(run, lambda run: {"ms": run.now_ms}, seeds=2, executor=worker, on_progress=str)
    assert [str(warning.message) for warning in caught] == ["a note from the run"]
