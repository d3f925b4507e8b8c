"""Which commands `raft-lab` offers, and where."""

import re
import subprocess
import sys
from types import SimpleNamespace

import pytest
from helpers.needs import needs_posix

from raftcore.cli.main import COMMANDS, LIVE_COMMANDS, main


def listed(words: list[str], capsys: pytest.CaptureFixture[str]) -> list[str]:
    with pytest.raises(SystemExit, match="0"):
        main(words)
    return re.findall(r"(?m)^ {4}(\w+)", capsys.readouterr().out)


def test_help_begins_with_the_lab_and_has_one_line_for_live_mode(capsys):
    commands = listed(["--help"], capsys)
    assert commands[0] == "open"
    assert commands == [*(name for names in COMMANDS.values() for name in names), "live"]


@needs_posix("real servers")
def test_live_alone_lists_its_commands(capsys):
    assert sorted(listed(["live"], capsys)) == sorted(LIVE_COMMANDS)


def test_a_live_command_without_live_names_the_whole_command(capsys):
    assert main(["serve", "--servers", "3"]) == 2
    assert "raft-lab live serve" in capsys.readouterr().err


@needs_posix("real servers")
@pytest.mark.parametrize("verb", ["set", "SET"])
def test_a_live_verb_may_be_in_capitals(verb, monkeypatch):
    calls = []
    monkeypatch.setattr("raftcore.cli.live._execute", calls.append)
    main(["live", verb, "GET", "Oslo"])
    [args] = calls
    assert (args.kind.__name__, args.key, args.value) == ("Set", "GET", "Oslo")


def test_an_unknown_option_points_to_the_help_of_its_command(capsys):
    with pytest.raises(SystemExit, match="2"):
        main(["test", "--node", "my_raft.py:MyRaft", "--part", "elections"])
    assert "raft-lab test --help" in capsys.readouterr().err


def test_on_windows_live_mode_says_what_it_needs(capsys, monkeypatch):
    monkeypatch.setattr("raftcore.cli.main.os", SimpleNamespace(name="nt"))
    assert main(["live", "serve"]) == 2
    assert "Linux" in capsys.readouterr().err


@pytest.mark.parametrize("word", ["--version", "--help", "mistyped", "open", "labs"])
def test_a_command_imports_no_other_command(word):
    program = f"""
import atexit, sys
from raftcore.cli.main import main
atexit.register(lambda: print(*sys.modules))
main([{word!r}, "--help"])
"""
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False
    )
    modules = done.stdout.splitlines()[-1].split()
    assert "raftcore.cli.main" in modules
    assert not {"raftcore.cluster", "raftcore.course", "raftcore.live"} & set(modules)


@pytest.mark.parametrize("missing_module", COMMANDS)
def test_help_offers_only_the_commands_that_are_installed(missing_module, capsys, monkeypatch):
    monkeypatch.setattr("raftcore.cli.main.find_spec", lambda module: module != missing_module)
    commands = {name for names in COMMANDS.values() for name in names}
    assert commands.difference(listed(["--help"], capsys)) == set(COMMANDS[missing_module])


@pytest.mark.parametrize("option", ["--help", "--version"])
def test_a_mistyped_option_is_named_and_opens_nothing(option, capsys, monkeypatch):
    monkeypatch.setattr("raftcore.cli.open_tour.run", lambda _: pytest.fail("it opens the tour"))
    for place in range(2, len(option) - 1):
        head, first, second, tail = option[:place], *option[place : place + 2], option[place + 2 :]
        for word in (head + second + first + tail, head + first * 2 + second + tail):
            assert main([word]) == 2
            assert option in capsys.readouterr().err
