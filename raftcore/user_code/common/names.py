"""Converts custom rules to names and back: a scenario contains names, and a run contains functions.

A scenario file may come from anybody, so only raftcore's own rules are imported by name.

A name is a CustomRule: the server, the rule that is replaced, and the function as "module:name". It
may also stand for a server class, or for a node, which is another Raft implementation.
"""

from collections.abc import Callable, Collection
from contextlib import suppress
from typing import Any

from raftcore._support.reprs import short_repr
from raftcore.consensus.rule_table import Rules
from raftcore.errors import UnknownRulesError
from raftcore.server import Server
from raftcore.user_code.common.rule_code import (
    RuleNames,
    is_definition_of,
    is_written_as_rule,
    resolve_rule,
    rules_code,
)
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import COLON, NODE, SERVER_CLASS, CustomRule, is_dotted_name


def name_rule(server: ServerId | None, rule: str, function: Callable[..., Any]) -> CustomRule:
    """The name of a custom rule or class.

    It is importable if the import returns this very function.
    """
    module = getattr(function, "__module__", None)
    qualified_name = getattr(function, "__qualname__", None)
    if is_dotted_name(module) and is_dotted_name(qualified_name) and module != "__main__":
        name = CustomRule(server, rule, f"{module}{COLON}{qualified_name}", importable=True)
        with suppress(ImportError, AttributeError, ValueError):
            if resolve_rule(name) is function:
                return name
    return CustomRule(
        server,
        rule,
        f"{module or '?'}{COLON}{qualified_name or short_repr(function)}",
        importable=False,
    )


def import_rule(name: CustomRule) -> Any:
    """Import raftcore's function or server class with this name. Raises UnknownRulesError."""
    check_place(name)
    refuse_foreign([name])
    try:
        function = resolve_rule(name)
    except (ImportError, AttributeError, ValueError) as error:
        raise UnknownRulesError(
            f"{_rule_subject(name)} was {name.display_name}, "
            f"which can't be imported here ({error}); "
            f"{_ADVICE}"
        ) from None
    names_server_class = name.rule == SERVER_CLASS
    is_class = isinstance(function, type)
    if names_server_class and not (is_class and issubclass(function, Server)):
        raise UnknownRulesError(
            f"{_rule_subject(name)} was {name.display_name}, "
            f"which is not a subclass of Server; {_ADVICE}"
        )
    if not is_definition_of(name, function) or (is_class and not names_server_class):
        raise UnknownRulesError(
            f"{_rule_subject(name)} was {name.display_name}, "
            "which is not a function defined there; "
            f"{_ADVICE}"
        )
    if not is_written_as_rule(name, function):
        raise UnknownRulesError(
            f"{_rule_subject(name)} was {name.display_name}, which is not such a rule; {_ADVICE}"
        )
    return function


def check_place(name: CustomRule) -> None:
    """Raise UnknownRulesError unless Raft has a rule with this name."""
    if name.rule not in (SERVER_CLASS, *Rules.__struct_fields__):
        raise UnknownRulesError(
            f"this Raft has no rule {short_repr(name.rule)}; "
            f"its rules are {', '.join(Rules.__struct_fields__)}"
        )


def _rule_subject(name: CustomRule) -> str:
    if name.rule == SERVER_CLASS:
        return "the server class"
    return f"{name.server}'s rule {name.rule}" if name.server else f"the rule {name.rule}"


_ADVICE = "pass the rules yourself: from_scenario(scenario, rules=Rules(…))"


def refuse_nodes(names: Collection[CustomRule]) -> None:
    """Raise UnknownRulesError for any node, since loading a file must never start one."""
    nodes = [name for name in names if name.rule == NODE]
    if nodes:
        description = ", ".join(
            f"{node.server or 'every server'} ran {node.display_name}" for node in nodes
        )
        raise UnknownRulesError(
            f"{description}. A scenario never starts a node automatically. "
            "If you trust it, pass it "
            "yourself: Cluster.from_scenario(scenario, node=…)"
        )


def refuse_missing(argument: str, names: Collection[str]) -> None:
    """Raise UnknownRulesError for any command or invariant that was not passed as `argument`."""
    if names:
        raise UnknownRulesError(
            f"this run used the {argument} {', '.join(sorted(names))}, and a scenario contains no "
            f"code. Pass the functions yourself: Cluster.from_scenario(scenario, {argument}=[…])"
        )


def refuse_foreign(names: Collection[CustomRule], swapped: bool = False) -> None:
    """Raise UnknownRulesError for rules outside raftcore, saying how to pass them.

    `swapped` is True if a SwapRules action names the rules, rather than the scenario itself.
    """
    foreign_rules = [name for name in names if not name.is_builtin]
    if not foreign_rules:
        return
    shown_rules = foreign_rules[:3]
    description = ", ".join(
        f"{_rule_subject(name)} was {name.display_name}" for name in shown_rules
    )
    code_names = RuleNames(trusted=True)
    imports = "".join(
        f"{code_names.definition(name)}; " for name in shown_rules if name.has_valid_name
    )
    functions = ", ".join(
        f"{short_repr(name.function)}: {code_names.of(name)}" for name in shown_rules
    )
    rules = f"Rulebook(functions={{{functions}}})" if swapped else rules_code(names, code_names)
    raise UnknownRulesError(
        f"{description}. Only raftcore's own rules are imported by name. "
        "If you trust the other rules, "
        f"pass them yourself: {imports}Cluster.from_scenario(scenario, rules={rules})"
    )
