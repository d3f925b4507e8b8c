"""The probability of an outcome, below the timeline of the run that it belongs to."""

import pandas as pd
import pytest
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.vocabulary.errors import ConfigError
from widgets import Lab
from widgets.timeline.outcome import Probability, probabilities

TABLE = pd.DataFrame(
    {"at_ms": [0.0, 0.0, 250.0, 250.0, 250.0], "outcome": [True, False, True, True, None]}
)


def lanes(lab: Lab) -> list[str]:
    return [name for name, _ in lab._timeline.drawing["lanes"]]


def test_a_lab_shows_how_probable_an_outcome_was_along_the_selected_run():
    run, other = Cluster(size=3, seed=1), Cluster(size=3, seed=2)
    run.run_for(500)
    other.run_for(500)
    with Lab(run, playing=False) as lab:
        lab._timeline._handle_custom_msg({"type": "OpenView"}, [])  # a click on its tab
        height = lab._timeline.drawing["height"]
        lab.show_outcome(TABLE)
        assert lanes(lab) == ["S1", "S2", "S3", "outcome"]
        assert lab._timeline.drawing["height"] > height
        shares = [
            (begin_ms, end_ms, *labels)
            for look, begin_ms, end_ms, *_, labels, _ in lab._timeline.drawing["bars"]
            if look == "probability label"
        ]
        assert shares == [(0, 250, "50%"), (250, None, "100%")]

        lab.show(other, 400)
        wait_until(lambda: "outcome" not in lanes(lab))


def test_another_table_is_refused():
    with (
        Lab(Cluster(size=3, seed=1), playing=False) as lab,
        pytest.raises(ConfigError, match="it has no column at_ms"),
    ):
        lab.show_outcome(pd.DataFrame({"outcome": [True]}))


def test_neighbouring_moments_with_equal_results_are_one_bar():
    table = pd.DataFrame(
        {
            "at_ms": [0, 10, 20, 30, 40],
            "outcome": pd.array([False, True, True, False, False], "boolean"),
        }
    )
    assert probabilities(table) == (
        Probability(0, 10, 0, 1),
        Probability(10, 30, 1, 1),
        Probability(30, None, 0, 1),
    )
