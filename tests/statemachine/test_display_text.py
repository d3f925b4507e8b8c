"""The text on the screen determines the value, and has nothing that a browser would hide."""

import json
import re
from random import Random

import pytest
from helpers.strategies import json_values, lookalikes, values
from hypothesis import given
from hypothesis import strategies as st

from raftcore.statemachine.command_text import parse_command
from raftcore.statemachine.display_text import (
    excerpts,
    first_differences,
    value_text,
    whole_command_text,
)
from raftcore.vocabulary.commands import Cas, Set
from raftcore.vocabulary.values import encode_value

MARK = "\N{LEFT-TO-RIGHT MARK}"


@given(st.text(min_size=1, max_size=8), lookalikes | values | json_values.map(encode_value))
def test_typing_what_is_visible_gives_the_same_command(key, value):
    command = Cas(key, value, value)
    text = whole_command_text(command).replace(MARK, "")
    assert text.replace("\N{IDEOGRAPHIC SPACE}", " ").isprintable()
    assert parse_command(re.sub(" +", " ", text)) == command


@pytest.mark.parametrize("character", "\x7f\xad\u0301\u200e\u212a\u3164\ufe0f\U000e0041")
def test_a_character_without_a_look_of_its_own_is_escaped(character):
    assert value_text(f"e{character}").isascii()


@pytest.mark.parametrize("word", ["Zoë", "東京", "हिन्दी", "🚀", r"C:\new"])
def test_an_ordinary_word_is_unchanged(word):
    assert value_text(word) == word


def test_a_number_stays_to_the_right_of_a_hebrew_key():
    assert whole_command_text(Set("שלום", "12")) == f"SET שלום{MARK} 12"


@given(st.sets(st.lists(st.sampled_from(["a", "…", "v" * 200])).map("".join), max_size=4))
def test_the_beginnings_of_excerpts_differ(texts):
    assert len({text[:60] for text in excerpts(tuple(texts), 60)}) == len(texts)


@given(st.text(), st.sampled_from(["", "a", "ac"]), st.sampled_from(["b", "bc"]))
def test_texts_first_differ_after_their_shared_beginning(beginning, end, other_end):
    texts = [beginning + end, beginning + other_end]
    for text in texts:
        assert first_differences(text, texts) == [len(beginning)]


@pytest.mark.parametrize("seed", range(5))
def test_a_cut_list_has_only_whole_numbers_and_a_whole_one_no_ellipsis(seed: int):
    random = Random(seed)
    numbers = [random.choice([1, -1, 0.5]) * random.randrange(10**size) for size in range(1, 9)]
    random.shuffle(numbers)
    whole = json.dumps(numbers)
    for limit in range(2, len(whole) + 2):
        text = value_text(encode_value(numbers), limit)
        assert len(text) <= limit
        assert text.endswith("…") == (limit < len(whole))
        assert set(re.findall(r"[-\d.]+", text)) <= set(map(str, numbers))


@pytest.mark.parametrize(
    "string, text",
    [
        ("山田\u3000太郎", '"山田\u3000太郎"'),
        ("a\u3000\u3000b", '"a\u3000\\u3000b"'),
        ('{"paid": true}', """'{"paid": true}'"""),
        ('["it\'s"]', r'''"[\"it's\"]"'''),
    ],
)
def test_a_string_has_no_needless_escapes_and_can_be_typed(string: str, text: str):
    assert value_text(encode_value(string)) == text
    assert parse_command(f"SET k {text}") == Set("k", encode_value(string))
