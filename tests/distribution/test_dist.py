"""The wheel and the source archive of `make dist`, built in a clone that someone has worked in."""

import shutil
import tarfile
from pathlib import Path
from zipfile import ZipFile

import pytest
from helpers.paths import ROOT
from helpers.tracked import git, is_clone

from raftcore import __version__
from tools.dist import build

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not is_clone(), reason="this needs a clone")]

NAME = f"raft_lab-{__version__}"
WHEEL = f"{NAME}-py3-none-any.whl"


def wheel_in(folder: Path) -> dict[str, bytes]:
    with ZipFile(folder / WHEEL) as wheel:
        return {name: wheel.read(name) for name in wheel.namelist()}


def test_they_have_what_git_tracks_and_the_archive_builds_the_same_wheel(tmp_path):
    names, clone = git("ls-files"), tmp_path / "clone"
    for name in names:
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, clone / name)
    for name in ("my-labs/00_tour.ipynb", "submissions/ada.py", "roster.csv"):
        (clone / name).parent.mkdir(exist_ok=True)
        (clone / name).write_text("mine")

    build(tmp_path / "first", clone)

    with tarfile.open(tmp_path / "first" / f"{NAME}.tar.gz") as archive:
        assert set(archive.getnames()) == {f"{NAME}/{name}" for name in (*names, "PKG-INFO")}
        for name in archive.getnames():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(archive.extractfile(name).read())
    wheel = wheel_in(tmp_path / "first")
    assert {name for name in wheel if not name.startswith(f"{NAME}.dist-info/")} == {
        f"raftcore/{name}" if name.startswith(("labs/", "docs/")) else name
        for name in names
        if name.startswith(("raftcore/", "widgets/", "labs/", "docs/"))
        and is_read_at_run_time(name)
    }
    assert {"raftcore/py.typed", "widgets/py.typed"} <= set(wheel)

    build(tmp_path / "second", tmp_path / NAME)
    assert wheel_in(tmp_path / "second") == wheel


def is_read_at_run_time(name: str) -> bool:
    if name.startswith("widgets/js/"):
        return name.startswith("widgets/js/dist/") or name.endswith(".css")
    return not name.endswith((".js", "package.json", ".webp"))
