"""The README's command for uv starts the lab, also after an update of the source."""

import os
import re
import shutil
import subprocess

import pytest
from helpers.needs import skip_or_fail
from helpers.paths import ROOT
from helpers.tracked import git, is_clone

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not is_clone(), reason="this needs a clone")]


def test_the_command_installs_elsewhere_and_follows_the_source(tmp_path):
    uv = shutil.which("uv", path=f"{ROOT / 'build/uv/bin'}{os.pathsep}{os.environ['PATH']}")
    if not uv:
        skip_or_fail("install uv, or run: make build/uv/.ready")
    source = tmp_path / "Mobile Documents/Übung (1)"
    for name in git("ls-files", ":!tests"):
        (source / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, source / name)
    before = set(source.iterdir())
    [arguments] = re.findall(r"(?m)^    uv (.*)", (ROOT / "README.md").read_text("utf-8"))

    def raft_lab(*words):
        command = [uv, *arguments.split(), *words]
        environment = os.environ | {"UV_PYTHON_DOWNLOADS": "never"}
        return subprocess.check_output(command, cwd=source, env=environment, encoding="utf-8")

    raft_lab("labs", "my-labs")
    assert (source / "my-labs/00_tour.ipynb").is_file()
    assert set(source.iterdir()) - before <= {source / "my-labs", source / "__pycache__"}
    (source / "raftcore/_version.py").write_text('__version__ = "99.0"\n')
    assert raft_lab("--version").split() == ["raft-lab", "99.0"]
