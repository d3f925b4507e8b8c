"""A log line on the console is treated like a printed line, however logging was configured."""

import io
import logging
import sys
import threading

import pytest

from raftcore import Cluster, Rules
from raftcore._support.console import Capture, call_unattended, unattended

HANDLERS = {
    "standard error": logging.StreamHandler,
    "standard output": lambda: logging.StreamHandler(sys.stdout),
    "the process's own stream": lambda: logging.StreamHandler(sys.__stderr__),
    "last resort": lambda: logging.lastResort,
}


def logger_with(handler: logging.Handler) -> logging.Logger:
    logger = logging.Logger("mine")  # noqa: LOG001  apart from the handlers of pytest
    logger.addHandler(handler)
    return logger


@pytest.mark.parametrize("is_watched", [True, False])
@pytest.mark.parametrize("is_made_in_rule", [True, False])
@pytest.mark.parametrize("kind", HANDLERS)
def test_each_line_is_recorded_once_and_shown_only_in_a_watched_run(
    kind: str, is_made_in_rule: bool, is_watched: bool, capfd: pytest.CaptureFixture[str]
) -> None:
    loggers = [] if is_made_in_rule else [logger_with(HANDLERS[kind]())]
    lines = []

    def mine(me, request):
        if not loggers:
            loggers.append(logger_with(HANDLERS[kind]()))
        lines.append(f"{me.id} is asked")
        loggers[0].warning("%s is asked", me.id)
        return Rules().answer_request_vote(me, request)

    cluster = Cluster(size=3, seed=1, rules=Rules(answer_request_vote=mine))
    run_for = cluster.run_for if is_watched else unattended()(cluster.run_for)
    run_for(1_000)
    assert lines
    assert list(cluster.recording.printed["text"]) == lines
    assert "".join(capfd.readouterr()).splitlines() == (lines if is_watched else [])


def test_a_log_that_is_not_the_console_gets_its_lines_and_is_not_recorded() -> None:
    file = io.StringIO()
    capture = Capture()
    with unattended():
        capture.call(logger_with(logging.StreamHandler(file)).warning, "kept")
    assert (file.getvalue(), capture.printed) == ("kept\n", "")


def test_other_threads_and_later_code_log_as_usual(capsys: pytest.CaptureFixture[str]) -> None:
    emit = logging.StreamHandler.emit
    handler = logging.StreamHandler()
    logger = logger_with(handler)

    def log_in_both_threads() -> None:
        logger.warning("hidden")
        thread = threading.Thread(target=logger.warning, args=["other thread"])
        thread.start()
        thread.join()

    call_unattended(log_in_both_threads)
    logger.warning("later")
    assert capsys.readouterr().err == "other thread\nlater\n"
    assert handler.stream is sys.stderr
    assert logging.StreamHandler.emit is emit
