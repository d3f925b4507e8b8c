"""Runs the tests against each mutant, in a pytest session that collects them once.

Each mutant has a forked process. It runs tests that call the changed function, and ends at the
first failure. Some functions are called by nearly all tests. Then only the most specific ones run:
one case of each test before any second case, and those nearest to the function's folder first.
"""

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from functools import partial
from itertools import zip_longest
from pathlib import Path

import pytest

from tools.mutation.call_records import CallRecord, passes, record_calls
from tools.mutation.forked_jobs import end_after, run_forked
from tools.mutation.functions import Function
from tools.mutation.mutant_activation import ImportedFunctions
from tools.mutation.mutant_generation import Mutant

PYTEST_OPTIONS = (
    "-m=not (slow or real_time or pysyncobj or go or browser)",
    "--override-ini=faulthandler_timeout=0",  # `end_after` needs that timer
    "--capture=sys",  # the processes would share the files of the default method
    "--tb=native",
    "--no-header",
    "-qq",
)


class Status(StrEnum):
    """What the tests made of a viable mutant."""

    KILLED = "killed"
    TIMED_OUT = "timed out"
    SURVIVED = "survived"
    NOT_CALLED = "not called by a test"


@dataclass(eq=False)
class MutantTests:
    """A pytest plugin that replaces pytest's loop over the tests."""

    functions: list[Function]
    mutants: list[Mutant]
    budget_s: float
    """How long the tests of one mutant may take together."""
    folder: Path
    report: Callable[[Mutant, Status], None]

    def run(self, test_paths: list[str]) -> None:
        """Test each mutant with some of these tests, and report its status."""
        options = [*PYTEST_OPTIONS, *test_paths]
        if pytest.main(options, plugins=[self]) != pytest.ExitCode.OK:
            raise SystemExit("The mutants could not be tested.")

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed:
            raise session.Interrupted("some tests could not be collected")
        imported = ImportedFunctions(self.functions)
        labels = {function.label for function in self.functions}
        records = record_calls(session.items, imported, labels, self.folder / "calls")

        callers = defaultdict(list)
        slowest_s: dict[Path, float] = defaultdict(float)
        for test, record in records.items():
            slowest_s[test.path] = max(slowest_s[test.path], record.seconds)
            if not record.passed:
                print(f"Left out, because it fails without a mutant: {test.nodeid}")
                continue
            for label in record.labels:
                callers[label].append(test)
        tests = {
            function: self._most_specific(function, callers[function.label], records)
            for function in {mutant.function for mutant in self.mutants}
        }

        print(f"Testing {len(self.mutants)} mutants …", flush=True)
        test_mutant = partial(self._test, imported, tests, slowest_s)
        for mutant, status in run_forked(test_mutant, self.mutants):
            self.report(mutant, status or Status.TIMED_OUT)
        return True

    def _most_specific(
        self, function: Function, tests: list[pytest.Item], records: dict[pytest.Item, CallRecord]
    ) -> list[pytest.Item]:
        """The most specific tests that fit in the budget. Those of a file stay together."""
        words = set(function.path.with_suffix("").parts)
        cases: Counter[str] = Counter()
        ranks = {}
        for test in tests:
            test_function = test.nodeid.partition("[")[0]
            cases[test_function] += 1
            test_words = {*test.path.parent.parts, test.path.stem.removeprefix("test_")}
            ranks[test] = -len(words & test_words), cases[test_function], records[test].seconds

        by_file = defaultdict(list)
        left_s = self.budget_s
        for test in sorted(tests, key=ranks.__getitem__):
            if records[test].seconds <= left_s or not by_file:
                by_file[test.path].append(test)
                left_s -= records[test].seconds
        return [test for file_tests in by_file.values() for test in file_tests]

    def _test(
        self,
        imported: ImportedFunctions,
        tests_by_function: dict[Function, list[pytest.Item]],
        slowest_s: dict[Path, float],
        mutant: Mutant,
    ) -> Status:
        tests = tests_by_function[mutant.function]
        if not tests:
            return Status.NOT_CALLED
        imported.activate(mutant)
        for test, next_test in zip_longest(tests, tests[1:]):
            # Any test of a file may now have to set up what the slowest one did before.
            end_after(10 + 5 * slowest_s[test.path])
            if not passes(test, next_test):
                return Status.KILLED
        return Status.SURVIVED
