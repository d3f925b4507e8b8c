"""Lists, counts and configurations as they read in a sentence."""

from collections.abc import Iterable

from raftcore.vocabulary.basic_types import Index, Term
from raftcore.vocabulary.membership import Configuration


def join_with_and(names: Iterable[str]) -> str:
    """Names as a list in a sentence.

    >>> join_with_and(["S1"]), join_with_and(["S1", "S2", "S3"]), join_with_and([])
    ('S1', 'S1, S2 and S3', 'nobody')
    """
    *first_names, last_name = list(names) or ["nobody"]
    return f"{', '.join(first_names)} and {last_name}" if first_names else last_name


def counted(count: int, thing: str, plural: str = "") -> str:
    """A count with its noun. Give `plural` if it is not the singular with an "s".

    >>> counted(1, "key"), counted(2_000, "key"), counted(0, "entry", "entries")
    ('1 key', '2,000 keys', '0 entries')
    """
    plural = plural or f"{thing}s"
    return f"{count:,} {thing if count == 1 else plural}"


def entries_text(first: Index, last: Index) -> str:
    """The words for the entries from index `first` to `last`.

    >>> entries_text(4, 4), entries_text(4, 6)
    ('entry 4', 'entries 4–6')
    """
    return f"entry {last}" if first == last else f"entries {first}–{last}"


def log_text(terms: Iterable[Term]) -> str:
    """A log as the terms of its entries.

    >>> log_text([1, 1, 2]), log_text([])
    ('"1 1 2"', 'an empty log')
    """
    text = " ".join(map(str, terms))
    return f'"{text}"' if text else "an empty log"


def describe_configuration(configuration: Configuration) -> str:
    """The voters and learners; for a joint configuration, also those that come next.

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
