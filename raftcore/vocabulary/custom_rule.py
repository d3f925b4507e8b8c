"""How a scenario refers to a user's rules, commands and invariants: by their import names."""

from keyword import iskeyword

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError
from raftcore.vocabulary.basic_types import ServerId, is_server_name

COLON = ":"  # between a rule's module and its name
LONGEST_NAME = 500

SERVER_CLASS = "server"
"""Used in place of a rule's name if the whole server class is custom."""

NODE = "node"
"""Used in place of a rule's name if the server runs another Raft."""


class CustomRule(Struct, frozen=True):
    """A custom rule in a scenario. Raises ConfigError if `server` or `rule` is not a valid name.

    server: the server that uses it, or None for every server without a rule of its own.
    rule: its name in the table of rules, SERVER_CLASS or NODE.
    function: "package.module:name" if it is importable, otherwise a description. It may come from
        an untrusted file, so check `has_valid_name` before importing it.
    """

    server: ServerId | None
    rule: str
    function: str
    importable: bool

    def __post_init__(self) -> None:
        if self.server is not None and not is_server_name(self.server):
            raise ConfigError(
                f"{short_repr(self.server)} can't have its own rules; servers are named S1, S2 …"
            )
        if not is_dotted_name(self.rule) or "." in self.rule:
            raise ConfigError(
                f"{short_repr(self.rule)} is not the name of a rule; use a name such as "
                "'answer_request_vote'"
            )

    @property
    def has_valid_name(self) -> bool:
        """Whether `function` is a name that Python can import."""
        return (
            self.importable
            and len(self.function) <= LONGEST_NAME
            and is_dotted_name(self.module)
            and is_dotted_name(self.name)
        )

    @property
    def display_name(self) -> str:
        """The function's name, shortened and made printable, so that it is safe in a comment."""
        return "".join(char if char.isprintable() else " " for char in self.function[:LONGEST_NAME])

    @property
    def module(self) -> str:
        """The module of an importable function."""
        return self.function.partition(COLON)[0]

    @property
    def name(self) -> str:
        """The name of an importable function in its module."""
        return self.function.partition(COLON)[2]

    @property
    def is_builtin(self) -> bool:
        """Whether the rule is part of raftcore. Only these are imported when a file names them."""
        return self.has_valid_name and self.module.partition(".")[0] == "raftcore"


class CustomCommand(Struct, frozen=True):
    """One version of a custom command in a scenario.

    source: its server and function. The `rule` is its verb.
    parameters: the names of its parameters; optional ones are in brackets.
    summary: the first line of its docstring, or "".
    """

    source: CustomRule
    parameters: tuple[str, ...] = ()
    summary: str = ""

    @property
    def name(self) -> str:
        """The verb, such as "TRANSFER"."""
        return self.source.rule

    @property
    def usage(self) -> str:
        """The verb and its parameters, such as "TRANSFER source target amount"."""
        return " ".join([self.name, *self.parameters])


class Application(Struct, frozen=True):
    """The custom commands and invariants in a scenario. An invariant's `rule` is its name."""

    commands: tuple[CustomCommand, ...] = ()
    invariants: tuple[CustomRule, ...] = ()


def is_dotted_name(text: object) -> bool:
    """Whether the text is a valid Python name, or several joined by dots.

    >>> is_dotted_name("package.module"), is_dotted_name("os; print()"), is_dotted_name("a.import")
    (True, False, False)
    """
    return isinstance(text, str) and all(
        part.isidentifier() and not iskeyword(part) for part in text.split(".")
    )
