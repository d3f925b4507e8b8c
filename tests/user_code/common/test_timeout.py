"""The watchdog: the line that it names, forked processes, interrupts, and no threads."""

import subprocess
import sys
import warnings
from contextlib import nullcontext, suppress
from multiprocessing import get_context

import pytest
from helpers.interrupt_at_line import at_line, interrupt, lines_of
from helpers.mentions import Mentions
from helpers.paths import ROOT

from raftcore import Cluster, Rules
from raftcore.errors import RuleError
from raftcore.user_code.common import timeout
from raftcore.user_code.rulebook import Rulebook


def run_endless_rule() -> None:
    def forever(_me, _request):
        while True:
            pass

    with pytest.raises(RuleError, match="has not returned"):
        Cluster(
            size=3, rules=Rulebook(everywhere=Rules(answer_request_vote=forever), timeout_s=0.1)
        ).run_for(300)


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, nobody forks by default")
def test_endless_rules_also_end_in_a_forked_process() -> None:
    timeout.limited(lambda: None, 1.0, "a rule")()  # starts the watchdog, whose thread no fork has
    process = get_context("fork").Process(target=run_endless_rule)
    with warnings.catch_warnings():
        # Python warns that this process has threads.
        warnings.simplefilter("ignore", DeprecationWarning)
        process.start()
    process.join(60)
    process.kill()
    assert process.exitcode == 0


def test_an_interrupted_call_is_not_watched_any_longer(monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise the watchdog would end whatever runs when the timeout is over, such as the
    notebook's kernel.
    """
    watchdog = timeout.Watchdog()
    monkeypatch.setattr(timeout, "WATCHDOG", watchdog)
    # so no thread starts, and each call has the same lines
    monkeypatch.setattr(watchdog, "_is_watching", True)
    # a tracer can interrupt between a lock's last line and its release
    monkeypatch.setattr(watchdog, "_lock", nullcontext())
    rule = timeout.limited(lambda: None, 1.0, "a rule")
    for line in range(1, lines_of(rule) + 1):
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            rule()
        assert watchdog._calls == {}, line


def count_for_ever() -> None:
    number = 0
    while number >= 0:
        number += 1


@pytest.mark.real_time
def test_the_error_names_the_line_of_the_loop_also_in_a_helper() -> None:
    with pytest.raises(RuleError) as caught:
        timeout.limited(lambda: count_for_ever(), 0.1, "a rule")()  # noqa: PLW0108  it is the rule
    loop = count_for_ever.__code__.co_firstlineno + 2
    place, _, caller = caught.value.place.partition(", called from ")
    assert caller.startswith("<lambda> in line ")
    assert place in [f"line {line} of {__file__}" for line in (loop, loop + 1)]


def test_a_rule_that_catches_its_timeout_and_returns_still_fails() -> None:
    def catching() -> None:
        with suppress(BaseException):
            count_for_ever()

    with pytest.raises(RuleError, match=r"^a rule has not returned"):
        timeout.limited(catching, 0.1, "a rule")()


def test_the_timeout_of_a_function_also_holds_after_it_has_called_a_rule() -> None:
    def run() -> None:
        timeout.limited(lambda: None, 60, "a rule")()
        count_for_ever()

    with pytest.raises(RuleError, match=r"^the run has not returned"):
        timeout.limited(run, 0.1, "the run")()


WITHOUT_THREADS = """
import sys, threading
from raftcore.user_code.common.timeout import limited
sys.platform = "emscripten"
def forever():
    while True: pass
print(limited(lambda: "returned", 60, "a rule")(), threading.active_count())
limited(forever, 0.1, "a rule")()
"""


def test_rules_run_and_are_stopped_without_threads() -> None:
    run = [sys.executable, "-c", WITHOUT_THREADS]
    done = subprocess.run(run, cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)
    assert done.stdout == "returned 1\n"
    assert done.stderr == Mentions("RuleError … not returned … 0.1 s … line 6 of <string>")
