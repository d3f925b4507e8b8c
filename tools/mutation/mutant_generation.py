"""Generates the mutants of a function with mutmut.

mutmut sees each function alone and without its decorators, since it would skip a decorated one.
Strings that contain a space are not mutated, since the tests do not check the wording of sentences.
The expressions inside an f-string are, since a wrong value makes a sentence false.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from difflib import unified_diff
from functools import cached_property
from hashlib import sha256

import libcst as cst
from mutmut.mutation import file_mutation, mutators

from tools.mutation.functions import Function


@dataclass(frozen=True, eq=False)
class Mutant:
    """A function with one small change."""

    function: Function
    number: int
    module: cst.Module
    mutation: file_mutation.Mutation

    @cached_property
    def key(self) -> str:
        """A hash that identifies this mutant until its function changes."""
        text = f"{self.function.label} {self.number} {self.function.source}"
        return sha256(text.encode()).hexdigest()

    @cached_property
    def source(self) -> str:
        """The changed function, in the form of `Function.source`."""
        module = file_mutation.deep_replace(
            self.module, self.mutation.original_node, self.mutation.mutated_node
        )
        return module.code.removeprefix(self.function.class_line)

    def diff(self) -> str:
        """The changed lines, with two lines of context."""
        lines = unified_diff(self.function.source.splitlines(), self.source.splitlines(), n=2)
        return "\n".join(line for line in lines if not line.startswith(("---", "+++", "@@")))


def mutants_of(function: Function) -> list[Mutant]:
    """All mutants of a function, including those that mypy would reject."""
    file_mutation.MutationVisitor = _Visitor
    field_operator = (cst.FormattedStringExpression, "field", _replace_field)
    file_mutation.mutation_operators = [*mutators.mutation_operators, field_operator]
    code = function.class_line + function.source
    module, mutations, _, _ = file_mutation.create_mutations(str(function.path), code)
    return [Mutant(function, number, module, mutation) for number, mutation in enumerate(mutations)]


def _replace_field(field: cst.FormattedStringExpression) -> Iterator[cst.CSTNode]:
    """Replace a value in an f-string with 0, which suits most formats.

    None of mutmut's own operators changes a plain name, as in `f"{leader} steps down"`.
    """
    yield field.with_changes(expression=cst.Integer("0"))


def _is_sentence(node: cst.CSTNode) -> bool:
    if isinstance(node, cst.SimpleString):
        return " " in node.value
    return isinstance(node, cst.FormattedString | cst.ConcatenatedString)


class _Visitor(file_mutation.MutationVisitor):
    def _skip_node_and_children(self, node: cst.CSTNode) -> bool:
        is_wording = isinstance(node, cst.SimpleString) and _is_sentence(node)
        return is_wording or super()._skip_node_and_children(node)

    def _create_mutations(self, node: cst.CSTNode) -> None:
        before = len(self.mutations)
        super()._create_mutations(node)
        self.mutations[before:] = [
            mutation
            for mutation in self.mutations[before:]
            if not _removes_sentence(node, mutation.mutated_node)
        ]


def _removes_sentence(node: cst.CSTNode, mutated: cst.CSTNode) -> bool:
    if isinstance(node, cst.Call) and isinstance(mutated, cst.Call):
        kept = {id(argument.value) for argument in mutated.args}
        return any(
            _is_sentence(argument.value) for argument in node.args if id(argument.value) not in kept
        )
    return isinstance(node, cst.Assign) and _is_sentence(node.value)
