"""Chooses the test files, and records which of their tests call which functions."""

import json
from collections import Counter
from collections.abc import Generator, Iterable
from dataclasses import asdict, dataclass
from functools import partial
from hashlib import sha256
from itertools import zip_longest
from pathlib import Path
from time import perf_counter, process_time

import pytest

from tools.mutation.forked_jobs import end_after, run_forked
from tools.mutation.functions import Function
from tools.mutation.mutant_activation import ImportedFunctions, called_labels

TESTS = Path("tests")
NEED_A_BROWSER = (TESTS / "browser", TESTS / "site", TESTS / "windows")
MAX_CASES_S = 1.5
"""Once the cases of a parametrized test have used this processor time, the others are left out."""
MAX_TEST_S = 300


@dataclass
class CallRecord:
    """What one test did without a mutant."""

    seconds: float
    cpu_s: float
    """Its processor time, which depends less on what else the machine is doing."""
    labels: list[str]
    """The functions that it or its fixtures called."""
    passed: bool


def choose_tests(functions: Iterable[Function], changed_files: Iterable[Path]) -> list[str]:
    """The quick tests, the changed test files, and those in the folders of these functions.

    For `widgets/play/player.py`, the folders are `tests/widgets` and `tests/widgets/play`.
    """
    paths = {path for path in changed_files if path.is_relative_to(TESTS)}
    for source in {function.path for function in functions}:
        folder = TESTS
        for part in source.with_suffix("").as_posix().removeprefix("raftcore/").split("/"):
            folder /= part
            paths.update(folder.glob("*.py"))
    test_files = [
        str(path)
        for path in sorted(paths)
        if path.name.startswith("test_") and not any(map(path.is_relative_to, NEED_A_BROWSER))
    ]
    return [*(TESTS / "quick.txt").read_text(encoding="utf-8").splitlines(), *test_files]


def record_calls(
    tests: list[pytest.Item], imported: ImportedFunctions, versions: set[str], folder: Path
) -> dict[pytest.Item, CallRecord]:
    """Run the tests once. `versions` are those of the imported functions.

    The records of a test file are kept in `folder` until that file or one of the functions changes.
    """
    by_file: dict[Path, list[pytest.Item]] = {}
    for test in tests:
        by_file.setdefault(test.path, []).append(test)
    folder.mkdir(exist_ok=True)
    saved = {path: folder / f"{_file_version(path, by_file[path])}.json" for path in by_file}
    records = {path: _load(saved[path], versions) for path in by_file}

    unrecorded = [by_file[path] for path in by_file if records[path] is None]
    print(f"Finding out what the tests in {len(unrecorded)} files call …", flush=True)
    for file_tests, file_records in run_forked(partial(_record_file, imported), unrecorded):
        path = file_tests[0].path
        if file_records is None:
            raise SystemExit(f"A test in {path} hangs or ends its process, even without a mutant.")
        records[path] = file_records
        if all(record.passed for record in file_records.values()):
            _save(saved[path], versions, file_records)
    return {
        test: records[test.path][test.nodeid] for test in tests if test.nodeid in records[test.path]
    }


def passes(test: pytest.Item, next_test: pytest.Item | None) -> bool:
    """Run a test, and keep the fixtures that the next one shares with it."""
    failures = test.session.testsfailed
    test.ihook.pytest_runtest_protocol(item=test, nextitem=next_test)
    return test.session.testsfailed == failures


class _FixtureCalls:
    """A pytest plugin that notes what each fixture calls, since several tests may share it."""

    def __init__(self) -> None:
        self.labels: dict[str, set[str]] = {}

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef) -> Generator:
        try:
            return (yield)
        finally:
            if fixturedef.scope != "function":
                self.labels[fixturedef.argname] = set(called_labels)


def _record_file(imported: ImportedFunctions, tests: list[pytest.Item]) -> dict[str, CallRecord]:
    imported.record_calls()
    fixture_calls = _FixtureCalls()
    tests[0].config.pluginmanager.register(fixture_calls)
    records = {}
    cpu_s_by_function: Counter[str] = Counter()
    for test, next_test in zip_longest(tests, tests[1:]):
        test_function = test.nodeid.partition("[")[0]
        if cpu_s_by_function[test_function] > MAX_CASES_S:
            test.session._setupstate.teardown_exact(next_test)
            continue
        end_after(MAX_TEST_S)
        called_labels.clear()
        start_s = perf_counter()
        start_cpu_s = process_time()
        passed = passes(test, next_test)
        seconds = perf_counter() - start_s
        cpu_s = process_time() - start_cpu_s
        for fixture in getattr(test, "fixturenames", ()):
            called_labels.update(fixture_calls.labels.get(fixture, ()))
        records[test.nodeid] = CallRecord(seconds, cpu_s, sorted(called_labels), passed)
        cpu_s_by_function[test_function] += cpu_s
    return records


def _file_version(path: Path, tests: list[pytest.Item]) -> str:
    names = "".join(test.nodeid for test in tests)
    return sha256(path.read_bytes() + names.encode()).hexdigest()


def _load(path: Path, versions: set[str]) -> dict[str, CallRecord] | None:
    """The saved records, unless they were made without watching some of these functions."""
    if not path.exists():
        return None
    content = json.loads(path.read_text(encoding="utf-8"))
    if not versions <= set(content["watched"]):
        return None
    return {name: CallRecord(**fields) for name, fields in content["records"].items()}


def _save(path: Path, versions: set[str], records: dict[str, CallRecord]) -> None:
    fields = {name: asdict(record) for name, record in records.items()}
    path.write_text(json.dumps({"watched": sorted(versions), "records": fields}), encoding="utf-8")
