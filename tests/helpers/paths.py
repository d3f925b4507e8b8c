"""Paths of the repository, for tests in any folder."""

import os
from pathlib import Path

ROOT = next(folder for folder in Path(__file__).parents if (folder / "pyproject.toml").is_file())
"""The root of the repository."""

SHARED = Path(os.environ.get("RAFT_LAB_DATA", ROOT / "../shared/data"))
"""Data with known answers, next to the repository.

Tests that need it are skipped if it is missing.
"""
