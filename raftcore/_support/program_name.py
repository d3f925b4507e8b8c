"""The name of the command line program, for texts that say what to type."""

import sys
from pathlib import Path


def program_name() -> str:
    """The one that the user typed, since the other may not be on the PATH."""
    return "raft-lab" if Path(sys.argv[0]).stem == "raft-lab" else "python -m raftcore"
