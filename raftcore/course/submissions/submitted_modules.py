"""Lets a submission import its own Python files.

These files are not on the sandbox's disk: the grader sends their text. Only files that the code
names can be imported, so the teacher's page can show all code that may run.
"""

import ast
import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType

from raftcore._support.portable_paths import in_order
from raftcore.course.submissions.source_text import SourceCell


class SubmittedModules(MetaPathFinder, Loader):
    """An import hook for the Python files of a submission.

    It looks beside `importer` first, and then in every other folder, since the student may have
    changed `sys.path`. `execute` runs a file's text in its new module. The attribute `package` is
    the package against which the relative imports of `importer` are resolved.
    """

    def __init__(
        self,
        cells: list[SourceCell],
        importer: Path,
        execute: Callable[[SourceCell, ModuleType], None],
    ) -> None:
        self.imported_files: list[Path] = []
        """The files that have run so far."""
        self._execute = execute
        self._files: dict[str, SourceCell] = {}
        self._packages: set[str] = set()
        files = [cell for cell in cells if cell.file.suffix == ".py"]
        for root in _import_roots((cell.file for cell in cells), importer):
            for cell in files:
                if cell.file.is_relative_to(root):
                    self._add(cell, cell.file.relative_to(root).with_suffix("").parts)
        self.package = self._package_of(importer)

    def _add(self, cell: SourceCell, parts: tuple[str, ...]) -> None:
        """Register a file under the module name with these parts, such as ("util", "log")."""
        if parts[0] not in sys.stdlib_module_names:
            self._files.setdefault(".".join(parts).removesuffix(".__init__"), cell)
            self._packages.update(".".join(parts[:length]) for length in range(1, len(parts)))

    def __contains__(self, name: object) -> bool:
        return name in self._files or name in self._packages

    def cell_of(self, name: str) -> SourceCell | None:
        return self._files.get(name)

    def keep_reachable(self, statements: Sequence[ast.stmt]) -> list[SourceCell]:
        """Drop the files that these statements can't import, and return the remaining ones.

        A module stays if each part of its dotted name occurs in an import or a string, either in
        these statements or in another module that stays.
        """
        words = {
            word for statement in statements for word in _module_words(statement, self.package)
        }
        reachable_files: dict[str, SourceCell] = {}
        while names := [name for name in self._files if words.issuperset(name.split("."))]:
            for name in names:
                cell = self._files.pop(name)
                reachable_files[name] = cell
                if cell.tree:
                    words.update(_module_words(cell.tree, name))
        self._files = reachable_files
        # A file may be importable under several names, but is listed once.
        return list({cell.file: cell for cell in reachable_files.values()}.values())

    def _package_of(self, file: Path) -> str:
        """The package at which the relative imports of a file begin; "" if there is none."""
        name = max(
            (name for name, cell in self._files.items() if cell.file == file), key=len, default=""
        )
        return name if name in self._packages else name.rpartition(".")[0]

    def find_spec(
        self, name: str, _path: object = None, _target: object = None
    ) -> ModuleSpec | None:
        """How to load a submitted module; None for all others."""
        return ModuleSpec(name, self, is_package=name in self._packages) if name in self else None

    def exec_module(self, module: ModuleType) -> None:
        """Run the module's file. A package may have none."""
        if cell := self._files.get(module.__name__):
            self.imported_files.append(cell.file)
            self._execute(cell, module)


def _module_words(tree: ast.AST, package: str) -> Iterator[str]:
    """The parts of the dotted names in imports, and in strings as for `importlib` or `__all__`."""
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.level:
            yield from package.split(".")
        match node:
            case ast.alias(name) | ast.ImportFrom(str(name)) | ast.Constant(str(name)):
                yield from name.split(".")


def _import_roots(files: Iterable[Path], importer: Path) -> Iterator[Path]:
    """The importer's folder, and then all folders of the submission."""
    folders = {file.parent for file in files}
    root = Path(os.path.commonpath(folders))
    yield importer.parent
    all_folders = folders.union(*(folder.parents for folder in folders))
    yield from in_order(folder for folder in all_folders if folder.is_relative_to(root))
