"""A saved recording has the results of custom commands, and needs no functions."""

from pathlib import Path

import pytest
from helpers.answers import answer_to

from raftcore import Cluster
from raftcore.checks import check, history
from raftcore.recording import Recording
from tests.helpers.transfers import open_bank


@pytest.fixture(scope="module")
def run(tmp_path_factory: pytest.TempPathFactory) -> Recording:
    cluster = open_bank()
    for text in "TRANSFER ada bo 30", "TRANSFER ada bo 500", "SET bo 0":
        answer_to(cluster, text)
    cluster.run_for(200)
    path = tmp_path_factory.mktemp("bank") / "run.parquet"
    cluster.recording.save(path)
    loaded = Recording.load(path)
    assert list(loaded.trace) == list(cluster.trace)
    return loaded


@pytest.mark.parametrize("name", ["entries", "operations"])
def test_a_table_has_arguments_answers_and_changes(run: Recording, name: str) -> None:
    calls = getattr(run, name).query("function == 'TRANSFER'")
    assert calls["arguments"].iloc[0] == ["ada", "bo", 30]
    assert list(calls["result"]) == [70, "not enough money"]
    assert list(calls["changes"]) == [{"ada": 70, "bo": 130}, {}]
    assert list(calls["took_effect"]) == [True, False]


def test_the_stores_have_each_changed_key(run: Recording) -> None:
    values = run.stores.query("server == 'S2'").groupby("key")["value"].agg(list)
    assert dict(values) == {"ada": [100, 70], "bo": [100, 130, 0]}


def test_the_checks_need_no_functions(run: Recording) -> None:
    assert list(run.violations["property"]) == ["money_is_kept"]
    assert check(history(run))


def test_a_jepsen_history_has_the_calls(run: Recording, tmp_path: Path) -> None:
    path = tmp_path / "history.edn"
    run.to_edn(path)
    expected = ':type :ok, :f :call, :value ["TRANSFER" "ada" "bo" "30"], :result "70",'
    assert expected in path.read_text(encoding="utf-8")


def test_changes_are_decoded_once() -> None:
    values = {"list": [1, {"a": "2"}], "digits": "12", "brackets": "[1]", "word": "Oslo"}
    cluster = Cluster(3, commands={"fill": lambda store: store.update(values)})
    cluster.client().run("FILL")
    assert cluster.recording.operations["changes"].iloc[-1] == values
