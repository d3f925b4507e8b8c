"""Finds the mutants that the type checker rejects.

mutmut parses all mutated files for that, which takes minutes. It also stores the lines of each
mutant, which is enough.
"""

from functools import cache
from pathlib import Path

from mutmut.configuration import config
from mutmut.mutation.data import LineSpan, MutantLineSpans
from mutmut.type_checking import TypeCheckingError, run_type_checker
from mutmut.utils.file_utils import change_cwd
from mutmut.utils.format_utils import get_mutant_name


def rejected_mutants() -> set[str]:
    """The names of the mutants with a type error. Errors elsewhere come from the generated code."""
    with change_cwd("mutants"):
        errors = run_type_checker(config().type_check_command)
    return {name for name in map(_mutant_of, errors) if name}


def _mutant_of(error: TypeCheckingError) -> str | None:
    path = error.file_path.relative_to(Path("mutants").absolute())
    for function, span in _spans(path).items():
        if span.start <= error.line_number <= span.end and not function.endswith("_orig"):
            return get_mutant_name(path, function)
    return None


@cache
def _spans(path: Path) -> dict[str, LineSpan]:
    spans = MutantLineSpans.load(path)
    return dict(spans.span_by_function_name) if spans else {}
