"""Each value has one text and each text one value, in the store and in typed commands."""

import pytest
from helpers.strategies import json_values, lookalikes, values
from hypothesis import example, given

from raftcore.checks.reference_kv import Effect, expected_effect
from raftcore.errors import CommandError
from raftcore.statemachine.command_text import format_command, parse_command, parse_shell_value
from raftcore.statemachine.key_value_store import execute
from raftcore.texts.commands import cell_text, command_text
from raftcore.vocabulary.commands import Append, Cas, Set
from raftcore.vocabulary.values import decode_value, encode_value


@given(json_values)
@example(19933688932870350000)  # just beyond 64 bits
def test_a_value_is_read_as_it_was_written(value) -> None:
    assert repr(decode_value(encode_value(value))) == repr(value)


@given(lookalikes | values | json_values.map(encode_value))
@example("[" * 60 + "]" * 60)
@example("9" * 5_000)
@example("1e999")
@example(r'["\ud800"]')
@example('{"a":1,"a":2}')
def test_any_text_survives_being_copied_and_typed(text) -> None:
    assert encode_value(decode_value(text)) == text
    command = Cas("[x", text, text)
    assert parse_command(format_command(command)) == command


@pytest.mark.parametrize(
    "word, value",
    [
        *((word, word) for word in ("3.10", "007", "1e3", "-0", "+1", "NaN", "True")),
        ("12", 12),
        ('"12"', "12"),
        ("-0.0", -0.0),
        ("1e16", 1e16),  # saved runs depend on how exponents are written
        ("1e-7", 1e-7),
        ("null", None),
        ('"[1]"', "[1]"),
        ('{"a b": [1.50, true]}', {"a b": [1.5, True]}),
    ],
)
def test_the_value_of_a_typed_word(word, value) -> None:
    text = parse_command(f"SET x {word}").value
    assert repr(decode_value(text)) == repr(value)
    assert parse_shell_value(word) == text


@pytest.mark.parametrize("word", ["['a']", "[1", "[1]x", "[1] 2", "[NaN]", '{"a": True}'])
def test_a_mistyped_list_or_dict_is_refused(word) -> None:
    with pytest.raises(CommandError):
        parse_command(f"SET x {word}")
    with pytest.raises(CommandError):
        parse_shell_value(word)


@pytest.mark.parametrize(
    "before, command, ok, after",
    [
        (1, Append("x", "2"), True, "12"),
        ("1", Append("x", '"2"'), True, "12"),
        ("1", Append("x", "a"), True, "1a"),
        ("nu", Append("x", "ll"), True, "null"),
        ([1], Append("x", ""), True, "[1]"),
        ([{"a": 1, "b": 2}], Cas("x", '[{"b":2,"a":1}]', "0"), True, 0),
        ([1, 2], Cas("x", "[2,1]", "0"), False, [1, 2]),
        (None, Cas("x", "null", "0"), True, 0),
        (None, Cas("x", None, "0"), False, None),
        *((1, Cas("x", other, "0"), False, 1) for other in ("1.0", "true", '"1"')),
    ],
)
def test_append_and_cas_in_the_store_and_in_the_model(before, command, ok, after) -> None:
    store = {"x": encode_value(before)}
    assert expected_effect(command, store["x"]) == Effect(ok, encode_value(after))
    assert execute(store, command).ok is ok
    assert store["x"] == encode_value(after)


def test_the_screen_quotes_only_strings_even_if_it_shortens_them() -> None:
    assert cell_text(parse_command('CAS x 12 "12"')) == ("x: ", '12→"12"')
    for value in (12, 10**50, list(range(50))):
        assert '"' not in command_text(Set("x", encode_value(value)))
        assert command_text(Set("x", encode_value(str(value)))).count('"') == 2
