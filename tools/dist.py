"""Build the wheel and the source archive: `python -m tools.dist FOLDER`."""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[1]


def build(output: Path, project: Path = ROOT) -> None:
    command = [sys.executable, "-m", "hatchling", "build", "--directory", output.absolute()]
    subprocess.run(command, cwd=project, check=True)


if __name__ == "__main__":
    build(Path(sys.argv[1]))
