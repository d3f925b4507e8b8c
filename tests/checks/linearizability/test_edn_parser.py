"""EDN is read as its specification says, and what is none is refused where it goes wrong."""

import json
import re
import tracemalloc
from contextlib import suppress
from math import inf
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftcore.checks.linearizability.edn_parser import (
    MAX_DEPTH,
    EdnError,
    Keyword,
    Symbol,
    parse_forms,
    to_edn,
)


def values(text: str) -> list[Any]:
    return [form.value for form in parse_forms(text)]


@pytest.mark.parametrize(
    "text, value",
    [
        ("nil", None),
        ("true", True),
        ("false", False),
        ("17", 17),
        ("-3", -3),
        ("+4N", 4),
        ("1.5", 1.5),
        ("2e3", 2000.0),
        ("1.25M", 1.25),
        ("##-Inf", -inf),
        ("0x1F", 31),
        ("0x1FN", 31),
        ("1/2", Symbol("1/2")),
        ("#object[a.B 0x2a]", (Symbol("a.B"), 42)),
        (":invoke", Keyword("invoke")),
        (":a/b.c", Keyword("a/b.c")),
        ("foo", Symbol("foo")),
        ("-", Symbol("-")),
        (r"\\c", "c"),
        (r"\\newline", "\n"),
        ('"a b"', "a b"),
        (r'"\\n\\t\\"\\\\"', '\n\t"\\'),
        (r'"\\u00e9"', "é"),
        (r'"\\ud83d\\ude00"', "😀"),
        ('"é;#{"', "é;#{"),
        ("[]", ()),
        ("(1 [2])", (1, (2,))),
        ("#{1 2}", (1, 2)),
        ("{:a 1, :b {}}", {Keyword("a"): 1, Keyword("b"): {}}),
        ('#inst "1985-04-12"', "1985-04-12"),
        ("#jepsen.history.Op{:f 1}", {Keyword("f"): 1}),
        ("#a #b 1", 1),
        ("[1 #_ 2 3]", (1, 3)),
        ("[#_#_ 1 2 3]", (3,)),
        ("[#_ #tag {:a 1} 2]", (2,)),
        ("[1 ; one ] \n2]", (1, 2)),
    ],
)
def test_each_kind_of_value(text: str, value: object) -> None:
    text = text.replace("\\\\", "\\") if text.startswith(("\\", '"\\')) else text
    assert values(text) == [value]


def test_values_have_positions() -> None:
    assert [(form.value, form.begin, form.end) for form in parse_forms(" 1,, [2]\n#t 3 ; end")] == [
        (1, 1, 2),
        ((2,), 5, 8),
        (3, 12, 13),
    ]


def test_a_text_without_values() -> None:
    assert values(" ,\n; nothing") == values("#_ 1") == []


@pytest.mark.parametrize(
    "text, why, offset",
    [
        ("[1", "a [ is not closed", 0),
        ("[1 {]", "a ] closes nothing", 4),
        ("1 ]", "a ] closes nothing", 2),
        ('[ "a', "a string is not closed", 2),
        ("{:a}", "a map has a key without a value", 0),
        ("{:a 1 :a 2}", "a map has a duplicate key", 0),
        ("[#_]", "a # is followed by nothing", 3),
        ("#tag", "a # is followed by nothing", 0),
        ("##inf", "'##inf' is neither", 0),
        ("# 1", "unexpected '#'", 0),
        (r'"\x"', r"a string has the unknown escape \x", 0),
        (r'"\ud83d"', "an unpaired surrogate", 0),
        (" 1x", "'1x' is neither a number nor a name", 1),
        (":", "':' is neither", 0),
        ("1" * 5_000, "is neither a number", 0),
    ],
)
def test_malformed_edn_raises_with_its_position(text: str, why: str, offset: int) -> None:
    with pytest.raises(EdnError, match=re.escape(why)) as caught:
        values(text)
    assert caught.value.offset == offset


def test_depth_is_limited_without_recursion() -> None:
    assert values("[" * MAX_DEPTH + "]" * MAX_DEPTH)
    with pytest.raises(EdnError, match="nested deeper than 64 levels"):
        values("[" * 1_000_000)


@given(st.text())
def test_any_text_survives_a_round_trip(text: str) -> None:
    assert values(json.dumps(text)) == values(to_edn(text)) == [text]


def test_a_long_string_takes_little_memory() -> None:
    text = '"' + "a" * 1_000_000 + '"'
    tracemalloc.start()
    assert len(values(text)[0]) == 1_000_000
    assert tracemalloc.get_traced_memory()[1] < 10_000_000
    tracemalloc.stop()


def test_a_text_is_written_as_it_is() -> None:
    assert (to_edn('é "x"'), to_edn(None)) == ('"é \\"x\\""', "nil")


@given(st.text(alphabet=st.sampled_from(list('[]{}()#_"\\:;,. \n0a-+nil')), max_size=30))
def test_any_input_is_parsed_or_refused(text: str) -> None:
    with suppress(EdnError):
        assert all(
            values(text[form.begin : form.end]) == [form.value] for form in parse_forms(text)
        )
