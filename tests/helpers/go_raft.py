"""Builds the project's model solution in Go, which is in tests/solutions/go_raft."""

import shutil
from pathlib import Path

from raftcore._support.lab_files import LABS
from raftcore.course import load_raft
from raftcore.nodes import Program

ROOT = Path(__file__).parents[2]
SOURCE = ROOT / "tests" / "solutions" / "go_raft" / "raft.go"
PROTOCOL = LABS / "project" / "protocol.go"


def build_go_raft(folder: Path) -> Program:
    shutil.copy(PROTOCOL, folder)
    return load_raft(shutil.copy(SOURCE, folder))
