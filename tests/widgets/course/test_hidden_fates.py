"""A lab does not give away the answer to a prediction or a challenge."""

from pathlib import Path

import pytest

from raftcore.staging import by_hand
from widgets import Lab
from widgets.course import Challenge, predict
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring


def marks(views: list[object]) -> tuple[bool, bool]:
    """Whether the ring says who can win, and whether the logs tell a fate."""
    (ring,) = (view for view in views if isinstance(view, Ring))
    (logs,) = (view for view in views if isinstance(view, LogGrid))
    return bool(ring.state["chances"]), bool(logs.state["fate"])


def marks_of(lab: Lab) -> tuple[bool, bool]:
    lab._player.flush()
    return marks(lab._player.playhead.observers)


def test_a_lab_has_no_marks_until_the_prediction_is_answered(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.chdir(tmp_path)
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1 3"})
    with Lab(cluster, playing=False) as lab:
        assert marks_of(lab) == (True, True)
        question = predict("Who can win the election?", cluster)
        assert marks_of(lab) == (False, False)
        question._handle({"type": "CommitAnswer", "given": ["S1"]})
        assert marks_of(lab) == (True, True)
        question.close()


def test_the_situation_of_a_prediction_has_no_marks():
    question = predict("Who can win the election?", seed=1)
    (row,) = question.children[0].children
    assert marks(row.children) == (False, False)
    question.close()


def test_a_challenge_has_no_marks():
    with Challenge("Figure 7") as lab:
        assert marks_of(lab) == (False, False)
        cluster = lab.cluster
    with Lab(cluster, playing=False) as lab:
        assert marks_of(lab) == (True, True)
