"""Wraps the custom rules of a table. Raft's own rules stay as they are."""

from collections.abc import Callable
from typing import Any

from msgspec.structs import replace

from raftcore.consensus.rule_table import Rules


def wrap_custom(rules: Rules, wrap: Callable[[str, Any], Callable[..., Any]]) -> Rules:
    """Return rules in which each custom rule is replaced by `wrap(name, rule)`."""
    wrapped_rules = {name: wrap(name, getattr(rules, name)) for name in rules.custom}
    return replace(rules, **wrapped_rules) if wrapped_rules else rules
