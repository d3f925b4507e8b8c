"""What `raft-lab` copies and opens. tests/browser/test_command.py starts JupyterLab too."""

from pathlib import Path

import pytest

from raftcore.__main__ import main
from raftcore.course import open_tour
from raftcore.course.copy_labs import LABS, TOUR


@pytest.fixture(autouse=True)
def opened(monkeypatch, tmp_path) -> list[tuple[Path, Path, int, bool]]:
    """The root folder, the notebook, the port, and whether a browser opens."""
    calls = []
    monkeypatch.setattr(open_tour, "_run_jupyterlab", lambda *arguments: calls.append(arguments))
    monkeypatch.setenv("DISPLAY", ":0")
    monkeypatch.chdir(tmp_path)
    return calls


def test_it_copies_what_is_missing_and_keeps_the_users_work(opened, tmp_path, capsys):
    labs = tmp_path / "labs"
    assert main([]) == 0
    assert str(labs) in capsys.readouterr().out
    (labs / "01_elections.ipynb").write_text("mine")
    (labs / TOUR).unlink()

    assert main(["--port", "9000", "--no-browser"]) == 0

    assert (labs / "01_elections.ipynb").read_text() == "mine"
    assert (labs / TOUR).read_bytes() == (LABS / TOUR).read_bytes()
    tour = Path("labs", TOUR)
    assert opened == [(tmp_path, tour, 8888, True), (tmp_path, tour, 9000, False)]


def test_a_folder_elsewhere_is_all_that_jupyterlab_shows(opened, tmp_path):
    assert main(["open", "course/mine"]) == 0
    assert opened == [(tmp_path / "course" / "mine", Path(TOUR), 8888, True)]


def test_in_the_folder_of_the_labs_it_makes_no_second_copy(opened, tmp_path, monkeypatch):
    assert main([]) == 0
    monkeypatch.chdir("labs")

    assert main([]) == 0

    assert not Path("labs").exists()
    assert opened[1] == (tmp_path / "labs", Path(TOUR), 8888, True)


@pytest.mark.parametrize("other", ["labs", "labs/chemistry.txt"])
def test_something_else_named_labs_is_left_alone(opened, tmp_path, capsys, other):
    (file := tmp_path / other).parent.mkdir(exist_ok=True)
    file.touch()

    assert main([]) == 2

    assert "open FOLDER" in capsys.readouterr().err
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == [file]
    assert not opened


def test_a_port_that_does_not_exist_is_refused(capsys):
    assert main(["--port=70000"]) == 2
    assert "65535" in capsys.readouterr().err


def test_a_mistyped_option_is_named(capsys):
    with pytest.raises(SystemExit):
        main(["--prot", "9000"])
    assert "--prot" in capsys.readouterr().err
