"""The functions of `raftcore.checks` accept what the rest of the public interface hands out."""

import inspect
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from raftcore import Cluster, Recording, checks
from raftcore.checks import history, why_pending
from raftcore.cluster.control.run_switching import switch_run
from raftcore.errors import ClientNotFound
from raftcore.vocabulary.events import MessageDropped

FUNCTIONS = [name for name in checks.__all__ if inspect.isfunction(getattr(checks, name))]


@pytest.fixture
def cluster() -> Cluster:
    """The leader has lost its followers, so it can't commit."""
    cluster = Cluster(size=3, seed=0)
    cluster.client().set("city", "Oslo")
    cluster.crash(*cluster.followers)
    return cluster


@pytest.fixture
def arguments(cluster: Cluster, tmp_path: Path) -> dict[str, list[Any]]:
    """For the name of each parameter, the same argument from every place that offers it."""
    [leader] = [server for server in cluster.servers.values() if server.alive]
    write = cluster.submit("SET city Rome")
    cluster.run_for(500)
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    runs: list[Any] = [cluster, cluster.recording, loaded]
    assert leader.log is not None
    return {
        "run": runs,
        "history": [history(run) for run in runs],
        "view": [*(run.view for run in runs), cluster.trace.view_at(cluster.now_ms)],
        "server": [leader.id, leader, loaded.leaderships["leader"].iloc[-1]],
        "index": [leader.last_index, leader.log[-1].index, loaded.log["index"].max()],
        "operation": [cluster.view.pending["C1"], write, list(loaded.operations.itertuples())[-1]],
        "event": [
            next(event for event in run.trace if isinstance(event, MessageDropped)) for run in runs
        ],
    }


@pytest.mark.parametrize("name", FUNCTIONS)
def test_the_answer_is_the_same_wherever_the_arguments_come_from(
    name: str, arguments: dict[str, list[Any]]
) -> None:
    function = getattr(checks, name)
    parameters = inspect.signature(function).parameters
    choices = [arguments[parameter] for parameter in parameters if parameter != "budget"]
    first, *others = (function(*values) for values in product(*choices))
    assert others == [first] * len(others)


def test_an_operation_has_an_explanation_until_it_is_done() -> None:
    cluster = Cluster(size=3)
    operations = [cluster.submit(text) for text in ("SET x 1", "GET x", "SET x 2")]
    while not operations[-1].done():
        for operation in operations:
            if operation.done():
                with pytest.raises(ClientNotFound):
                    why_pending(cluster.view, operation)
            else:
                assert why_pending(cluster.view, operation)
        cluster.step()


def test_an_unsent_operation_waits_for_the_one_before_it(cluster: Cluster) -> None:
    first = cluster.submit("SET city Rome")
    cluster.run_for(100)
    earlier_view = cluster.view
    cluster.run_for(100)
    second = cluster.submit("SET city Bern")

    explanation = why_pending(cluster.view, second)
    assert first.command in explanation
    cause = why_pending(cluster.view, first).partition(". ")[0]
    assert cause in explanation
    with pytest.raises(ClientNotFound):
        why_pending(earlier_view, second)


def test_an_undone_operation_is_not_mistaken_for_one_with_its_number(cluster: Cluster) -> None:
    before = cluster.fork()
    undone = [cluster.submit("SET city Rome"), cluster.submit("SET city Bern")]
    switch_run(cluster, before)
    assert cluster.submit("SET city Riga").sequence_num == undone[0].sequence_num
    for operation in undone:
        with pytest.raises(ClientNotFound):
            why_pending(cluster.view, operation)
