"""Finds the mutants that mypy rejects, in a single run of mypy.

mypy reads a copy of each file in which every function is followed by its mutants, under other
names. Renaming alone can cause errors, so each function is also followed by an unchanged copy,
whose errors do not count.
"""

import ast
import json
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from tools.mutation.functions import Function
from tools.mutation.mutant_generation import Mutant

# A mutant whose condition is always true still runs, so a test has to notice it. The last three
# codes arise from having several copies of one method in a class.
IGNORED_CODES = (
    "unreachable",
    "redundant-expr",
    "truthy-bool",
    "unused-ignore",
    "no-redef",
    "has-type",
)


@dataclass
class _Copy:
    """A renamed copy of a function, in the file that mypy reads."""

    function: Function
    mutant: Mutant | None
    lines: range
    errors: set[str] = field(default_factory=set)


def viable_mutants(mutants: list[Mutant], folder: Path) -> list[Mutant]:
    """The mutants that have no type error, in their order. `folder` is for temporary files."""
    mutants = [mutant for mutant in mutants if _is_python(mutant)]
    by_file: dict[Path, dict[Function, list[Mutant]]] = defaultdict(lambda: defaultdict(list))
    for mutant in mutants:
        by_file[mutant.function.path][mutant.function].append(mutant)

    copies = {path: _write_copies(path, folder / path, by_file[path]) for path in by_file}
    for error in _type_errors(by_file, folder):
        for copy in copies.get(Path(error["file"]), ()):
            if error["line"] in copy.lines:
                copy.errors.add(error["code"])

    all_copies = [copy for file_copies in copies.values() for copy in file_copies]
    baseline = {copy.function: copy.errors for copy in all_copies if copy.mutant is None}
    rejected = {copy.mutant for copy in all_copies if copy.errors - baseline[copy.function]}
    return [mutant for mutant in mutants if mutant not in rejected]


def _is_python(mutant: Mutant) -> bool:
    try:
        ast.parse(mutant.function.class_line + mutant.source)
    except SyntaxError:
        return False
    return True


def _write_copies(path: Path, target: Path, mutants: dict[Function, list[Mutant]]) -> list[_Copy]:
    function_ending_at = {function.last_line: function for function in mutants}
    lines: list[str] = []
    copies = []
    for number, line in enumerate(path.read_text(encoding="utf-8").split("\n"), start=1):
        lines.append(line)
        if function := function_ending_at.get(number):
            for mutant in (None, *mutants[function]):
                start = len(lines) + 1
                source = mutant.source if mutant else function.source
                lines += _renamed(function, source, f"copy_{start}")
                copies.append(_Copy(function, mutant, range(start, len(lines) + 1)))
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text("\n".join(lines), encoding="utf-8")
    return copies


def _renamed(function: Function, source: str, name: str) -> list[str]:
    decorators = [f"    @{function.binding}"] if function.binding else []
    return decorators + source.replace(f"def {function.name}(", f"def {name}(", 1).split("\n")


def _type_errors(paths: Iterable[Path], folder: Path) -> Iterator[dict]:
    command = [sys.executable, "-m", "mypy", "--output=json", f"--cache-dir={folder / 'mypy'}"]
    for path in paths:
        command += ["--shadow-file", str(path), str(folder / path)]
    process = subprocess.run(command, capture_output=True, encoding="utf-8", check=False)
    if process.returncode > 1:
        raise SystemExit(f"mypy could not check the mutants:\n{process.stdout}{process.stderr}")
    for line in process.stdout.strip().splitlines():
        error = json.loads(line)
        if error["severity"] == "error" and error["code"] not in IGNORED_CODES:
            yield error
