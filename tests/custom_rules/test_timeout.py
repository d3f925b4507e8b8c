"""The timer that ends rules in the main thread, the limit on their memory, and forked processes."""

import re
import signal
import subprocess
import sys
import time
import warnings
from contextlib import nullcontext
from multiprocessing import get_context

import pytest
from helpers.interrupt_at_line import at_line, interrupt, lines_of

from raftcore import Cluster, Rules
from raftcore.consensus import election
from raftcore.custom_rules import timeout
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.vocabulary.errors import RuleError


def run_custom_rule() -> None:
    seen = []

    def vote(me, request):
        seen.append(signal.getitimer(signal.ITIMER_VIRTUAL)[1])
        return election.answer_request_vote(me, request)

    Cluster(size=3, rules=Rules(answer_request_vote=vote)).run_for(300)
    assert seen[0] == timeout.TIMER_S


def run_endless_rule() -> None:
    def forever(_me, _request):
        while True:
            pass

    with pytest.raises(RuleError, match="has not returned"):
        Cluster(size=3, rules=Rulebook(everywhere=Rules(answer_request_vote=forever), timeout_s=0.1)).run_for(300)


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="Windows has no such timers")
def test_the_timer_and_its_handler_are_gone_after_a_run() -> None:
    """Its signal would end a program that replaces this one (os.execv), and Python itself at its end."""
    run_custom_rule()
    assert signal.getitimer(signal.ITIMER_VIRTUAL) == (0.0, 0.0)
    assert signal.getsignal(signal.SIGVTALRM) is signal.SIG_DFL


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, nobody forks by default")
def test_endless_rules_also_end_in_a_forked_process() -> None:
    run_custom_rule()  # starts the watchdog, whose thread no fork has
    process = get_context("fork").Process(target=run_endless_rule)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # from Python 3.12 on: this process has threads
        process.start()
    process.join(60)
    process.kill()
    assert process.exitcode == 0


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere, only the highest value is known")
def test_memory_that_was_freed_does_not_count() -> None:
    before = timeout.taken_bytes()
    assert len(b"x" * 200_000_000) == 200_000_000
    assert timeout.taken_bytes() < before + 100_000_000


def test_an_endless_recursion_is_stopped_before_python_reports_it(monkeypatch: pytest.MonkeyPatch) -> None:
    """Else it would take gigabytes after sys.setrecursionlimit(10**9)."""

    def deeper(me, request):
        time.sleep(0.0005)
        return deeper(me, request)

    monkeypatch.setattr(timeout, "MOST_FRAMES", 200)
    with pytest.raises(RuleError, match=r"^the rule answer_request_vote \(deeper\) calls itself again and again \(line "):
        Cluster(size=3, rules=Rules(answer_request_vote=deeper)).run_for(300)


HOARD = """
from weakref import WeakSet
from raftcore import Cluster, Rules
from raftcore.custom_rules import timeout
from raftcore.vocabulary.errors import RuleError

class Block:
    def __init__(self):
        self.data = b"x" * 1_000_000

blocks = WeakSet()

def hoard(_me, _request):
    kept = []
    while True:
        kept.append(Block())
        blocks.add(kept[-1])

timeout.MOST_BYTES = 50_000_000
try:
    Cluster(size=3, rules=Rules(answer_request_vote=hoard)).run_for(1_000)
except RuleError as error:
    print(error)
print(len(blocks), "blocks are left")
"""


def test_a_rule_that_takes_all_memory_is_stopped_and_frees_it() -> None:
    """In a process of its own, since some tests interrupt Python where it then keeps an exception and its frames for ever."""
    done = subprocess.run([sys.executable, "-c", HOARD], capture_output=True, text=True, check=True)
    assert re.match(r"the rule answer_request_vote \(hoard\) has taken 0\.1 GB of memory .*\n0 blocks are left$", done.stdout)


def test_an_interrupted_call_is_not_watched_any_longer(monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise the watchdog would end whatever runs when the timeout is over, such as the notebook's kernel."""
    watchdog = timeout.Watchdog()
    monkeypatch.setattr(timeout, "WATCHDOG", watchdog)
    monkeypatch.setattr(watchdog, "_awake", True)  # so no thread starts, and each call has the same lines
    monkeypatch.setattr(watchdog, "_lock", nullcontext())  # a tracer can interrupt between a lock's last line and its release
    monkeypatch.setattr(watchdog, "start_timer", lambda: False)
    rule = timeout.limited(lambda: None, 1.0, "a rule")
    for line in range(1, lines_of(rule) + 1):
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            rule()
        assert watchdog._calls == {}, line
