"""What is sent to other processes, as by joblib and Dask, comes back as it was: runs, their data,
what was found. A cluster does not.
"""

import copy
import pickle
from collections.abc import Callable

import cloudpickle
import pytest
from helpers.in_memory_source import InMemorySource
from helpers.recorded_runs import run_of

from raftcore import Cluster, Config, Rules, errors
from raftcore.bugs import PLANTED_BUGS
from raftcore.consensus import election
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.runner import run_seed
from raftcore.modelcheck import Bounds, ModelPath, explore
from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES
from widgets import Lab, ModelExplorer, Ring

VOTE_TWICE = PLANTED_BUGS["2"]


def sent(value: object) -> object:
    return pickle.loads(pickle.dumps(value))


def assert_same_run(one: Recording, other: Recording) -> None:
    assert other.scenario == one.scenario
    assert other.now_ms == one.now_ms
    assert other.server_ids == one.server_ids
    assert other.trace.to_bytes() == one.trace.to_bytes()
    for name in TABLES:
        assert getattr(one, name).equals(getattr(other, name)), name


@pytest.mark.slow
@pytest.mark.parametrize("how", [sent, copy.copy, copy.deepcopy])
def test_a_recording_comes_back_with_all_its_data(
    how: Callable[[Recording], Recording], tmp_path
) -> None:
    run = run_of(5).recording
    assert_same_run(run, how(run))
    run.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    assert_same_run(loaded, how(loaded))
    assert_same_run(run, how(Recording(InMemorySource(run.trace, run.scenario))))


def test_the_recording_of_a_run_that_goes_on_comes_back_as_it_was_when_it_was_sent() -> None:
    cluster = Cluster(size=3, seed=7)
    cluster.run_for(500)
    run = sent(cluster.recording)
    cluster.run_for(500)
    assert (run.now_ms, cluster.recording.now_ms) == (500, 1_000)
    again = Cluster.from_scenario(run.scenario)
    again.run_to(500)
    assert again.trace.to_bytes() == run.trace.to_bytes()


def test_violations_come_along() -> None:
    cluster = VOTE_TWICE.reproduce()
    assert cluster.violations
    assert sent(cluster.recording).violations["sentence"].tolist() == [
        violation.sentence for violation in cluster.violations
    ]
    assert sent(cluster.violations) == cluster.violations


def test_a_scenario_a_trace_and_a_view_come_back() -> None:
    cluster = run_of(5)
    assert sent(cluster.scenario) == cluster.scenario
    assert sent(cluster.view) == cluster.view
    trace = sent(cluster.trace)
    assert trace.to_bytes() == cluster.trace.to_bytes()
    assert trace.server_ids == cluster.trace.server_ids


@pytest.mark.slow
def test_what_a_hunt_and_an_exploration_find_comes_back() -> None:
    found = hunt(VOTE_TWICE.rules, seeds=300, wanted="Vote Once", cores=1, on_progress=silent)
    assert found is not None
    assert sent(found) == found
    assert sent(found).cluster().violations == found.cluster().violations
    result = run_seed(found.seed, VOTE_TWICE.rules)
    assert result.failure
    assert sent(result) == result
    explored = explore(Bounds(size=3, terms=1, commands=0, crashes=1, rules=VOTE_TWICE.rules))
    assert sent(explored) == explored


@pytest.mark.slow
def test_what_was_found_with_a_local_rule_goes_by_cloudpickle_as_in_joblib_and_dask() -> None:
    def vote_twice(me, request):
        me.voted_for = None
        return election.answer_request_vote(me, request)

    config = Config(check_quorum=True)
    found = hunt(
        Rules(answer_request_vote=vote_twice), seeds=300, cores=1, config=config, on_progress=silent
    )
    assert found is not None
    back = pickle.loads(cloudpickle.dumps(found))
    assert (back.seed, back.scenario, back.violation) == (
        found.seed,
        found.scenario,
        found.violation,
    )


@pytest.mark.parametrize(
    "kind",
    [
        kind
        for kind in vars(errors).values()
        if isinstance(kind, type) and issubclass(kind, Exception)
    ],
)
def test_an_error_comes_back_with_its_sentence(kind: type[Exception]) -> None:
    assert str(sent(kind("a sentence"))) == "a sentence"


@pytest.mark.parametrize("how", [pickle.dumps, cloudpickle.dumps, copy.copy, copy.deepcopy])
def test_a_cluster_says_what_to_send_instead(
    how: Callable[[object], object], subtests: pytest.Subtests
) -> None:
    cluster = Cluster(size=3)
    for value in (cluster, [cluster], cluster.client("C1")):
        if how is copy.copy and value is not cluster:
            continue  # the copy of a list has the cluster itself
        with (
            subtests.test(value=value),
            pytest.raises(
                errors.NotSendableError,
                match=r"pickled.*cluster\.scenario.*cluster\.recording",
            ),
        ):
            how(value)
    cluster.run_for(100)  # and goes on


@pytest.mark.parametrize("how", [pickle.dumps, cloudpickle.dumps, copy.copy, copy.deepcopy])
def test_a_lab_and_its_parts_say_what_to_send_instead(
    how: Callable[[object], object], subtests: pytest.Subtests
) -> None:
    cluster = Cluster(size=3)
    cluster.run_for(500)
    with Lab(cluster) as lab:
        for screen in (lab, Ring(cluster), ModelExplorer(ModelPath(Bounds()))):
            sentence = f"{type(screen).__name__} .*pickled.*cluster.scenario.*cluster.recording"
            with (
                subtests.test(type(screen).__name__),
                pytest.raises(errors.NotSendableError, match=sentence),
            ):
                how(screen)
