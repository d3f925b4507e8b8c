"""How sentences name servers, entries, values and configurations."""

from collections.abc import Iterable

from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

MAX_LENGTH = 40


def join_with_and(names: Iterable[str]) -> str:
    """Names as a list in a sentence.

    >>> join_with_and(["S1"]), join_with_and(["S1", "S2", "S3"]), join_with_and([])
    ('S1', 'S1, S2 and S3', 'nobody')
    """
    *most, last = list(names) or ["nobody"]
    return f"{', '.join(most)} and {last}" if most else last


def shorten(text: str | None) -> str:
    """A value, cut to MAX_LENGTH characters; "nothing" for None."""
    if text is None:
        return "nothing"
    return text if len(text) <= MAX_LENGTH else f"{text[: MAX_LENGTH - 1]}…"


def describe_entry(entry: Entry) -> str:
    """An entry by its command."""
    command = entry.command
    if command is None:
        return f"the no-op of term {entry.term}"
    if isinstance(command, Configuration):
        return f"the configuration ({describe_configuration(command)})"
    return shorten(format_command(command))


def describe_configuration(configuration: Configuration) -> str:
    """The voters, in two groups while the configuration is joint, and the learners, now and after
    the joint phase.

    >>> describe_configuration(Configuration(("S1", "S2"), ("S2", "S3"), ("S4",), ("S1",)))
    'voters S1 S2 and next S2 S3; learners S4; learners next S1'
    """
    groups = (
        ("voters ", configuration.voters),
        (" and next ", configuration.next_voters),
        ("; learners ", configuration.learners),
        ("; learners next ", configuration.learners_next),
    )
    return "".join(name + " ".join(servers) for name, servers in groups if servers) or "no members"
