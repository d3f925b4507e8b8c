"""Finds the functions to mutate: all in some packages, or those that changed since a commit."""

import ast
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path

Definition = ast.FunctionDef | ast.AsyncFunctionDef


@dataclass(frozen=True)
class Function:
    """A function or method at the top of its module. Nested functions are a part of it."""

    path: Path
    owner: str | None
    """The name of its class."""
    name: str
    first_line: int
    """The line of its first decorator, or else of `def`, as in `co_firstlineno`."""
    def_line: int
    source: str
    """Its lines from `def` on, indented as in the file."""
    binding: str | None
    """The decorator `staticmethod` or `classmethod`, if it has one."""

    @property
    def qualified_name(self) -> str:
        return f"{self.owner}.{self.name}" if self.owner else self.name

    @property
    def label(self) -> str:
        return f"{self.path}::{self.qualified_name}"

    @property
    def version(self) -> str:
        """A hash that identifies this function until it changes."""
        return sha256(f"{self.label} {self.source}".encode()).hexdigest()

    @property
    def last_line(self) -> int:
        return self.def_line + self.source.count("\n") - 1

    @property
    def class_line(self) -> str:
        """What must precede the source for Python to parse it alone."""
        return f"class {self.owner}:\n" if self.owner else ""


def changed_files(since: str) -> list[Path]:
    """The Python files that differ from that commit, including uncommitted and untracked ones."""
    names = _git("diff", "-z", "--name-only", "--no-renames", "--diff-filter=d", since, "--")
    names += _git("ls-files", "-z", "--others", "--exclude-standard")
    return sorted(Path(name) for name in names.split("\0") if name.endswith(".py"))


def find_functions(packages: Iterable[Path], since: str | None) -> list[Function]:
    """The functions of these packages or files; with `since`, only the new and changed ones."""
    paths = {path for package in packages for path in _python_files(package)}
    if since:
        paths &= set(changed_files(since))
    return [function for path in sorted(paths) for function in _functions_in(path, since)]


def _python_files(package: Path) -> Iterable[Path]:
    return package.rglob("*.py") if package.is_dir() else [package]


def _functions_in(path: Path, since: str | None) -> Iterator[Function]:
    text = path.read_text(encoding="utf-8")
    lines = text.split("\n")
    old_text = _text_at(since, path) if since else ""
    old_code = {(owner, _code_of(definition)) for owner, definition in _definitions(old_text)}
    for owner, definition in _definitions(text):
        if (owner, _code_of(definition)) in old_code:
            continue
        decorators = definition.decorator_list
        bindings = {"staticmethod", "classmethod"} & set(map(ast.unparse, decorators))
        yield Function(
            path=path,
            owner=owner,
            name=definition.name,
            first_line=(decorators[0] if decorators else definition).lineno,
            def_line=definition.lineno,
            source="\n".join(lines[definition.lineno - 1 : definition.end_lineno]) + "\n",
            binding=next(iter(bindings), None),
        )


def _definitions(text: str) -> Iterator[tuple[str | None, Definition]]:
    for statement in ast.parse(text).body:
        if isinstance(statement, Definition):
            yield None, statement
        elif isinstance(statement, ast.ClassDef):
            for member in statement.body:
                if isinstance(member, Definition):
                    yield statement.name, member


def _code_of(definition: Definition) -> tuple[str, ...]:
    """What a function does, without its docstring, comments and layout."""
    body = definition.body[1:] if ast.get_docstring(definition) else definition.body
    return definition.name, *map(ast.dump, [*definition.decorator_list, definition.args, *body])


def _text_at(commit: str, path: Path) -> str:
    is_new = not _git("ls-tree", commit, "--", str(path))
    return "" if is_new else _git("show", f"{commit}:{path}")


def _git(*arguments: str) -> str:
    process = subprocess.run(
        ["git", *arguments], capture_output=True, encoding="utf-8", check=False
    )
    if process.returncode:
        raise SystemExit(f"SINCE must name a commit of this repository. {process.stderr.strip()}")
    return process.stdout
