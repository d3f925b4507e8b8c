"""Commands as text: parsing, formatting and errors."""

import numpy as np
import pytest
from helpers.mentions import Mentions
from helpers.strategies import commands, keys, values
from hypothesis import given

from raftcore.errors import CommandError
from raftcore.statemachine.command_text import format_command, parse_command, parse_commands
from raftcore.vocabulary.commands import (
    MAX_KEY_BYTES,
    MAX_VALUE_BYTES,
    Append,
    Cas,
    Command,
    Delete,
    Get,
    OpenSession,
    ReadMode,
    Set,
)
from raftcore.vocabulary.validation import check_command

FULL = "v" * MAX_VALUE_BYTES


# ---- syntax


@pytest.mark.parametrize(
    "text,command",
    [
        ("SET x 1", Set("x", "1")),
        ("set  x\t1 ", Set("x", "1")),
        (" Get x", Get("x")),
        ("GET x LOG", Get("x", ReadMode.LOG)),
        ("get x read_index", Get("x", ReadMode.READ_INDEX)),
        ("GET x Lease", Get("x", ReadMode.LEASE)),
        ("GET stale STALE", Get("stale", ReadMode.STALE)),
        ("GET LOG", Get("LOG")),
        ("DELETE x", Delete("x")),
        ("del x", Delete("x")),
        ("APPEND x abc", Append("x", "abc")),
        ("CAS ABSENT ABSENT ABSENT", Cas("ABSENT", None, "ABSENT")),
        ('CAS x "ABSENT" 2', Cas("x", "ABSENT", "2")),
        ("CAS x 1 2", Cas("x", "1", "2")),
        ('SET "a key" "a value"', Set("a key", "a value")),
        ("SET 'a key' 'it's here'", Set("a key", "it's here")),
        ("SET x it's", Set("x", "it's")),
        ("SET 'tis 'twas", Set("'tis", "'twas")),
        ("SET x #1", Set("x", "#1")),
        ("SET x <script>alert('1')</script>", Set("x", "<script>alert('1')</script>")),
        (r"SET x C:\temp\new", Set("x", r"C:\temp\new")),
        (r"SET x 'C:\temp new'", Set("x", r"C:\temp new")),
        (r'SET x "say \"hi\"\n\u00e9"', Set("x", 'say "hi"\né')),
        ('SET x 5"', Set("x", '5"')),
        ("SET x a;b&c|$d`e`", Set("x", "a;b&c|$d`e`")),
        ('SET x ""', Set("x", "")),
        ("SET x ''", Set("x", "")),
        ('SET x "two\nlines"', Set("x", "two\nlines")),
        ("SET x 'two\nlines'", Set("x", "two\nlines")),
        ("SET set get", Set("set", "get")),
    ],
)
def test_typed_commands_are_parsed(text: str, command: Command) -> None:
    assert parse_command(text) == command


@pytest.mark.slow
@given(commands(keys, values))
def test_formatted_command_parses_to_itself(command: Command) -> None:
    assert parse_command(format_command(command)) == command


@pytest.mark.parametrize(
    "command,text",
    [
        (Set("x", "1"), "SET x 1"),
        (Get("x"), "GET x"),
        (Get("a b", ReadMode.READ_INDEX), 'GET "a b" READ_INDEX'),
        (OpenSession(), "OPEN SESSION"),
        (Delete("x"), "DELETE x"),
        (Append("x", "it's"), "APPEND x it's"),
        (Cas("x", "ABSENT", "2"), 'CAS x "ABSENT" 2'),
        (Cas("x", "", "a b"), 'CAS x "" "a b"'),
        (Set("'x'", '"é"\n'), 'SET "\'x\'" "\\"é\\"\\n"'),
    ],
)
def test_command_is_formatted_as_typed(command: Command, text: str) -> None:
    assert format_command(command) == text


ALL = "SET x 1, GET x, DELETE x, APPEND x abc, CAS x 1 2"
READS = "GET x or GET x LOG | READ_INDEX | LEASE | STALE"


@pytest.mark.parametrize(
    "text,message",
    [
        ("", f"type a command: {ALL}"),
        (" \n", f"type a command: {ALL}"),
        ("PUT x 1", f"no command 'PUT' … {ALL}"),
        ("SET", "SET needs … value … SET x 1"),
        ("SET x", "SET needs … value … SET x 1"),
        ("get", f"GET needs a key: {READS}"),
        (
            "GET x y z",
            f"GET needs … {READS} … 3 words … quotes",
        ),
        (
            "GET x fast",
            f"read mode 'fast' … {READS} … quotes",
        ),
        ("OPEN SESSION", f"no command 'OPEN' … {ALL}"),
        ("DEL", "DELETE needs a key: DELETE x"),
        ("APPEND x", "APPEND needs … APPEND x abc"),
        ("CAS x 1", "CAS needs … CAS x 1 2"),
        (
            "SET x two words",
            ("SET needs … SET x 1 … 3 words … quotes"),
        ),
        (
            'SET x "open',
            'quotes … "open; … \\"',
        ),
        (
            'SET x "a"b',
            'quotes … "a"b; … \\"',
        ),
        (
            r'SET x "C:\temp\d"',
            r'"C:\temp\d" … escape … \\ for a backslash',
        ),
        ('SET "" 1', "key is empty … SET x 1"),
        (r'SET x "a\ud800"', "value … character 2 … surrogate"),
    ],
)
def test_parse_error_shows_the_syntax(text: str, message: str) -> None:
    with pytest.raises(CommandError) as caught:
        parse_command(text)
    assert str(caught.value) == Mentions(message)


# ---- limits


@pytest.mark.parametrize(
    "command",
    [
        Set("k" * MAX_KEY_BYTES, FULL),
        Set("é" * (MAX_KEY_BYTES // 2), "é" * (MAX_VALUE_BYTES // 2)),
        Cas("x", FULL, FULL),
        Append("x", ""),
    ],
)
def test_a_command_of_the_largest_size_is_accepted(command: Command) -> None:
    assert check_command(command) == command


@pytest.mark.parametrize(
    "command,message",
    [
        (Set("", "1"), "key is empty … SET x 1"),
        (Delete(""), "key is empty … DELETE x"),
        (Get("k" * 257), "key … 257 bytes … 256"),
        (Get("é" * 129), "key … 258 bytes … 256"),
        (Set("x", FULL + "v"), "the value … 1,048,577 bytes … 1,048,576"),
        (
            Append("x", "é" * (MAX_VALUE_BYTES // 2) + "v"),
            "the value … 1,048,577 bytes … 1,048,576",
        ),
        (
            Cas("x", FULL + "v", "1"),
            "expected value … 1,048,577 bytes … 1,048,576",
        ),
        (Set("x", 1), "value 1 … text … '1'"),
        (Set("x", np.int64(1)), "value np.int64(1) … text … '1'"),
        (Get(None), "key None … text … 'None'"),
        (
            Get("x", "stale"),
            ("'stale' … read mode … ReadMode.LOG … ReadMode.STALE … None"),
        ),
        (
            OpenSession(),
            ("client … session … command"),
        ),
        (Set("x", "a\ud800"), "value … character 2 … surrogate"),
    ],
)
def test_oversized_command_is_refused_with_the_limit(command: Command, message: str) -> None:
    with pytest.raises(CommandError) as caught:
        check_command(command)
    assert str(caught.value) == Mentions(message)


@pytest.mark.parametrize(
    "word, value",
    [
        ("“New York”", "New York"),
        ("“Paris”", "Paris"),
        ("„Bad Ems“", "Bad Ems"),
        ("‘St John’s Wood’", "St John’s Wood"),
        ("‘s-Hertogenbosch", "‘s-Hertogenbosch"),
        ('"“Paris”"', "“Paris”"),
    ],
)
def test_curly_quotes_are_quotes(word: str, value: str) -> None:
    command = parse_command(f"SET city {word}")
    assert command == Set("city", value)
    assert parse_command(format_command(command)) == command


def test_a_curly_quote_that_is_not_closed_is_shown() -> None:
    with pytest.raises(CommandError, match=r"close.*“New York"):
        parse_command("SET city “New York")


@pytest.mark.parametrize("value", [None, 42, b"GET x", ["GET", "x"]])
def test_a_value_that_is_not_text_is_refused_with_an_example(value: object) -> None:
    with pytest.raises(CommandError) as caught:
        parse_command(value)
    assert str(caught.value) == Mentions(f"{value!r} … SET")


def test_a_list_may_mix_texts_and_commands() -> None:
    assert parse_commands("commands", ["SET x 1", Get("x")], ()) == (Set("x", "1"), Get("x"))


@pytest.mark.parametrize("word", ["absent", "Absent", "aBSENT"])
def test_a_bare_absent_in_other_case_is_refused_only_as_the_expected_value(word: str) -> None:
    with pytest.raises(CommandError, match=f'write ABSENT .* "{word}"'):
        parse_command(f"cas x {word} 1")
    command = parse_command(f'cas {word} "{word}" {word}')
    assert command == Cas(word, word, word)
    assert parse_command(format_command(command)) == command
