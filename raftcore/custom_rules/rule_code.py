"""Writes custom rules as Python: their names, the lines that import them, and their tables.

A scenario may come from anybody, so rules of other packages are imported only if they are trusted.
"""

from collections.abc import Callable, Collection, Iterable
from importlib import import_module
from inspect import signature
from itertools import chain, count
from typing import Any, TypeAlias

from raftcore.consensus.rule_table import Rules
from raftcore.server import Server
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import NODE, SERVER_CLASS, CustomRule
from raftcore.vocabulary.scenario import MAX_SERVERS

Reference: TypeAlias = Collection[CustomRule] | None
"""The custom rules among the reference rules of a run, or None for a run without a reference."""


USED_NAMES = {
    *("Cluster", "Config", "ReadMode", "Rulebook", "Rules", "cluster"),
    *("answers", "dict", "done", "len", "server", "sorted", "view"),
    *(f"s{number}" for number in range(1, MAX_SERVERS + 1)),
    *("Bounds", "ModelPath", "model_path"),  # raftcore/modelcheck/path.py
    # raftcore/fuzz/hunt.py
    *("Verdict", "check", "history", "why_not_live", "why_not_live_after_heal"),
    "LostWrites",
}
"""Names that generated code uses itself, so no rule gets one of them."""


def resolve_rule(rule: CustomRule) -> Any:
    """Import a rule by name; None if the dotted path passes through anything but classes.

    Raises ImportError, AttributeError and ValueError.
    """
    root, *members = rule.name.split(".")
    found = getattr(import_module(rule.module), root)
    for member in members:
        # a library may import a package when it is asked for it
        found = getattr(found, member) if isinstance(found, type) else None
    return found


def is_definition_of(rule: CustomRule, found: object) -> bool:
    """Whether `found` was defined under the rule's name, rather than imported there."""
    return callable(found) and (
        getattr(found, "__module__", None),
        getattr(found, "__qualname__", None),
    ) == (rule.module, rule.name)


def is_written_as_rule(rule: CustomRule, function: Callable[..., Any]) -> bool:
    """Whether it fits its place: a subclass of Server, or a function whose first parameter has the
    same type as in Raft's own rule.

    Other functions of this package may fork or end the process.
    """
    if isinstance(function, type):
        return rule.rule == SERVER_CLASS and issubclass(function, Server)
    return rule.rule in Rules.__struct_fields__ and _first_type(function) == _first_type(
        getattr(Rules(), rule.rule)
    )


def _first_type(function: Callable[..., Any]) -> object:
    return next(
        (parameter.annotation for parameter in signature(function).parameters.values()), None
    )


def _is_defined_in_package(rule: CustomRule) -> bool:
    try:
        return (
            rule.is_builtin
            and is_definition_of(rule, found := resolve_rule(rule))
            and is_written_as_rule(rule, found)
        )
    except (ImportError, AttributeError, ValueError):
        return False


class RuleNames:
    """The name that generated code uses for each custom rule: its own if it is imported, or one
    made from its place in the table.

    trusted: import rules even if they are not part of this package. No two rules get the same name.
    """

    def __init__(self, trusted: bool, reference: Reference = None) -> None:
        self._trusted = trusted
        self.reference = reference
        self._meaning = dict.fromkeys(USED_NAMES, "")

    def is_imported(self, rule: CustomRule) -> bool:
        return rule.has_valid_name if self._trusted else _is_defined_in_package(rule)

    def of(self, rule: CustomRule) -> str:
        """The rule's name, such as "mine" or "my_answer_request_vote"."""
        if not self.is_imported(rule):
            return self._unique(f"my_{rule.rule}", rule.function)
        root, dot, rest = rule.name.partition(".")
        return self._unique(root, f"{rule.module}:{root}") + dot + rest

    def definition(self, rule: CustomRule) -> str:
        """The line that imports the rule, or a comment that says how to define it."""
        name = self.of(rule)
        if self.is_imported(rule):
            root = rule.name.partition(".")[0]
            alias = name.partition(".")[0]
            return f"from {rule.module} import {root}" + (f" as {alias}" if alias != root else "")
        what = "The node" if rule.rule == NODE else f"The rule {rule.rule}"
        if rule.has_valid_name:
            return f"# {what} was {rule.display_name}. If you trust it, import it as {name} first."
        return (
            f"# {what} was {rule.display_name}, which cannot be imported: define it as {name} "
            "first."
        )

    def _unique(self, name: str, meaning: str) -> str:
        versions = chain([name], (f"{name}_{number}" for number in count(2)))
        return next(
            version for version in versions if self._meaning.setdefault(version, meaning) == meaning
        )


def rules_code(custom: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """The argument `rules`: one table, tables by server, or a Rulebook; "" for Raft's own rules."""
    tables: dict[ServerId | None, list[CustomRule]] = {}
    parts: dict[str, str] = {}
    for rule in custom:
        if rule.rule == SERVER_CLASS:
            parts["server"] = rule_names.of(rule)
        elif rule.rule != NODE:
            tables.setdefault(rule.server, []).append(rule)
    if None in tables:
        parts["everywhere"] = table_code(tables.pop(None), rule_names)
    if tables:
        items = (f"{server!r}: {table_code(rules, rule_names)}" for server, rules in tables.items())
        parts["by_server"] = "{" + ", ".join(items) + "}"
    if rule_names.reference is not None:
        parts["reference"] = table_code(rule_names.reference, rule_names)
    if len(parts) == 1 and parts.keys() <= {"everywhere", "by_server"}:
        return next(iter(parts.values()))
    return (
        f"Rulebook({', '.join(f'{name}={part}' for name, part in parts.items())})" if parts else ""
    )


def node_code(custom: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """The argument `node`; "" for the built-in Raft."""
    nodes = {rule.server: rule_names.of(rule) for rule in custom if rule.rule == NODE}
    by_server = ", ".join(f"{server!r}: {node}" for server, node in nodes.items())
    return nodes.get(None) or (f"{{{by_server}}}" if nodes else "")


def table_code(rules: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """One table of rules: `Rules(…)`."""
    return f"Rules({', '.join(f'{rule.rule}={rule_names.of(rule)}' for rule in rules)})"
