"""A prediction in a notebook: the answer stays in the kernel until the student has committed to
one.
"""

from collections.abc import Iterator
from pathlib import Path

import pytest

from raftcore import FIGURE_2, Cluster
from raftcore.course import QUESTIONS
from widgets import Lab
from widgets.course import Challenge, predict
from widgets.course.prediction.prediction_widget import PredictionWidget
from widgets.jupyter.dock_pane import dock_pane
from widgets.play.speed import DEFAULT_SPEED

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
    lab = widget.children[-1]
    assert isinstance(lab, Lab)
    assert lab.playing
    assert lab.run.trace is widget.prediction.run.trace
    widget.close()
    assert not lab.playing


def test_the_lab_that_shows_the_cluster_pauses(cluster: Cluster, lab: Lab) -> None:
    widget = predict(QUESTION, cluster)
    assert not lab.playing
    assert len(widget.children) == 1


def watch(widget: PredictionWidget) -> Lab:
    """Click "Show it", and let it play until it stops."""
    widget.show_continuation()
    story_lab = widget.children[-1]
    story_lab._player.advance(60_000)
    assert not story_lab.playing
    return story_lab


@pytest.mark.sample(every=3)
@pytest.mark.parametrize("text", QUESTIONS)
def test_show_it_plays_slowly_stops_with_a_caption_and_leaves_the_lab_alone(text: str) -> None:
    widget = predict(text, seed=1)
    prediction = widget.prediction
    if widget._view.state["can_show"]:
        cluster = prediction.cluster
        with Lab(cluster, playing=False).dock() as lab:
            before = (cluster.trace, cluster.scenario, lab.runs, lab.shown_ms, lab.speed)
            player = watch(widget)._player
            assert (cluster.trace, cluster.scenario, lab.runs, lab.shown_ms, lab.speed) == before
            assert not lab.playing
            assert not lab.is_closed
        story = player.story
        assert story.steps[0].at_ms == prediction.at_ms
        assert player.playhead.shown_ms == pytest.approx(story.step.at_ms)
        span_ms = story.step.at_ms - prediction.at_ms
        assert player.speed <= DEFAULT_SPEED or span_ms / player.speed > 10_000
        assert not any(step.caption.endswith(":") for step in story.steps)
    widget.close()


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_show_it_stops_while_only_the_leader_knows_of_the_commit(seed: int) -> None:
    widget = predict("Who knows at once when the next command is committed?", seed=seed)
    view = watch(widget)._player.playhead.view
    index = view.servers[view.leader].log.last_index
    informed = [name for name, server in view.servers.items() if server.commit_index == index]
    assert informed == [view.leader]
    widget.close()


def test_show_it_leaves_the_lab_of_another_cluster_alone_and_can_be_repeated() -> None:
    unrelated = Cluster(3)
    widget = predict(QUESTION, seed=1)
    with Lab(unrelated, playing=False).dock() as lab:
        first, second = watch(widget), watch(widget)
        assert lab.runs == (unrelated,)
    assert first.is_closed
    assert widget.children[1:] == (widget._view, second)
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
