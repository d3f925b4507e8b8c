"""A lab shows its progress while it reads a long run."""

import re
import sys

import pytest

from raftcore import Cluster
from raftcore._support import progress_line
from raftcore.cluster.engine import run_progress
from widgets import Lab


@pytest.mark.parametrize("is_recording", [False, True])
def test_the_cell_shows_how_much_has_been_read(monkeypatch, capsys, is_recording: bool):
    cluster = Cluster(size=5, seed=2)
    cluster.start_workload(rate=40)
    cluster.run_for(10_000)
    monkeypatch.setattr(sys, "ps1", ">>> ", raising=False)
    monkeypatch.setattr(run_progress, "QUIET_S", 0.0)
    monkeypatch.setattr(progress_line, "INTERACTIVE_INTERVAL_S", 0.0)
    with Lab(cluster.recording if is_recording else cluster, playing=False):
        first, *_, last = re.findall(r"([\d.]+) of 10.0 s", capsys.readouterr().out)
    assert 0 < float(first) < float(last) <= 10
