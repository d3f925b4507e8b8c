"""A long run shows its progress in a notebook, but not in a script."""

import sys

from raftcore import Cluster
from raftcore.cluster.engine import run_progress


def test_progress_is_shown_only_interactively_and_then_erased(monkeypatch, capsys):
    monkeypatch.setattr(run_progress, "QUIET_S", 0.0)
    monkeypatch.delattr(sys, "ps1", raising=False)
    Cluster().run_for(7_000)
    assert capsys.readouterr().out == ""
    monkeypatch.setattr(sys, "ps1", ">>> ", raising=False)
    Cluster().run_for(7_000)
    lines = capsys.readouterr().out.strip("\r").split("\r")
    assert "7.0 s" in lines[0]
    assert lines[-1].isspace()
