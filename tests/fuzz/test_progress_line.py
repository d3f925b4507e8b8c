"""The progress line: one line in a terminal or notebook, and a line from time to time in a log."""

import sys
from io import StringIO
from types import SimpleNamespace

import pytest

from raftcore._support import progress_line
from raftcore._support.progress_line import ProgressLine
from raftcore.fuzz import hunt, silent


class Terminal(StringIO):
    def isatty(self) -> bool:
        return True


def seen(screen: StringIO) -> list[str]:
    """The lines on the screen in the end, where text after a carriage return
    overwrites the line.
    """
    lines = []
    for line in screen.getvalue().split("\n"):
        shown = ""
        for part in line.split("\r"):
            shown = part + shown[len(part) :]
        lines.append(shown.rstrip())
    return lines


def test_message_replaces_the_previous_one_in_a_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress_line, "INTERACTIVE_INTERVAL_S", 0.0)
    screen = Terminal()
    show = ProgressLine(screen)
    show("a rather long message")
    show("short")
    assert seen(screen) == ["short"]
    show.clear()
    assert seen(screen) == [""]
    show("the last")
    show.finish()
    assert seen(screen) == ["the last", ""]


def test_frequent_messages_are_skipped_except_the_last(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress_line, "INTERACTIVE_INTERVAL_S", 1_000.0)
    screen = Terminal()
    show = ProgressLine(screen)
    show("first")
    show("second")
    assert seen(screen) == ["first"]
    assert show.last == "second"
    show.finish()
    assert seen(screen) == ["second", ""]


def test_notebook_is_interactive(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "ps1", "In : ", raising=False)
    screen = StringIO()
    ProgressLine(screen)("word")
    assert seen(screen) == ["word"]


@pytest.mark.parametrize("pause_s, lines", [(1_000.0, ""), (0.0, "one\ntwo\n")])
def test_log_gets_a_line_from_time_to_time(
    pause_s: float, lines: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(progress_line, "LOG_INTERVAL_S", pause_s)
    log = StringIO()
    show = ProgressLine(log)
    show("one")
    show("two")
    show.clear()
    show.finish()
    assert log.getvalue() == lines


def test_log_that_shows_progress_ends_with_the_result(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(progress_line, "LOG_INTERVAL_S", 1_000.0)
    watch = SimpleNamespace(seconds=1_000.0)
    monkeypatch.setattr(progress_line, "Stopwatch", lambda: watch)
    log = StringIO()
    show = ProgressLine(log)
    for message in ["one", "two", "the\nsummary"]:
        show(message)
    show.finish()
    assert log.getvalue() == "one\nthe\nsummary\n"


@pytest.mark.slow
def test_hunt_shows_its_progress_by_default(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "ps1", "In : ", raising=False)
    monkeypatch.setattr(progress_line, "INTERACTIVE_INTERVAL_S", 0.0)
    assert hunt(seeds=[7, 11], cores=1, on_progress=silent) is None
    assert capsys.readouterr().out == ""
    assert hunt(seeds=[7, 11], cores=1) is None
    shown = capsys.readouterr().out
    assert "\rseed 11: no violation" in shown
    first, *_, end = seen(StringIO(shown))
    assert (first, end) == ("2 runs: no violation", "")
