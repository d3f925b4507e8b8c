"""Generates the Python code that names, imports and passes the custom rules of a scenario.

A scenario may come from anybody, so rules of other packages are imported only if they are trusted.

A CustomRule names a rule (`rule`) and the function that replaces it (`module` and `name`). The same
class also names server classes, nodes (other Rafts), commands, invariants and client programs.
"""

from collections.abc import Callable, Collection, Iterable, Mapping
from importlib import import_module
from typing import Any

from raftcore._support.signatures import signature_of
from raftcore.consensus.rule_table import Rules
from raftcore.formats.scenario import MAX_SERVERS
from raftcore.server import Server
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import (
    NODE,
    SERVER_CLASS,
    CustomCommand,
    CustomRule,
    is_dotted_name,
)

type Reference = Collection[CustomRule] | None
"""The custom rules among the reference rules of a run, or None for a run without a reference."""

type ProgramSources = Mapping[str, CustomRule] | None
"""Where each client program is defined, or None if the run's functions are not available."""


USED_NAMES = {
    *("Cluster", "Config", "ReadMode", "Rulebook", "Rules", "cluster"),
    *("answers", "done", "leaders", "len", "server", "sorted"),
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
    target = getattr(import_module(rule.module), root)
    for member in members:
        # Look up members only on classes: on a module, getattr may import another package.
        target = getattr(target, member) if isinstance(target, type) else None
    return target


def is_definition_of(rule: CustomRule, target: object) -> bool:
    """Whether `target` was defined under the rule's name, rather than imported there."""
    module = getattr(target, "__module__", None)
    name = getattr(target, "__qualname__", None)
    return callable(target) and module == rule.module and name == rule.name


def is_written_as_rule(rule: CustomRule, function: Callable[..., Any]) -> bool:
    """Whether this function or class can serve as the rule that `rule` names.

    A class must be a Server, and a function's first parameter must have the same type as in Raft's
    own rule. This keeps a file from naming other functions, which may fork or end the process.
    """
    if isinstance(function, type):
        return rule.rule == SERVER_CLASS and issubclass(function, Server)
    if rule.rule not in Rules.__struct_fields__:
        return False
    own_rule = getattr(Rules(), rule.rule)
    return _first_type(function) == _first_type(own_rule)


def _first_type(function: Callable[..., Any]) -> object:
    return next(
        (parameter.annotation for parameter in signature_of(function).parameters.values()), None
    )


def _is_defined_in_package(rule: CustomRule) -> bool:
    if not rule.is_builtin:
        return False
    try:
        target = resolve_rule(rule)
        return is_definition_of(rule, target) and is_written_as_rule(rule, target)
    except ImportError, AttributeError, ValueError:
        return False


class RuleNames:
    """Chooses the name that generated code uses for each custom rule.

    An imported rule keeps its name. Any other is named after the rule that it replaces.

    No two rules get the same name. With `trusted`, even rules outside raftcore are imported.
    """

    def __init__(
        self, trusted: bool, reference: Reference = None, programs: ProgramSources = None
    ) -> None:
        self._trusted = trusted
        self._programs = programs or {}
        self.reference = reference
        self._owner_of = dict.fromkeys(USED_NAMES, "")
        """The function for which each name is reserved; "" for the code's own names."""

    def is_imported(self, rule: CustomRule) -> bool:
        return rule.has_valid_name if self._trusted else _is_defined_in_package(rule)

    def of(self, rule: CustomRule) -> str:
        """The rule's name, such as "mine" or "my_answer_request_vote"."""
        if not self.is_imported(rule):
            return self._reserve(f"my_{rule.rule}", rule.function)
        # For a name such as "Class.method", only the first part is imported and needs to be unique.
        root, dot, rest = rule.name.partition(".")
        return self._reserve(root, f"{rule.module}:{root}") + dot + rest

    def definition(self, rule: CustomRule) -> str:
        """The line that imports the rule, or a comment that says how to define it."""
        name = self.of(rule)
        if self.is_imported(rule):
            root = rule.name.partition(".")[0]
            alias = name.partition(".")[0]
            return f"from {rule.module} import {root}" + (f" as {alias}" if alias != root else "")
        subject = "The node" if rule.rule == NODE else f"The rule {rule.rule}"
        if rule.has_valid_name:
            return (
                f"# {subject} was {rule.display_name}. If you trust it, import it as {name} first."
            )
        return (
            f"# {subject} was {rule.display_name}, which cannot be imported: define it as {name} "
            "first."
        )

    def of_function(self, function: CustomRule) -> str:
        """The name of a custom command or invariant.

        A trusted one from a notebook keeps its name, so that the code runs in that notebook. An
        untrusted one never does, since a file could name a function such as `exec`.
        """
        if self.is_imported(function):
            return self.of(function)
        keeps_name = self._trusted and is_dotted_name(function.name) and "." not in function.name
        if not keeps_name:
            return self._reserve(f"my_{function.rule.lower()}", repr(function))
        # The version for all servers and a redefinition for some may have the same name.
        servers = "some" if function.server else "all"
        return self._reserve(function.name, f"{function.function} on {servers} servers")

    def function_definition(self, function: CustomRule) -> str:
        """The line that imports a custom command or invariant, or a comment that asks for it."""
        if self.is_imported(function):
            return self.definition(function)
        return f"# Define {self.of_function(function)} first. It was {function.display_name}."

    def of_program(self, name: str) -> str:
        """The name of a client program. Only a trusted program keeps its original name."""
        keeps_name = self._trusted and is_dotted_name(name)
        safe_name = f"my_{name}" if name.isidentifier() else "my_program"
        return self._reserve(name if keeps_name else safe_name, f"the program {name}")

    def program_definition(self, name: str) -> str:
        """The line that imports a client program, or a comment that asks for it."""
        variable = self.of_program(name)
        source = self._programs.get(name)
        if source is None or not self.is_imported(source):
            return f"# Define {variable} first. It was the client program {name!r}."
        root, dot, _ = source.name.partition(".")
        if dot:
            return f"{self.definition(source)}\n{variable} = {self.of(source)}"
        alias_clause = f" as {variable}" if variable != root else ""
        return f"from {source.module} import {root}{alias_clause}"

    def _reserve(self, name: str, owner: str) -> str:
        """Reserve the first of "name", "name_2", "name_3" … that has no other owner."""
        unique_name = name
        number = 1
        while unique_name in self._owner_of and self._owner_of[unique_name] != owner:
            number += 1
            unique_name = f"{name}_{number}"
        self._owner_of[unique_name] = owner
        return unique_name


def rules_code(custom: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """Code for `rules=`: one table, tables by server, or a Rulebook; "" for Raft's own rules."""
    tables: dict[ServerId | None, list[CustomRule]] = {}
    parts: dict[str, str] = {}
    for rule in custom:
        if rule.rule == SERVER_CLASS:
            parts["server"] = rule_names.of(rule)
        elif rule.rule != NODE:
            tables.setdefault(rule.server, []).append(rule)
    if None in tables:  # the rules of every server
        parts["everywhere"] = table_code(tables.pop(None), rule_names)
    if tables:
        items = (f"{server!r}: {table_code(rules, rule_names)}" for server, rules in tables.items())
        parts["by_server"] = "{" + ", ".join(items) + "}"
    if rule_names.reference is not None:
        parts["reference"] = table_code(rule_names.reference, rule_names)
    # `rules=` accepts either of these two alone, without a Rulebook around it.
    if len(parts) == 1 and parts.keys() <= {"everywhere", "by_server"}:
        return next(iter(parts.values()))
    arguments = ", ".join(f"{name}={part}" for name, part in parts.items())
    return f"Rulebook({arguments})" if parts else ""


def node_code(custom: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """Code for the argument `node`; "" for the built-in Raft."""
    nodes = {rule.server: rule_names.of(rule) for rule in custom if rule.rule == NODE}
    if None in nodes:  # the same node on every server
        return nodes[None]
    by_server = ", ".join(f"{server!r}: {node}" for server, node in nodes.items())
    return "{" + by_server + "}" if nodes else ""


def commands_code(commands: Iterable[CustomCommand], rule_names: RuleNames) -> str:
    """Code for the argument `commands`: the functions of all servers, or functions by server."""
    by_server: dict[str, dict[str, str]] = {}
    for command in commands:
        functions = by_server.setdefault(command.source.server or "*", {})
        functions[command.name.lower()] = rule_names.of_function(command.source)
    if list(by_server) == ["*"]:
        return _functions_code(by_server["*"])
    return _dict_code(
        {
            server: _functions_code(functions_by_name)
            for server, functions_by_name in by_server.items()
        }
    )


def invariants_code(invariants: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """Code for the argument `invariants`."""
    return _functions_code(
        {invariant.rule: rule_names.of_function(invariant) for invariant in invariants}
    )


def _functions_code(functions: dict[str, str]) -> str:
    """A list if each function is used under its own name, and otherwise a dict."""
    if all(name == function for name, function in functions.items()):
        return f"[{', '.join(functions)}]"
    return _dict_code(functions)


def _dict_code(code_by_key: dict[str, str]) -> str:
    return "{" + ", ".join(f"{key!r}: {code}" for key, code in code_by_key.items()) + "}"


def table_code(rules: Iterable[CustomRule], rule_names: RuleNames) -> str:
    """Code for one table of rules: `Rules(…)`."""
    return f"Rules({', '.join(f'{rule.rule}={rule_names.of(rule)}' for rule in rules)})"
