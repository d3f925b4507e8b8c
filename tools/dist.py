"""Build the wheel and the source archive: `python -m tools.dist FOLDER`.

In a clone they have the files of git's index, so nothing that was saved or solved in the labs gets
into them. Without a repository, as in an unpacked source archive, the folder is used as it is.
"""

import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).parents[1]


def build(output: Path, project: Path = ROOT) -> None:
    with TemporaryDirectory() as staged:
        is_clone = (project / ".git").exists()
        if is_clone:
            copy = ["git", "checkout-index", "--all", f"--prefix={Path(staged).as_posix()}/"]
            subprocess.run(copy, cwd=project, check=True)
        command = [sys.executable, "-m", "hatchling", "build", "--directory", output.absolute()]
        subprocess.run(command, cwd=staged if is_clone else project, check=True)


if __name__ == "__main__":
    build(Path(sys.argv[1]))
