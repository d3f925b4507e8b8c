"""The column `failure` has an error's own words."""

import pytest

from raftcore import Cluster
from raftcore.study import LocalProcesses, campaign, grid, throughput

ADVICE = "Repair the fault. "


def run(seed: int, sentences: int) -> Cluster:
    if sentences:
        raise ValueError(ADVICE * sentences)
    return Cluster(size=1)


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_a_failure_is_whole_or_is_cut_at_its_end():
    points = grid(sentences=[0, 30, 10_000])
    with LocalProcesses(1) as executor:
        table = campaign(run, throughput, seeds=1, parameters=points, executor=executor)
    _, whole_text, cut_text = table.sort_values("sentences")["failure"]
    assert ADVICE * 30 in whole_text
    assert ADVICE * 30 in cut_text
    assert "Repair" not in cut_text.partition("…")[2]
    assert len(cut_text) < 2_000
