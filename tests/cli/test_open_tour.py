"""What `raft-lab` copies and opens. tests/browser/test_command.py starts JupyterLab too."""

from pathlib import Path

import pytest

from raftcore._support.lab_files import TOUR, lab_files
from raftcore.cli import open_tour
from raftcore.cli.main import main


@pytest.fixture(autouse=True)
def opened(monkeypatch, tmp_path) -> list[tuple[Path, Path, list[str]]]:
    """The root folder, the notebook, and the options for JupyterLab."""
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
    assert (labs / TOUR).read_bytes() == lab_files()[TOUR]
    tour = Path("labs", TOUR)
    assert opened == [(tmp_path, tour, []), (tmp_path, tour, ["--port=9000", "--no-browser"])]


def test_a_folder_elsewhere_is_all_that_jupyterlab_shows(opened, tmp_path):
    assert main(["open", "course/mine"]) == 0
    assert opened == [(tmp_path / "course" / "mine", Path(TOUR), [])]


def test_in_the_folder_of_the_labs_it_makes_no_second_copy(opened, tmp_path, monkeypatch):
    assert main([]) == 0
    monkeypatch.chdir("labs")

    assert main([]) == 0

    assert not Path("labs").exists()
    assert opened[1] == (tmp_path / "labs", Path(TOUR), [])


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


def test_other_options_go_to_jupyterlab_and_their_values_are_not_folders(opened, tmp_path):
    assert main(["--ip", "localhost"]) == 0
    assert main(["open", "mine", "--debug"]) == 0
    assert opened == [
        (tmp_path, Path("labs", TOUR), ["--ip", "localhost"]),
        (tmp_path, Path("mine", TOUR), ["--debug"]),
    ]


def test_other_commands_name_a_mistyped_option(capsys):
    with pytest.raises(SystemExit):
        main(["labs", "mine", "--prot"])
    assert "--prot" in capsys.readouterr().err


def test_in_the_source_the_originals_are_opened_only_by_name(opened, tmp_path):
    for name in ("raftcore/__init__.py", f"labs/{TOUR}"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).touch()

    assert [main([]), main(["open", "labs"]), main(["labs", "labs"])] == [0, 0, 2]

    assert [notebook for _, notebook, _ in opened] == [Path("my-labs", TOUR), Path("labs", TOUR)]
    assert list(Path("labs").iterdir()) == [Path("labs", TOUR)]


@pytest.mark.parametrize("words", [["--ip=localhost", "mine"], ["--notebook-dir=mine"]])
def test_a_folder_that_only_jupyterlab_would_get_is_refused(words, tmp_path, capsys):
    assert main(words) == 2
    assert "open FOLDER" in capsys.readouterr().err
    assert not any(tmp_path.iterdir())
