"""A prediction in a notebook: the answer stays in the kernel until the student has committed to
one.
"""

from collections.abc import Iterator
from pathlib import Path

import pytest

from raftcore import FIGURE_2, Cluster
from widgets import Lab
from widgets.course import Challenge, predict
from widgets.course.prediction.prediction_widget import PredictionWidget
from widgets.jupyter.dock_pane import dock_pane

QUESTION = "Who can win the election?"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    dock_pane.close()
    return tmp_path


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(3, config=FIGURE_2, logs={"S1": "1 1 1 1 1", "S2": "1 2", "S3": "1 2"})


@pytest.fixture
def lab(cluster: Cluster) -> Iterator[Lab]:
    with Lab(cluster) as lab:
        yield lab


def send(widget: PredictionWidget, **command: object) -> None:
    widget._view._on_message(None, command, None)


def test_the_answer_is_sent_after_the_student_has_committed_to_one(cluster: Cluster) -> None:
    widget = predict(QUESTION, cluster)
    state = widget._view.state
    assert (state["kind"], state["options"], state["verdict"]) == (
        "several",
        ["S1", "S2", "S3"],
        None,
    )
    assert "§" not in str(state)
    send(widget, type="CommitAnswer", given=["S1"])
    verdict = widget._view.state["verdict"]
    assert (verdict["right"], verdict["solution"]) == (False, ["S2", "S3"])
    assert verdict["sentences"][0].startswith("S1 can't win")


def test_an_invalid_answer_becomes_a_notice(cluster: Cluster) -> None:
    widget = predict(QUESTION, cluster)
    send(widget, type="CommitAnswer", given=["S9"])
    assert "choose from S1, S2, S3" in widget._view.state["notice"]
    assert widget._view.state["verdict"] is None


def test_an_answer_survives_the_cell_and_the_kernel(
    cluster: Cluster, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = predict(QUESTION, cluster)
    monkeypatch.chdir(folder.parent)  # another cell may do so before the answer
    send(asked, type="CommitAnswer", given=["S2", "S3"])
    monkeypatch.chdir(folder)
    again = predict(QUESTION, Cluster.from_scenario(cluster.scenario))
    assert again._view.state["verdict"]["right"]
    assert "1 of 1" in repr(predict.score())
    assert [path.name for path in folder.iterdir()] == ["predictions.json"]


def test_the_same_question_can_be_asked_about_the_next_seed() -> None:
    widget = predict(QUESTION, seed=1)
    send(widget, type="CommitAnswer", given=["S1"])
    send(widget, type="AskAgain")
    assert (widget._view.state["seed"], widget._view.state["verdict"]) == (2, None)
    assert widget.prediction.scenario == predict(QUESTION, seed=2).prediction.scenario
    send(widget, type="CommitAnswer", given=["S1"])
    assert len(predict.score().answers) == 2


def test_a_question_that_says_everything_in_words_shows_no_cluster() -> None:
    assert len(predict("Is this history linearizable?", seed=5).children) == 1


def test_without_a_lab_the_situation_is_shown_and_then_played(cluster: Cluster) -> None:
    widget = predict(QUESTION, cluster)
    _situation, last = widget.children
    assert last is widget._view
    send(widget, type="CommitAnswer", given=["S1"])
    send(widget, type="ShowContinuation")
    lab = widget.children[1]
    assert isinstance(lab, Lab)
    assert lab.playing
    assert lab.run.trace is widget.prediction.run.trace
    widget.close()
    assert not lab.playing


def test_the_lab_that_shows_the_cluster_pauses_and_plays_the_continuation(
    cluster: Cluster, lab: Lab
) -> None:
    widget = predict(QUESTION, cluster)
    assert not lab.playing
    assert len(widget.children) == 1
    send(widget, type="CommitAnswer", given=["S1"])
    send(widget, type="ShowContinuation")
    assert lab.playing
    assert lab.run.trace is widget.prediction.run.trace
    assert len(widget.children) == 1


def test_the_continuation_changes_only_the_cluster_that_the_question_is_about(
    cluster: Cluster,
) -> None:
    unrelated = Cluster(3)
    trace = unrelated.trace
    widget = predict(QUESTION, cluster)
    with Lab(unrelated, playing=False).dock() as lab:
        widget.show_continuation()
        assert lab.run.trace is widget.prediction.run.trace
        assert unrelated.trace is trace
    with Lab(cluster, playing=False):
        widget.show_continuation()
        assert cluster.trace is widget.prediction.run.trace
    widget.close()


def test_after_run_all_a_docked_challenge_keeps_its_run(cluster: Cluster, lab: Lab) -> None:
    lab.dock()
    widget = predict(QUESTION, cluster)
    with Challenge("Two leaders").dock() as challenge:
        attempt = challenge.run
        send(widget, type="CommitAnswer", given=["S1"])
        send(widget, type="ShowContinuation")
        assert challenge.run is attempt
    assert widget.children[1].run.trace is widget.prediction.run.trace
    widget.close()


def test_the_question_comes_before_the_picture_that_its_style_hides(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    laid: list[dict[str, object]] = []
    for module in (
        "widgets.jupyter.updatable_output",
        "widgets.course.prediction.prediction_widget",
    ):
        monkeypatch.setattr(f"{module}.display", lambda data, **_: laid.append(data))
    predict(QUESTION, cluster)._ipython_display_()
    assert ["image/svg+xml" in data for data in laid] == [False, True]


def test_a_question_whose_right_answer_has_changed_is_asked_again(folder: Path) -> None:
    send(predict(QUESTION, student="ada"), type="CommitAnswer", given=[])
    file = folder / "predictions.json"
    file.write_text(file.read_text().replace('"was_right": false', '"was_right": true'))
    state = predict(QUESTION, student="ada")._view.state
    assert state["notice"]
    assert state["verdict"] is None
