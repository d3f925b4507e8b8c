"""An export shows its progress in a notebook, and nothing in a script."""

import re
import sys

from raftcore import Cluster
from raftcore._support import progress_line
from raftcore.cluster.engine import run_progress
from widgets import to_html


def test_the_cell_shows_how_much_has_been_exported(monkeypatch, capsys, tmp_path):
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(2_000)
    monkeypatch.setattr(run_progress, "QUIET_S", 0.0)
    monkeypatch.setattr(progress_line, "INTERACTIVE_INTERVAL_S", 0.0)
    to_html(cluster, tmp_path / "run.html")
    assert capsys.readouterr().out == ""

    monkeypatch.setattr(sys, "ps1", ">>> ", raising=False)
    to_html(cluster, tmp_path / "run.html")
    first, *_, last = re.findall(r"([\d.]+) of 2.0 s", capsys.readouterr().out)
    assert float(first) < float(last) <= 2
