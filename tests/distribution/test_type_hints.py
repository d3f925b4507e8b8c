"""With only the wheel, mypy accepts the documents' examples and knows the types that come back."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path
from zipfile import ZipFile

import pytest
from helpers.paths import ROOT

from tools.dist import build

pytestmark = pytest.mark.slow

DOCUMENTS = {"readme.py": "README.md", "guide.py": "docs/use/python.md"}
USAGE = Path(__file__).with_name("typed_usage.py")


def test_mypy_accepts_the_examples_and_knows_the_returned_types(tmp_path: Path) -> None:
    build(tmp_path)
    [wheel] = tmp_path.glob("*.whl")
    with ZipFile(wheel) as archive:
        archive.extractall(tmp_path / "installed")

    project = tmp_path / "project"
    project.mkdir()
    shutil.copy(USAGE, project)
    for name, document in DOCUMENTS.items():
        text = (ROOT / document).read_text(encoding="utf-8")
        examples = re.findall(r"```python\n(.*?)```", text, re.DOTALL)
        assert examples
        (project / name).write_text("\n".join(examples), encoding="utf-8")

    # mypy treats a package on PYTHONPATH as installed, so it demands py.typed.
    environment = os.environ | {"PYTHONPATH": str(tmp_path / "installed")}
    options = ["--config-file=", "--check-untyped-defs", "--warn-unused-ignores"]
    command = [sys.executable, "-m", "mypy", *options, "."]
    done = subprocess.run(
        command, cwd=project, env=environment, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
