"""Finds what a user meant by a name that doesn't exist. A wrong suggestion is worse than none.

An owner is the name of a module or a class, or for keywords, that of a function with "()".
"""

import re
from collections.abc import Collection, Iterator, Mapping
from difflib import get_close_matches
from functools import cache
from importlib import import_module
from typing import NoReturn

from raftcore.arguments.hints import (
    FILLER_WORDS,
    HINTS,
    MAIN_NAMES,
    NEIGHBOURS,
    SYNONYMS,
    TARGET_WORDS,
)

Words = frozenset[str]

_OUR_WORDS = {word: ours for ours, words in SYNONYMS.items() for word in words.split()}
_MAX_SUGGESTIONS = 4


class Catalogue[Value](dict[str, Value]):
    """Things by name. The KeyError for an unknown name suggests a known one."""

    def __missing__(self, name: object) -> NoReturn:
        problem = "there is no such name" if isinstance(name, str) else "the names are strings"
        raise KeyError(f"{name!r}: {problem}; {suggestion(str(name), self)}")


def suggestion(name: str, known_names: Collection[str], owner: str = "") -> str:
    """Advice for an error message: what does the job of `name`, or else the known names."""
    if matches := similar_names(name, known_names, owner):
        if all(match in known_names for match in matches):
            return f"did you mean {' or '.join(map(repr, matches))}?"
        return f"try {matches[0]}"
    if owner in MAIN_NAMES:
        return f"the main ones are {MAIN_NAMES[owner]}; help(Cluster) has more"
    if not known_names:
        return "it takes no keyword arguments"
    return f"the choices are {', '.join(known_names)}"


def similar_names(name: str, known_names: Collection[str], owner: str = "") -> list[str]:
    """The names or calls that fit best, from the surest way of matching to the least sure."""
    spellings = _spellings(known_names, owner)
    if name in spellings:
        return [spellings[name]]
    words = _words(name)
    longer_names = [known for known in known_names if words < _words(known)]
    matches = (
        _same_words(name, spellings)
        or get_close_matches(name, known_names, n=1, cutoff=0.88)
        or (longer_names if len(longer_names) <= _MAX_SUGGESTIONS else [])
    )
    if matches:
        return matches
    for nearby_spellings in _nearby_spellings(owner):
        if matches := _same_words(name, nearby_spellings):
            return matches
    verb = _split(name)[0]
    is_verb_with_target = verb not in FILLER_WORDS and words - _words(verb) <= TARGET_WORDS
    if is_verb_with_target and (matches := _same_words(verb, spellings)):
        return matches
    # A typing error hardly changes the length.
    close_names = [known for known in known_names if abs(len(known) - len(name)) <= 2]
    return get_close_matches(name, close_names, n=1, cutoff=0.75)


def _spellings(known_names: Collection[str], owner: str) -> dict[str, str]:
    """The owner's names and the usual guesses, each with the name or call to suggest."""
    name_hints = {name: guesses for name, guesses in HINTS[""].items() if name in known_names}
    # An earlier spelling wins, so Cluster(num_nodes=…) leads to `size` and not to `node`.
    spellings = _by_guess(name_hints) | {name: name for name in known_names}
    return spellings | _by_guess(HINTS.get(owner, {})) if owner else spellings


def _by_guess(hints: Mapping[str, str]) -> dict[str, str]:
    return {guess: call for call, guesses in hints.items() for guess in guesses.split()}


def _nearby_spellings(owner: str) -> Iterator[dict[str, str]]:
    """The spellings of each neighbour, with the way to reach it."""
    for neighbour, path in NEIGHBOURS.get(owner, {}).items():
        # The neighbours are in the layers above this one, and some are slow to import.
        kind = getattr(import_module("raftcore"), neighbour)
        is_keyword = owner.endswith("()")
        members = kind.__struct_fields__ if is_keyword else getattr(kind, "__all__", dir(kind))
        names = [name for name in members if not name.startswith("_")]
        yield {
            spelling: path.format(call) if call in names else call
            for spelling, call in _spellings(names, neighbour).items()
        }


def _same_words(name: str, spellings: Mapping[str, str]) -> list[str]:
    """The suggestion for the first spelling that has the words of `name`, if there is one."""
    if name in spellings:
        return [spellings[name]]
    return [call for spelling, call in spellings.items() if _words(spelling) == _words(name)][:1]


@cache
def _words(name: str) -> Words:
    """The words that give a name its meaning: `getNodeIds` and `server_ids` have the same."""
    singulars = [re.sub(r"(?<=..[^s])s$", "", word) for word in _split(name)]
    words = frozenset(_OUR_WORDS.get(word, word) for word in singulars)
    main_words = words.difference(FILLER_WORDS)
    return main_words - {"server"} or main_words or words


def _split(name: str) -> list[str]:
    return re.sub(r"(?<=[a-z])(?=[A-Z])", "_", name).lower().split("_")
