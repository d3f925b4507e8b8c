"""Changes which mutants mutmut generates.

mutmut skips decorated functions, since it would decorate every copy. Here only the function that
represents all copies keeps its decorators. Cached functions are skipped, since a cached result
would hide the mutant. Sentences are not mutated, since these tests do not check their wording.
"""

from collections.abc import Iterable, Sequence
from typing import Any

import libcst as cst
from mutmut.mutation import file_mutation

CACHED = ("cache", "cached_property", "lru_cache", "overload")


def prepare() -> None:
    """Let mutmut mutate decorated functions, and skip sentences.

    Call this once, before mutants are generated.
    """
    file_mutation.MutationVisitor = _Visitor  # type: ignore[misc]
    file_mutation.function_trampoline_arrangement = _arrange


def _name_of(decorator: cst.Decorator) -> str:
    called = decorator.decorator
    while isinstance(called, cst.Call | cst.Attribute):
        called = called.func if isinstance(called, cst.Call) else called.attr
    return called.value if isinstance(called, cst.Name) else ""


def _is_sentence(node: cst.CSTNode) -> bool:
    if isinstance(node, cst.SimpleString):
        return " " in node.value
    return isinstance(node, cst.FormattedString | cst.ConcatenatedString)


class _Visitor(file_mutation.MutationVisitor):
    def _skip_node_and_children(self, node: cst.CSTNode) -> bool:
        if isinstance(node, cst.ClassDef):  # also a dataclass
            return False
        if (
            isinstance(node, cst.FunctionDef)
            and node.decorators
            and node.name.value not in file_mutation.NEVER_MUTATE_FUNCTION_NAMES
        ):
            return any(_name_of(decorator) in CACHED for decorator in node.decorators)
        return _is_sentence(node) or super()._skip_node_and_children(node)

    def _create_mutations(self, node: cst.CSTNode) -> None:
        before = len(self.mutations)
        super()._create_mutations(node)
        self.mutations[before:] = [
            each
            for each in self.mutations[before:]
            if not _removes_sentence(node, each.mutated_node)
        ]
        if isinstance(node, cst.UnaryOperation) and node.lpar:
            # mutmut removes the parentheses of `(not x)` too, but `x` may span several lines.
            for each in self.mutations[before:]:
                each.mutated_node = each.mutated_node.with_changes(lpar=node.lpar, rpar=node.rpar)


def _removes_sentence(node: cst.CSTNode, mutated: cst.CSTNode) -> bool:
    if isinstance(node, cst.Call) and isinstance(mutated, cst.Call):
        kept = {id(argument.value) for argument in mutated.args}
        return any(
            _is_sentence(argument.value) for argument in node.args if id(argument.value) not in kept
        )
    return isinstance(node, cst.Assign) and _is_sentence(node.value)


_arrange_plain = file_mutation.function_trampoline_arrangement


def _arrange(
    function: cst.FunctionDef, mutants: Iterable[Any], class_name: str | None
) -> tuple[Sequence[Any], ...]:
    if all(
        _name_of(decorator) in ("staticmethod", "classmethod") for decorator in function.decorators
    ):
        return _arrange_plain(function, mutants, class_name)
    declared, [original, *copies], assigned, names = _arrange_plain(
        function.with_changes(decorators=[]), mutants, class_name
    )
    decorated = original.with_changes(
        decorators=[*function.decorators, *original.decorators],
        leading_lines=function.leading_lines,
    )
    return declared, [decorated, *copies], assigned, names
