"""Builds the Raft in tests/nodes/go_raft, which was written from docs/nodes.md alone."""

import subprocess
from pathlib import Path

from raftcore.nodes import Program

SOURCE = Path(__file__).parents[1] / "nodes" / "go_raft" / "main.go"


def build_go_raft(folder: Path) -> Program:
    subprocess.run(["go", "build", "-o", folder / "raft", SOURCE], check=True)
    return Program([folder / "raft"])
