"""Runs the tests against each mutant, in a pytest session that collects them once.

Each mutant has a forked process. It runs tests that call the changed function, and ends at the
first failure. Some functions are called by nearly all tests. Then only the most specific ones run:
those near the function's folder or in a file that has changed, and among them one case of each test
before any second case.
"""

from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from itertools import zip_longest
from pathlib import Path

import pytest

from tools.mutation.call_records import CallRecord, choose_tests, passes, record_calls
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
    HUNG = "hung or crashed"
    SURVIVED = "survived"
    NOT_CALLED = "not called by a test"
    NOT_JUDGED = "not judged"


@dataclass(eq=False)
class MutantTests:
    """A pytest plugin that replaces pytest's loop over the tests."""

    functions: list[Function]
    mutants: list[Mutant]
    changed_files: list[Path]
    budget_s: float
    """The processor time of all tests that are chosen for one mutant, without the mutant."""
    folder: Path
    report: Callable[[Mutant, Status], None]

    def run(self) -> None:
        """Test each mutant, and report its status."""
        test_paths = choose_tests(self.functions, self.changed_files)
        options = [*PYTEST_OPTIONS, *test_paths]
        if pytest.main(options, plugins=[self]) != pytest.ExitCode.OK:
            raise SystemExit("The mutants could not be tested.")

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed:
            raise session.Interrupted("some tests could not be collected")
        self._imported = ImportedFunctions(self.functions)
        versions = {function.version for function in self.functions}
        records = record_calls(session.items, self._imported, versions, self.folder / "calls")

        callers = defaultdict(list)
        self._slowest_s: dict[Path, float] = defaultdict(float)
        for test, record in records.items():
            self._slowest_s[test.path] = max(self._slowest_s[test.path], record.seconds)
            if not record.passed:
                print(f"Left out, because it fails without a mutant: {test.nodeid}")
                continue
            for label in record.labels:
                callers[label].append(test)
        self._tests = {
            function: self._most_specific(function, callers[function.label], records)
            for function in {mutant.function for mutant in self.mutants}
        }
        self._confirm(self._test_mutants())
        return True

    def _test_mutants(self) -> dict[Mutant, int | None]:
        """Report the undetected mutants, and return how many tests each of the others passed.

        That number is None if the mutant's process hung or crashed.
        """
        print(f"Testing {len(self.mutants)} mutants …", flush=True)
        detections = {}
        for mutant, passed_count in run_forked(self._count_passed_with, self.mutants):
            tests = self._tests[mutant.function]
            if passed_count == len(tests):
                self.report(mutant, Status.SURVIVED if tests else Status.NOT_CALLED)
            else:
                detections[mutant] = passed_count
        return detections

    def _confirm(self, detections: dict[Mutant, int | None]) -> None:
        """Report the detected mutants, if the same tests pass in the same order without them."""
        print("Running the tests that failed again, without mutants …", flush=True)
        lengths: Counter[Function] = Counter()
        for mutant, passed_count in detections.items():
            tests = self._tests[mutant.function]
            length = len(tests) if passed_count is None else passed_count + 1
            lengths[mutant.function] = max(lengths[mutant.function], length)

        def count_passed(function: Function) -> int:
            return self._count_passed(self._tests[function][: lengths[function]])

        problems = {}
        for function, passed_count in run_forked(count_passed, lengths):
            if passed_count is None:
                problems[function] = "its tests hang or crash"
            elif passed_count < lengths[function]:
                problems[function] = f"{self._tests[function][passed_count].nodeid} fails"
        for function, problem in problems.items():
            print(f"Not judged: {function.label}, because {problem} even without a mutant.")

        for mutant, passed_count in detections.items():
            if mutant.function in problems:
                self.report(mutant, Status.NOT_JUDGED)
            else:
                self.report(mutant, Status.HUNG if passed_count is None else Status.KILLED)

    def _count_passed_with(self, mutant: Mutant) -> int:
        self._imported.activate(mutant)
        return self._count_passed(self._tests[mutant.function])

    def _count_passed(self, tests: list[pytest.Item]) -> int:
        """Run tests until one fails."""
        self._imported.clear_caches()
        for count, (test, next_test) in enumerate(zip_longest(tests, tests[1:])):
            # Any test of a file may now have to set up what the slowest one did before.
            end_after(10 + 5 * self._slowest_s[test.path])
            if not passes(test, next_test):
                return count
        return len(tests)

    def _most_specific(
        self, function: Function, tests: list[pytest.Item], records: dict[pytest.Item, CallRecord]
    ) -> list[pytest.Item]:
        """The most specific tests that fit in the budget. Those of a file stay together."""
        words = set(function.path.with_suffix("").parts)
        changed_paths = {path.absolute() for path in self.changed_files}
        cases: Counter[str] = Counter()
        ranks = {}
        for test in tests:
            test_function = test.nodeid.partition("[")[0]
            cases[test_function] += 1
            test_words = {*test.path.parent.parts, test.path.stem.removeprefix("test_")}
            nearness = len(words & test_words) + (test.path in changed_paths)
            ranks[test] = -nearness, cases[test_function], records[test].cpu_s

        by_file = defaultdict(list)
        left_s = self.budget_s
        for test in sorted(tests, key=ranks.__getitem__):
            if records[test].cpu_s <= left_s or not by_file:
                by_file[test.path].append(test)
                left_s -= records[test].cpu_s
        return [test for file_tests in by_file.values() for test in file_tests]
