"""Type checks of messages, events and states."""

from collections import deque
from typing import Any, Literal

import pytest
from helpers.mentions import Mentions
from msgspec import Struct

from raftcore.user_code.rules.type_checks import MAX_INT, describe_type, type_check


class _Leaf(Struct):
    term: int


class _Tree(Struct):
    name: str
    leaf: _Leaf | None = None


class _Named(Struct):
    voter_id: str | None = "S1"
    client_id: str = ""
    sequence_num: Any = 1


NAN = float("nan")

ACCEPTED: list[tuple[Any, Any]] = [
    (Any, NotImplemented),
    (int, MAX_INT),
    (bool, True),
    (float, 1.5),
    (float, 2),
    (str, ""),
    (int | None, None),
    (int | None, 0),
    (float | None, 2),
    (str | tuple[int, ...], (1, 2)),
    (Literal["a", "b"], "b"),
    (list[int], []),
    (list[int], [1, 2, 3]),
    (tuple[int, ...], ()),
    (tuple[int, ...], (1, 2, 3)),
    (tuple[str, int], ("a", 1)),
    (tuple[str], ("a",)),
    (deque[int], deque([1])),
    (set[str], {"a"}),
    (dict[str, int], {"a": 1}),
    (_Leaf, _Leaf(1)),
    (_Tree, _Tree("a", _Leaf(1))),
    (str, "é"),
    (_Named, _Named(None, "C1", -1)),
]

REFUSED: list[tuple[Any, Any, str]] = [
    (int, True, "it must be an int"),
    (int, 1.0, "it must be an int"),
    (int, MAX_INT + 1, f"it must be at most {MAX_INT:,}"),
    (bool, 1, "it must be a bool"),
    (float, NAN, "it must be a number"),
    (float, True, "it must be a number"),
    (int | None, "1", "an int or None"),
    (float | None, "1", "a number or None"),
    (str | tuple[int, ...], ("a",), "a str or a tuple of int"),
    (Literal["a", "b"], "c", "Literal of a and b"),
    (list[int], (1,), "a list of int"),
    (list[int], ["a", 2, 3], "item 'a' … an int"),
    (list[int], [1, 2, "c"], "item 'c' … an int"),
    (deque[int], deque([1, None]), "item None … an int"),
    (tuple[int, ...], [1], "a tuple of int"),
    (tuple[int, ...], (1, "b", 3), "item 'b' … an int"),
    (tuple[str, int], ("a", "b"), "tuple of str and int"),
    (tuple[str, int], (1, 2), "tuple of str and int"),
    (tuple[str, int], ("a",), "tuple of str and int"),
    (tuple[str, int], ("a", 1, 2), "tuple of str and int"),
    (tuple[str, int], ["a", 1], "tuple of str and int"),
    (set[str], {1}, "item 1 … a str"),
    (set[str], frozenset("a"), "a set of str"),
    (dict[str, int], {"a": "b"}, "item 'b' … an int"),
    (str, "a\ud83d", "character 2 … surrogate"),
    (_Named, _Named("nobody"), "voter_id is 'nobody' … server's name"),
    (
        _Named,
        _Named(client_id="S1"),
        "client_id is 'S1' … client's name",
    ),
    (_Named, _Named(sequence_num=1.0), "sequence_num is 1.0 … an int"),
    (_Leaf, {"term": 1}, "it must be a _Leaf"),
    (_Leaf, _Leaf("a"), "term is 'a' … an int"),  # type: ignore[arg-type]
    (
        _Tree,
        _Tree("a", _Leaf(None)),
        "leaf is _Leaf(term=None) … term is None … an int",
    ),  # type: ignore[arg-type]
]


@pytest.mark.parametrize("kind,value", ACCEPTED, ids=str)
def test_valid_value_passes(kind: Any, value: object) -> None:
    assert type_check(kind)(value) is None


@pytest.mark.parametrize("kind,value,flaw", REFUSED, ids=str)
def test_invalid_value_is_described(kind: Any, value: object, flaw: str) -> None:
    assert str(type_check(kind)(value)) == Mentions(flaw)


def test_struct_fields_are_checked() -> None:
    assert type_check(_Leaf)(_Leaf(1)) is None
    assert str(type_check(_Leaf)(_Leaf(True))) == Mentions("term is True … an int")


def test_only_first_and_last_items_of_a_list_are_checked() -> None:
    """A log may be long, and rules write at its ends."""
    assert type_check(list[int])([1, "in the middle", 3]) is None


def test_article_fits_the_type_name() -> None:
    assert describe_type(int) == "an int"
    assert describe_type(str) == "a str"
    assert describe_type(float) == "a number"
    assert describe_type(tuple[int, ...] | None) == "a tuple of int or None"
