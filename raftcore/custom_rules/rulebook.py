"""The rules of a cluster's servers, and the class of those servers."""

from collections.abc import Callable, Iterable, Mapping
from itertools import chain, count
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.errors import rule_title
from raftcore.custom_rules.guard import guarded
from raftcore.custom_rules.names import check_place, import_rule, name_rule, refuse_foreign
from raftcore.custom_rules.timeout import RULE_TIMEOUT_S, limited, with_timeout
from raftcore.custom_rules.timer_check import with_timer_check
from raftcore.server import Server
from raftcore.vocabulary.actions import Action, SwapRules
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import SERVER_CLASS, CustomRule
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_float

RAFT = Rules()
"""Raft's own rules."""


def _is_mapping_of(is_valid: Callable[[object], bool]) -> Callable[[object], bool]:
    return lambda value: isinstance(value, Mapping) and all(map(is_valid, value.values()))


def _is_table(value: object) -> bool:
    return isinstance(value, Rules)


_FIELDS: dict[str, tuple[Callable[[Any], bool], str]] = {
    "by_server": (_is_mapping_of(_is_table), 'tables by server: {"S1": Rules(…)}'),
    "everywhere": (_is_table, "one table: Rules(…)"),
    "server": (
        lambda value: isinstance(value, type) and issubclass(value, Server),
        "a subclass of Server",
    ),
    "timeout_s": (lambda value: (as_float(value) or 0) > 0, "a number of seconds above 0"),
    "functions": (_is_mapping_of(callable), "functions by name"),
    "reference": (lambda value: value is None or _is_table(value), "one table: Rules(…)"),
}
"""For each field of a Rulebook: whether a value is valid, and what would be."""


class Rulebook(Struct, frozen=True):
    """The rules of each server.

    `by_server`: tables of single servers. `everywhere`: the table of all others, also of those
    created later.

    `server`: the class of all servers; a subclass may have another log or another state machine.
    `timeout_s`: processor time for one call of a custom rule, in seconds.
    `reference`: rules with which the custom ones are compared at each call (comparison.py); the
    first difference is a violation. `functions`: the rules that SwapRules actions name, by that
    name (CustomRule.function); those of raftcore need not be here.

    Raises ConfigError for a value of another kind.
    """

    by_server: Mapping[ServerId, Rules] = {}
    everywhere: Rules = RAFT
    server: type[Server] = Server
    timeout_s: float = RULE_TIMEOUT_S
    functions: Mapping[str, Callable[..., Any]] = {}
    reference: Rules | None = None

    def __post_init__(self) -> None:
        for name, (is_valid, wanted) in _FIELDS.items():
            value = getattr(self, name)
            if not is_valid(value):
                raise ConfigError(f"{name}={short_repr(value)} must be {wanted}")

    @classmethod
    def of(cls, rules: object) -> "Rulebook":
        """The rulebook for the argument `rules` of Cluster: one table, tables by server, or None.

        Raises ConfigError.
        """
        if rules is None:
            return CORRECT
        if isinstance(rules, Rulebook):
            return rules
        if isinstance(rules, Rules):
            return cls(everywhere=rules)
        if not isinstance(rules, Mapping) or not all(
            isinstance(table, Rules) for table in rules.values()
        ):
            raise ConfigError(
                f"rules={short_repr(rules)} must be one table, Rules(…), or tables by server: "
                f'{{"S1": Rules(…)}}'
            )
        return cls(by_server=dict(rules))

    @classmethod
    def named(cls, names: Iterable[CustomRule]) -> "Rulebook":
        """Import these rules, which must be part of this package.

        Raises UnknownRulesError and ConfigError.
        """
        names = tuple(names)
        refuse_foreign(names)
        tables: dict[ServerId | None, Rules] = {}
        server: type[Server] = Server
        for name in names:
            if name.rule == SERVER_CLASS:
                server = import_rule(name)
            else:
                tables[name.server] = replace(
                    tables.get(name.server, RAFT), **{name.rule: import_rule(name)}
                )
        everywhere = tables.pop(None, RAFT)
        return cls(
            {name: table for name, table in tables.items() if name is not None}, everywhere, server
        )

    def of_server(self, name: ServerId) -> Rules:
        """The table of this server, in which custom rules are validated and have a timeout."""
        return self._supervised(self.by_server.get(name, self.everywhere))

    def supervised_reference(self) -> Rules | None:
        """The reference rules, with the same validation and timeout."""
        return self._supervised(self.reference) if self.reference else None

    def reference_names(self) -> tuple[CustomRule, ...] | None:
        """The names of the custom rules among the reference rules, or None without a reference."""
        reference = self.reference
        return (
            tuple(name_rule(None, rule, getattr(reference, rule)) for rule in reference.custom)
            if reference
            else None
        )

    def _supervised(self, rules: Rules) -> Rules:
        return with_timeout(with_timer_check(guarded(rules)), self.timeout_s)

    def names(self) -> tuple[CustomRule, ...]:
        """The names of all custom rules, and of the server class if it is custom."""
        tables: list[tuple[ServerId | None, Rules]] = [
            (None, self.everywhere),
            *sorted(self.by_server.items()),
        ]
        kind = () if self.server is Server else (name_rule(None, SERVER_CLASS, self.server),)
        listed = [
            (server, rule, getattr(table, rule))
            for server, table in tables
            for rule in self._listed(server, table)
        ]
        return kind + tuple(name_rule(*rule) for rule in listed)

    def _listed(self, server: ServerId | None, table: Rules) -> list[str]:
        """The custom rules of a table.

        If only this server has Raft's own rules, one of those is listed, so that a scenario records
        it.
        """
        alone = server is not None and self.everywhere != RAFT
        return table.custom or list(Rules.__struct_fields__[:1]) * alone

    def custom_code(self) -> dict[str, Callable[..., Any]]:
        """All custom rules, and the server class if it is custom, by what errors call them."""
        tables = (self.everywhere, *self.by_server.values())
        rules = {
            rule_title(name, getattr(table, name)): getattr(table, name)
            for table in tables
            for name in table.custom
        }
        return rules if self.server is Server else rules | {self.server_title: self.server}

    @property
    def server_title(self) -> str:
        """The server class, as errors call it."""
        return f"the server class {self.server.__qualname__.rpartition('<locals>.')[2]}"

    def with_server_limits(self, act: Callable[..., Any]) -> Callable[..., Any]:
        """A function that calls servers, with the timeout of a rule if their class is custom."""
        return act if self.server is Server else limited(act, self.timeout_s, self.server_title)

    # ---- rules that are swapped while the cluster runs

    def swapped(self, rules: Rules, server: ServerId | None) -> "Rulebook":
        """The book with other rules for this server, or with None for every server."""
        if server is None:
            return replace(self, by_server={}, everywhere=rules)
        return replace(self, by_server={**self.by_server, server: rules})

    def name_table(self, rules: Rules) -> tuple["Rulebook", tuple[CustomRule, ...]]:
        """The names of a table's custom rules, and a book that finds them by these names.

        Raises ConfigError for a rule without a name.

        A notebook cell that is executed again defines another function with the same name. That is
        called "mine (2)", so a run that used both can be repeated.
        """
        tables = (self.everywhere, *self.by_server.values())
        known = {
            name_rule(None, rule, getattr(table, rule)).function: getattr(table, rule)
            for table in tables
            for rule in table.custom
        }
        functions = known | dict(self.functions)
        names = []
        for rule in rules.custom:
            function = getattr(rules, rule)
            if not isinstance(getattr(function, "__qualname__", None), str):
                raise ConfigError(
                    f"{rule}={short_repr(function)} has no name, and a scenario names each rule; "
                    f"define it as a function: def my_{rule}(…)"
                )
            name = name_rule(None, rule, function)
            versions = chain(
                [name.function], (f"{name.function} ({number})" for number in count(2))
            )
            called = next(
                version
                for version in versions
                if functions.setdefault(version, function) is function
            )
            names.append(
                name
                if called == name.function
                else replace(name, function=called, importable=False)
            )
        return replace(self, functions=functions), tuple(names)

    def table(self, names: Iterable[CustomRule]) -> Rules:
        """The table that a SwapRules action names. Raises UnknownRulesError and ConfigError."""
        names = tuple(names)
        for name in names:
            check_place(name)
        refuse_foreign(
            [name for name in names if name.function not in self.functions], swapped=True
        )
        return Rules(
            **{name.rule: self.functions.get(name.function) or import_rule(name) for name in names}
        )

    def as_taken(self, actions: Iterable[Action]) -> tuple[Action, ...]:
        """These actions, in which a name is not importable if another function took its place.

        Else copied code would import it.
        """
        if not self.functions:
            return tuple(actions)
        return tuple(
            replace(it, rules=tuple(map(self._as_used, it.rules))) if type(it) is SwapRules else it
            for it in actions
        )

    def _as_used(self, name: CustomRule) -> CustomRule:
        used = self.functions.get(name.function)
        return (
            name
            if used is None or name_rule(None, name.rule, used).function == name.function
            else replace(name, importable=False)
        )


CORRECT = Rulebook()
"""Raft's own rules, on every server."""
