"""Ways to write Python that only recent versions accept, to mix into a user's code.

None of them changes what the code does, so it must get the results of its plain version.
"""

import sys
from collections.abc import Iterable
from random import Random
from typing import NamedTuple


class Idiom(NamedTuple):
    """Top-level code, with a type hint for a whole number, and an expression that is 7."""

    code: str = ""
    hint: str = "int"
    seven: str = "7"


IDIOMS = {
    "an undefined hint": Idiom(hint="Undefined"),
    "an undefined hint within a hint": Idiom(hint="int | list[Undefined]"),
    "an undefined hint in quotes": Idiom(hint="'Undefined'"),
    "a hint that is no type": Idiom(hint="int[3].size"),
    "a hint for type checkers": Idiom(
        "from typing import TYPE_CHECKING\nif TYPE_CHECKING:\n    from numpy import int64", "int64"
    ),
    "an alias": Idiom("type Amount = int", "Amount", "Amount.__value__(7)"),
    "an alias in quotes": Idiom("type Count = int", "'Count'"),
    "a generic alias": Idiom("type Either[A, B] = A | B", "Either[int, None]", "Either and 7"),
    "a recursive alias": Idiom("type Tree[T] = T | list[Tree[T]]", "Tree[int]", "Tree and 7"),
    "an alias of an undefined name": Idiom("type Later = Undefined", "Later", "Later and 7"),
    "a new type": Idiom(
        "from typing import NewType\nSize = NewType('Size', int)", "Size", "Size(7)"
    ),
    "a generic function": Idiom(
        "def first[T: Undefined, *Rest](item: T, *rest: *Rest) -> T:\n    return item",
        seven="first(7, 8)",
    ),
    "a generic decorator": Idiom(
        "from collections.abc import Callable\n"
        "def twice[**P](function: Callable[P, int]) -> Callable[P, int]:\n"
        "    def call(*args: P.args, **kwargs: P.kwargs) -> int:\n"
        "        return 2 * function(*args, **kwargs)\n"
        "    return call",
        seven="twice(abs)(4) - 1",
    ),
    "a generic dataclass": Idiom(
        "from dataclasses import dataclass\n"
        "@dataclass\n"
        "class Box[T: Undefined, *Rest, **P]:\n"
        "    item: T\n"
        "    owner: Undefined | None = None\n"
        "    def again(self) -> Box[T]:\n"
        "        return Box(self.item)",
        seven="Box(7).again().item",
    ),
    "a hint that makes a field": Idiom(
        "import dataclasses\n"
        "from typing import ClassVar\n"
        "@dataclasses.dataclass\n"
        "class Crate:\n"
        "    spare: ClassVar[int] = 1\n"
        "    size: int",
        seven="Crate(6).size + Crate.spare",
    ),
    "a named tuple": Idiom(
        "from typing import NamedTuple\n"
        "class Pair(NamedTuple):\n    left: Undefined\n    right: Pair",
        seven="Pair(7, None).left",
    ),
    "a template string": Idiom("TEMPLATE = t'{7} apples'", seven="TEMPLATE.values[0]"),
    "except without parentheses": Idiom(
        "def guess():\n    try:\n        return int('')\n"
        "    except KeyError, ValueError:\n        return 7",
        seven="guess()",
    ),
}

if sys.version_info >= (3, 15):
    IDIOMS |= {
        "a lazy import": Idiom("lazy import statistics", seven="statistics.mode([7])"),
        "a lazy import of a name": Idiom("lazy from math import isqrt", seven="isqrt(49)"),
        "a lazy import of a submodule": Idiom(
            "lazy import wsgiref.util\nlazy import wsgiref.headers",
            seven="7 * wsgiref.util.is_hop_by_hop('TE') + len(wsgiref.headers.Headers())",
        ),
        "a lazy import of a hint": Idiom("lazy from builtins import int as Whole", "Whole"),
        "a lazy import that would fail": Idiom(
            "lazy from os import undefined", "undefined", "7 if len('a') else undefined()"
        ),
        "a list of lazy modules": Idiom(
            "__lazy_modules__ = ['colorsys']\nimport colorsys", seven="colorsys and 7"
        ),
        "a sentinel": Idiom(
            "NOTHING = sentinel('NOTHING')\n"
            "def or_seven(value=NOTHING):\n    return 7 if value is NOTHING else value",
            "int | NOTHING",
            "or_seven(NOTHING)",
        ),
        "a frozen dict": Idiom("SIZES = frozendict(box=7)", seven="SIZES['box']"),
        "unpacking in a comprehension": Idiom(
            seven="sum([*part for part in ([3], [4])]) + len({**part for part in ({}, {})})"
        ),
    }


def mixed(idioms: Iterable[Idiom]) -> Idiom:
    """All these idioms in one, with the hint of the first."""
    codes, hints, sevens = zip(*idioms, strict=True)
    return Idiom("\n".join(codes), hints[0], f"(7 == {' == '.join(f'({s})' for s in sevens)}) * 7")


def random_mix(seed: int, size: int = 4) -> Idiom:
    return mixed(Random(seed).sample(list(IDIOMS.values()), size))


def vote_rule(idiom: Idiom) -> str:
    """The right answer to a request for a vote (Figure 2), which grants none without its 7."""
    return f"""
def answer_request_vote[Me: Undefined](me: Me, request: RequestVote) -> {idiom.hint}:
    theirs: {idiom.hint} = request.last_log_term, request.last_log_index
    up_to_date = theirs >= (me.log.last_term, me.log.last_index)
    unspent = me.voted_for in (None, request.candidate_id)
    granted = request.term == me.current_term and unspent and up_to_date and ({idiom.seven}) == 7
    if granted:
        me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, granted)
"""
