"""A rule that is given as text: by the rule editor, or by a link that the user has accepted.

The text runs with the full privileges of this process. It sees the names of the module of Raft's
own rule.
"""

from collections.abc import Callable
from types import FunctionType
from typing import Any

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import line_of
from raftcore.consensus import election, pre_vote, replication
from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.errors import error_at, raised_error
from raftcore.custom_rules.timeout import RULE_TIMEOUT_S, limited
from raftcore.vocabulary.errors import ConfigError, RuleError

FILE = "the edited rule"
"""The text's name in error messages: "line 3 of the edited rule"."""

_NAMES_OF_0_2_0 = {
    "deny_vote": election.refuse_vote,
    "deny_pre_vote": pre_vote.refuse_pre_vote,
    "reject_append": replication.refuse_append,
}
"""A link contains the text of its edited rule, so links of 0.2.0 still call these names."""


class EditedRule(Struct, frozen=True, forbid_unknown_fields=True):
    """The Python `source` of a function that is named after the `rule` that it replaces.

    Raises ConfigError for an unknown rule, and for characters that could hide code from a reader.
    """

    rule: str
    source: str

    def __post_init__(self) -> None:
        if self.rule not in Rules.__struct_fields__:
            raise ConfigError(f"this Raft has no rule {short_repr(self.rule)}")
        for number, line in enumerate(self.source.split("\n"), 1):
            if hidden := [sign for sign in line if not sign.isprintable() and sign != "\t"]:
                raise ConfigError(
                    f"{line_of(FILE, number)} has the invisible character {hidden[0]!a}; remove it"
                )

    def define(self) -> Callable[..., Any]:
        """Execute the text, and return its function. Raises RuleError, which names the line."""
        own = getattr(Rules(), self.rule)
        # no module has this name, so nothing is ever imported in the place of the function
        names = _NAMES_OF_0_2_0 | own.__globals__ | {"__name__": "<edited>", "__edited__": self}
        try:
            code = compile(self.source, FILE, "exec")
        except SyntaxError as error:
            place = line_of(FILE, error.lineno or 1)
            raise error_at(f"{type(error).__name__}: {error.msg}", place) from None
        try:
            limited(FunctionType(code, names), RULE_TIMEOUT_S, "the code around the rule")()
        except RuleError:
            raise
        except Exception as error:  # noqa: BLE001  whatever the text raises
            raise raised_error("the code around the rule", error) from None
        function = names.get(self.rule)
        if not isinstance(function, FunctionType) or function.__globals__ is not names:
            raise RuleError(f"the text must define the function: def {self.rule}(…)")
        return function

    @staticmethod
    def of(function: object) -> "EditedRule | None":
        """The text that defined this function; None for any other function."""
        edited = getattr(function, "__globals__", {}).get("__edited__")
        return edited if isinstance(edited, EditedRule) else None
