"""Runs the tests against each mutant, in a pytest session that collects them once.

Each mutant has a forked process. It runs tests that call the changed function, and ends at the
first failure. Some functions are called by nearly all tests. Then only the most specific ones run,
which are those that call the fewest functions. Tests that detected other mutants of the same
function come first, then the fastest.
"""

import gc
import json
import os
import signal
from collections import defaultdict
from collections.abc import Callable, Iterable
from functools import partial
from hashlib import sha256
from pathlib import Path
from time import process_time

import pytest
from mutmut.configuration import config
from mutmut.utils.file_utils import change_cwd
from mutmut.utils.format_utils import mangled_name_from_mutant_name

from tools.mutation import mutant_activation

SURVIVED, KILLED, NO_TESTS, TIMED_OUT = 0, 1, 33, 36  # mutmut's exit codes
LEAST_CPU_LIMIT_S = 1.5  # a mutant may loop for ever
LIMIT_S = 120
RECORDED_CALLS = Path("recorded_calls.json")


def run(mutants: Iterable[str], most_cpu_s: float, report: Callable[[str, int], None]) -> None:
    """Test each mutant with tests that take at most this time together, and report its name and
    exit code.
    """
    options = [
        "--rootdir=.",
        "--tb=native",
        "--assert=plain",
        "-q",
        "-s",
        *config().pytest_add_cli_args,
    ]
    with change_cwd("mutants"):
        result = pytest.main(
            [*options, *config().pytest_add_cli_args_test_selection],
            plugins=[_MutantTests(mutants, most_cpu_s, report)],
        )
    if result != pytest.ExitCode.OK:
        raise SystemExit("the tests must pass before mutants are tested")


class _MutantTests:
    """A pytest plugin that replaces pytest's loop over the tests."""

    def __init__(
        self, mutants: Iterable[str], most_cpu_s: float, report: Callable[[str, int], None]
    ) -> None:
        self.mutants = mutants
        self.most_cpu_s = most_cpu_s
        self.report = report
        self.tests: dict[str, list[pytest.Item]] = {}
        """By function; those to run first are at the end."""
        self.cpu_s: dict[pytest.Item, float] = {}

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        callers: dict[str, list[pytest.Item]] = defaultdict(list)
        for item, (self.cpu_s[item], functions) in sorted(
            _calls(session.items).items(), key=lambda found: len(found[1][1])
        ):
            for function in functions:
                callers[function].append(item)
        self.tests = {function: self._most_specific(tests) for function, tests in callers.items()}
        for item in self._slowest_with_caches(session.items):
            _run_test(item)
        gc.collect()
        gc.freeze()  # so that the processes share this memory
        for mutant in () if session.testsfailed else self.mutants:
            self.report(mutant, self._test(mutant))
        return True

    def _slowest_with_caches(self, tests: list[pytest.Item]) -> Iterable[pytest.Item]:
        """The slowest test of each file with cached functions.

        It fills the caches, which all processes then share.
        """
        slowest = {test.path: test for test in sorted(tests, key=self.cpu_s.__getitem__)}
        return [
            test
            for test in slowest.values()
            if any(
                hasattr(it, "cache_clear")
                for it in vars(test.getparent(pytest.Module).obj).values()
            )
        ]

    def _most_specific(self, tests: list[pytest.Item]) -> list[pytest.Item]:
        """The first tests that take at most `most_cpu_s` together, without slow ones."""
        chosen = []
        left_s = self.most_cpu_s
        for test in tests:
            if self.cpu_s[test] <= left_s:
                chosen.append(test)
                left_s -= self.cpu_s[test]
        return sorted(chosen or tests[:1], key=self.cpu_s.__getitem__, reverse=True)

    def _test(self, mutant: str) -> int:
        tests = self.tests.get(mangled_name_from_mutant_name(mutant))
        if not tests:
            return NO_TESTS
        reader, writer = os.pipe()
        if not (process := os.fork()):
            self._test_in_this_process(mutant, tests[::-1], writer)
        os.close(writer)
        with os.fdopen(reader, "rb") as pipe:
            started = len(pipe.read())
        code = os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])
        if code != SURVIVED:
            tests.append(tests.pop(-started))
        return TIMED_OUT if code < 0 else code

    def _test_in_this_process(self, mutant: str, tests: list[pytest.Item], started: int) -> None:
        try:
            silence = os.open(os.devnull, os.O_WRONLY)
            os.dup2(silence, 1)
            os.dup2(silence, 2)
            signal.alarm(LIMIT_S)
            mutant_activation.activate(mutant)
            for test in tests:
                os.write(started, b".")
                signal.setitimer(
                    signal.ITIMER_VIRTUAL, max(LEAST_CPU_LIMIT_S, 5 * self.cpu_s[test])
                )
                _run_test(test)
                if test.session.testsfailed:
                    os._exit(KILLED)
            os._exit(SURVIVED)
        finally:
            os._exit(KILLED)  # an exception that pytest does not handle


def _run_test(item: pytest.Item) -> None:
    item.ihook.pytest_runtest_protocol(item=item, nextitem=None)


def _calls(tests: list[pytest.Item]) -> dict[pytest.Item, tuple[float, list[str]]]:
    """By test: its processor time in seconds, and the functions that it calls.

    Tests run for that only if their file changed.
    """
    recorded = json.loads(RECORDED_CALLS.read_text()) if RECORDED_CALLS.exists() else {}
    functions = "".join(mutant_activation.functions())
    versions = {
        path: sha256((functions + path.read_text()).encode()).hexdigest()
        for path in {test.path for test in tests}
    }
    found = {}
    for test in tests:
        key = f"{test.nodeid} {versions[test.path]}"
        if key not in recorded:
            mutant_activation.clear_caches()
            before = process_time()
            called = mutant_activation.called_functions(partial(_run_test, test))
            recorded[key] = process_time() - before, sorted(called)
        found[test] = recorded[key]
    if not tests[0].session.testsfailed:
        RECORDED_CALLS.write_text(json.dumps(recorded))
    return found
