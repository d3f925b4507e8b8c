"""Finds a function in a submission by its name, with the helpers, imports and constants that it
needs, in whatever order they are written.

Only these statements are executed. The rest of a notebook, such as a lab that it opens, is not. A
submitted Python file runs as a whole when they import it.
"""

import __future__

import ast
import builtins
import linecache
import sys
from collections.abc import Callable, Container, Iterable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from symtable import SymbolTable, symtable
from types import CodeType, ModuleType
from typing import Any, cast

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.backup_names import is_backup
from raftcore._support.reprs import shortened
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.suitable_rules import SUITABLE
from raftcore.course.submissions.source_text import Priority, SourceCell
from raftcore.course.submissions.submitted_modules import SubmittedModules
from raftcore.course.submissions.syntax_errors import BrokenBlock, split_at_errors

MODULE = "submission"

BUILTINS = frozenset(vars(builtins))

Scope = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef

LAZY_IMPORT = "from __future__ import annotations\n"
LAZY_TYPES = __future__.annotations.compiler_flag
"""Type hints are not evaluated, so a lost import of a type does no harm."""


class NotFound(Exception):
    """Why a submission has no function that can be graded, in a sentence."""


class Statement(Struct, frozen=True, eq=False):
    """A statement outside of functions.

    binds, needs: the names that it assigns, and those that it or its functions read. changes: the
    names whose objects it changes.
    is_empty: whether it is a function without code, or the one that students are given.
    error: the syntax error of the lines that it stands for. Such a statement is empty.
    """

    cell: SourceCell
    node: ast.stmt
    code: CodeType
    binds: frozenset[str]
    needs: frozenset[str]
    changes: frozenset[str]
    is_empty: bool
    error: str = ""

    @property
    def file(self) -> Path:
        return self.cell.file

    @property
    def place(self) -> str:
        """Where the statement begins, such as "line 4 of cell 3 of 01.ipynb"."""
        return f"line {self.node.lineno} of {self.code.co_filename}"

    @property
    def is_import(self) -> bool:
        return isinstance(self.node, ast.Import | ast.ImportFrom)


class Definition(Struct, frozen=True):
    """A student's function, found without running any code.

    statement: the one that defines it. needed: all that are executed, in this order.
    imported_files: the submitted files that they can import.
    rivals: the code that does not count, although the student may have meant it.
    """

    name: str
    statement: Statement
    needed: tuple[Statement, ...]
    imported_files: tuple[SourceCell, ...]
    rivals: tuple[Statement | SourceCell, ...]
    modules: SubmittedModules


def find_function(cells: list[SourceCell], exercise: Exercise) -> Callable[..., Any]:
    """The student's function. This runs submitted code. Raises NotFound."""
    found = find_definition(cells, exercise)
    check_imports(found, found.modules)
    sys.meta_path.insert(0, found.modules)
    file = found.statement.file
    names = _execute(found.needed, exercise, file, found.modules.package)
    function: Any = names.get(found.name)
    if not callable(function):
        raise NotFound(f"{found.name} is not a function.")
    return cast("Callable[..., Any]", function)


def find_definition(cells: list[SourceCell], exercise: Exercise) -> Definition:
    """The function that the student most likely meant. This runs nothing. Raises NotFound."""
    if not cells:
        raise NotFound("The submission has no notebook and no Python file.")
    rule = exercise.rule
    statements = list(_statements(cells, exercise))
    names = list(dict.fromkeys(_names_for(statements, rule)))
    candidates = [
        (name, statement)
        for name in names
        for statement in reversed(statements)  # the last of equally good definitions wins
        if name in statement.binds and not (statement.is_empty or statement.is_import)
    ]
    if not candidates:
        _check_syntax(it for it in reversed(statements) if it.binds.intersection(names))
        raise NotFound(_why_missing(cells, statements, rule))
    name, function = max(candidates, key=lambda candidate: _rank(candidate[1], rule))
    modules = SubmittedModules(cells, function.file, partial(_execute_module, exercise))
    scope = _seen_from(function.file, list(_protect_names(function, statements)), modules)
    needed = tuple(_needed(scope, name, modules))
    given = exercise.given_names().keys()
    _check_syntax(it for it in needed if it.binds.isdisjoint(given))
    files = tuple(modules.keep_reachable([statement.node for statement in needed]))
    rivals = list[Statement | SourceCell](_rival_files(cells, files))
    rivals += _rival_statements(statements, function, needed, names)
    return Definition(name, function, needed, files, tuple(rivals), modules)


def _rank(definition: Statement, rule: str) -> tuple[int, ...]:
    """A key that is highest for the definition that should be graded."""
    cell = definition.cell
    depth = len(cell.file.parts)
    return not is_backup(cell.place), rule in definition.binds, cell.priority, -depth


def _protect_names(function: Statement, statements: list[Statement]) -> Iterator[Statement]:
    """The statements, without their claims to names that already have a meaning for the function.

    A later cell of lower priority can't assign such a name, and an experiment can't change its
    object either. Neither an experiment nor another file can replace a builtin.
    """
    names = set[str]()
    is_below = False
    for statement in statements:
        priority = statement.cell.priority
        if statement.file != function.file:
            yield replace(statement, binds=statement.binds - BUILTINS)
        elif not is_below or priority >= function.cell.priority:
            if not statement.is_empty:
                names |= statement.binds
            yield statement
        elif priority is Priority.EXPERIMENT:
            binds = statement.binds - names - BUILTINS
            yield replace(statement, binds=binds, changes=statement.changes - names)
        else:
            yield replace(statement, binds=statement.binds - names)
        if statement is function:
            is_below = True


def _rival_statements(
    statements: list[Statement],
    function: Statement,
    needed: tuple[Statement, ...],
    function_names: list[str],
) -> Iterator[Statement]:
    """The statements that are not executed, and define the function or a name that it uses."""
    executed_code = {(statement.file, ast.unparse(statement.node)) for statement in needed}
    used_names = {name for statement in needed for name in statement.needs}
    # Other files compete only for the function, and for helpers that its own file lacks.
    shared_names = set(function_names)
    own_names = set[str]()
    for statement in needed:
        if statement.file != function.file:
            shared_names |= statement.binds
        elif not statement.is_import:
            own_names |= statement.binds
    for statement in statements:
        names = statement.binds & shared_names
        if statement.file == function.file:
            names |= (statement.binds | statement.changes) & used_names
        if statement.is_import:
            # An import competes only with a helper that the student has written.
            names &= own_names.difference(function_names)
        if not names:
            continue
        is_executed = (statement.file, ast.unparse(statement.node)) in executed_code
        if statement.error or not (statement.is_empty or is_executed):
            yield statement


def _rival_files(
    cells: list[SourceCell], imported_files: tuple[SourceCell, ...]
) -> Iterator[SourceCell]:
    """The code that could not be read, and the unused namesakes of imported files."""
    paths = {cell.file for cell in imported_files}
    names = {path.name for path in paths} - {"__init__.py"}
    for cell in cells:
        is_namesake = cell.file.name in names and cell.file not in paths
        if cell.is_unreadable or is_namesake:
            yield cell


def _check_syntax(statements: Iterable[Statement]) -> None:
    """Raise NotFound for the first statement that has a syntax error."""
    for statement in statements:
        if statement.error:
            raise NotFound(f"{statement.error}.")


def _why_missing(cells: list[SourceCell], statements: list[Statement], rule: str) -> str:
    """Say that there is no function, and what may be the reason. Other exercises are left out."""
    sentences = [f"The function {rule} is missing or empty"]
    defined = dict.fromkeys(
        it.node.name
        for it in statements
        if isinstance(it.node, ast.FunctionDef) and not it.is_empty and it.node.name not in SUITABLE
    )
    if defined:
        sentences.append(f"The submission defines {', '.join(defined)}")
    sentences += [cell.error for cell in cells if cell.is_unreadable]
    # such as a misspelt `def`
    sentences += [it.error for it in statements if it.error and rule in _first_line(it)][-1:]
    return " ".join(f"{sentence}." for sentence in sentences)


def _first_line(statement: Statement) -> str:
    return statement.cell.text.split("\n")[statement.node.lineno - 1]


def check_imports(found: Definition, own_modules: Container[str]) -> None:
    """Raise NotFound if the function needs a package that the sandbox does not have."""
    known = {*sys.stdlib_module_names, "raftcore", "msgspec"}
    waiting: list[ast.AST] = [it.node for it in found.needed if it.binds]
    for node in waiting:  # it grows
        if not isinstance(node, ast.Try):  # it may do without the package
            waiting += ast.iter_child_nodes(node)
        for name in _imported(node) if isinstance(node, ast.Import | ast.ImportFrom) else ():
            if (package := name.partition(".")[0]) not in known and package not in own_modules:
                raise NotFound(
                    f"The function needs {package}, but can import only the standard library, "
                    "raftcore, and Python files that you hand in."
                )


def _names_for(statements: list[Statement], rule: str) -> Iterator[str]:
    """The rule's name, and then the names passed for it, as to `grade`, the last one first."""
    yield rule
    calls = [node for it in statements for node in ast.walk(it.node) if isinstance(node, ast.Call)]
    # The labs pass deliberately broken functions to Rules, and may be among the submitted files.
    calls = [call for call in calls if getattr(call.func, "id", "") != "Rules"]
    given = [keyword.value for call in calls for keyword in call.keywords if keyword.arg == rule]
    yield from (
        it.id if isinstance(it, ast.Name) else it.attr
        for it in reversed(given)
        if isinstance(it, ast.Name | ast.Attribute)
    )


def _statements(cells: list[SourceCell], exercise: Exercise) -> Iterator[Statement]:
    given = {ast.dump(node) for node in ast.parse(exercise.given).body}
    for cell in cells:
        linecache.cache[cell.place] = (
            len(cell.text),
            None,
            cell.text.splitlines(keepends=True),
            cell.place,
        )
        for node in split_at_errors(cell):
            if isinstance(node, BrokenBlock):
                yield _in_place_of(node, cell)
                continue
            try:
                code = compile(ast.Module([node], []), cell.place, "exec", LAZY_TYPES)
                scope = symtable(LAZY_IMPORT + ast.unparse(node), cell.place, "exec")
            except (SyntaxError, ValueError, RecursionError):
                # such as `await` outside of a function
                continue
            is_empty = isinstance(node, ast.FunctionDef) and (
                ast.dump(node) in given or all(map(_does_nothing, node.body))
            )
            parts = list(_outside_functions(node))
            binds = frozenset(_bound(parts))
            changes = frozenset(_changed(parts))
            needs = changes.union(_globals_used(scope))
            yield Statement(cell, node, code, binds, needs, changes, is_empty)


def _in_place_of(block: BrokenBlock, cell: SourceCell) -> Statement:
    """A statement that does nothing, and keeps the names and the error of a broken block."""
    node = ast.Pass(lineno=block.line, col_offset=0, end_lineno=block.line, end_col_offset=0)
    code = compile("", cell.place, "exec")
    return Statement(cell, node, code, block.names, frozenset(), frozenset(), True, block.error)


def _globals_used(scope: SymbolTable) -> Iterator[str]:
    for symbol in scope.get_symbols():
        # a class reads a global until it has assigned the name itself, as in `limit = limit`
        may_be_global = symbol.is_global() or scope.get_type() == "class"
        if symbol.is_declared_global() or (may_be_global and symbol.is_referenced()):
            yield symbol.get_name()
    for inner in scope.get_children():
        yield from _globals_used(inner)


def _outside_functions(node: ast.AST) -> Iterator[ast.AST]:
    """The node and its parts, except those with a scope of their own."""
    yield node
    if not isinstance(node, Scope | ast.Lambda | ast.comprehension):
        for part in ast.iter_child_nodes(node):
            yield from _outside_functions(part)


def _bound(parts: list[ast.AST]) -> Iterator[str]:
    for part in parts:
        if isinstance(part, Scope):
            yield part.name
        elif isinstance(part, ast.alias) and part.name != "*":
            yield part.asname or part.name.partition(".")[0]
        elif isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store):
            yield part.id


def _changed(parts: list[ast.AST]) -> Iterator[str]:
    """The names in statements such as `LIMIT += 1`, `LIMITS["S1"] = 3`, `answer.calls = 0` and
    `FREE.add("S1")`.
    """
    for part in parts:
        match part:
            case (
                ast.AugAssign(target=changed)
                | ast.Expr(ast.Call(ast.Attribute(changed)))
                | ast.Attribute(changed, ctx=ast.Store() | ast.Del())
                | ast.Subscript(changed, ctx=ast.Store() | ast.Del())
            ):
                while isinstance(changed, ast.Attribute | ast.Subscript):
                    changed = changed.value
                if isinstance(changed, ast.Name):
                    yield changed.id


def _does_nothing(node: ast.stmt) -> bool:
    return isinstance(node, ast.Pass | ast.Raise) or (
        isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)
    )


def _last(
    statements: list[Statement], name: str, modules: Container[str] = (), *, written: bool = False
) -> int | None:
    """The position of the last statement that binds a name, or None.

    A function that is written in the submission comes before an empty one, and before an import,
    since that file may have been renamed. A syntax error comes last, since it defines nothing in a
    notebook either.

    written: accept nothing else.
    modules: the submitted ones, whose imports count as written.
    """
    found = [position for position, it in enumerate(statements) if name in it.binds]
    filled = [position for position in found if not statements[position].is_empty]
    best = [
        position for position in filled if not _is_foreign_import(statements[position], modules)
    ]
    valid = [position for position in found if not statements[position].error]
    return next(reversed(best if best or written else valid or found), None)


def _is_foreign_import(statement: Statement, modules: Container[str]) -> bool:
    return statement.is_import and not any(it in modules for it in _imported(statement.node))


def _imported(node: ast.stmt) -> Iterator[str]:
    """The names of the modules that a statement may import."""
    for it in ast.walk(node):
        if isinstance(it, ast.Import):
            yield from (alias.name for alias in it.names)
        elif isinstance(it, ast.ImportFrom) and it.module and not it.level:
            yield from (it.module, *(f"{it.module}.{alias.name}" for alias in it.names))


def _seen_from(
    file: Path, statements: list[Statement], modules: SubmittedModules
) -> list[Statement]:
    """Order statements by rising priority: unrelated files, imported files, and then `file`.

    Statements of imported files are left out if they bind or change a name that `file` binds.
    """
    own = [it for it in statements if it.file == file and not it.is_empty]
    names = {name for it in own for name in it.binds}
    cells = (modules.cell_of(module) for it in statements for module in _imported(it.node))
    imported = {cell.file for cell in cells if cell} - {file}
    seen = [
        it
        for it in statements
        if it.file not in imported or names.isdisjoint(it.binds | it.changes)
    ]
    return sorted(seen, key=lambda it: (it.file == file, it.file in imported))


def _needed(
    statements: list[Statement], name: str, modules: SubmittedModules
) -> Iterable[Statement]:
    """The statements to run for a name: its dependencies, its definition, and its mutations.

    `from … import *` may be needed, and comes first.
    """
    needed = {
        position: it
        for position, it in enumerate(statements)
        if isinstance(it.node, ast.ImportFrom) and it.node.names[0].name == "*"
    }
    visited = {*needed}

    def visit(name: str, before: int, *, written: bool = False) -> None:
        position = _last(statements[:before], name, () if written else modules, written=written)
        if position is None:
            return
        if position not in visited:
            add(position)
        if position in needed and not _is_foreign_import(statements[position], modules):
            for later in range(position + 1, before):
                if name in statements[later].changes and later not in visited:
                    add(later)

    def add(position: int) -> None:
        visited.add(position)
        statement = statements[position]
        is_scope = isinstance(statement.node, Scope)  # a function may call itself
        for other in sorted(statement.needs):
            # as in `limit = limit + 1`
            is_earlier = other in statement.binds | statement.changes and not is_scope
            visit(other, position if is_earlier else len(statements))
        needed[position] = statement

    visit(name, len(statements), written=True)
    return needed.values()


def _display(*_objects: object, **_options: object) -> None:
    """Show nothing, in place of IPython's function."""


def _give_names(module: ModuleType, exercise: Exercise, file: Path) -> dict[str, Any]:
    """Fill a new module, and return its names.

    The student may have lost the given imports, and a notebook has `display`.
    """
    names = vars(module)
    names.update(
        {
            "display": _display,
            **exercise.given_names(),
            "__name__": module.__name__,
            "__file__": file.name,
        }
    )
    return names


def _execute_module(exercise: Exercise, cell: SourceCell, module: ModuleType) -> None:
    """Run an imported file. Raises ImportError for a syntax error."""
    if cell.error:
        raise ImportError(cell.error)
    names = _give_names(module, exercise, cell.file)
    for statement in _statements([cell], exercise):
        # it may need what only the student's computer has, and the function may not need it
        with suppress(Exception):
            exec(statement.code, names)  # noqa: S102  this is what the process was made for


def _execute(
    statements: Iterable[Statement], exercise: Exercise, file: Path, package: str
) -> dict[str, Any]:
    """The names after these statements. Raises NotFound."""
    # where dataclasses look for the types of their fields
    module = sys.modules[MODULE] = ModuleType(MODULE)
    module.__package__ = package
    names = _give_names(module, exercise, file)
    for statement in statements:
        try:
            exec(statement.code, names)  # noqa: S102  this is what the process was made for
        except Exception as error:
            if statement.changes or not statement.binds:  # in a notebook, later cells would run too
                continue
            raise NotFound(
                (
                    f"The function needs {statement.place}, which raises {type(error).__name__}: "
                    f"{shortened(error)}"
                ).rstrip(": ")
                + "."
            ) from error
    return names
