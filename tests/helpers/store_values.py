"""Random keys and values such as users have, and what a view of the stores may show of them."""

import json
import re
from itertools import permutations
from random import Random

from raftcore.statemachine.display_text import key_text, value_text
from raftcore.vocabulary.values import decode_value, encode_value

WORDS = ["sensor", "room11", "Kaffee", "WAREHOUSE", "ill", "user@example.org", "shipped-28"]
WIDE_WORDS = ["東京", "晴れのち曇り", "コーヒー", "山田\u3000太郎", "🚀", "🍎🍐"]
LONG_WORDS = ["Donaudampfschifffahrtsgesellschaft", "3f2a9c7e41d08b5566aa90c1e7d2f4b8"]
SHORT_KEY_LENGTH = 5
ABSENT_TEXTS = ("not set", "–")
NUMBER = r"(?<![\w.-])-?\d+(?:\.\d+)?"


def random_text(random: Random) -> str:
    separator = random.choice([" ", "/", "_", ""])
    words = random.choices(random.choice([WORDS, WORDS, WIDE_WORDS, LONG_WORDS]), k=40)
    return separator.join(words)[: random.choice([1, 4, 8, 14, 22, 40, 80, 300])].strip()


def random_key(random: Random) -> str:
    return random_text(random)[:60].strip()


def random_versions(random: Random, count: int) -> list[object]:
    """Successive values of one key. Most differ in only one place, which may be anywhere."""
    numbers = [random.randrange(10**6) for _ in range(random.choice([1, 3, 12, 90]))]
    record = {"item": random_text(random), "owner": random.choice(WORDS), "sizes": numbers[:3]}
    text = random_text(random)
    share = random.random()

    def version(kind: str, number: int) -> object:
        text_place = int(share * len(text))
        list_place = int(share * len(numbers))
        return {
            "number": number,
            "list": [*numbers[:list_place], number, *numbers[list_place:]],
            "text": f"{text[:text_place]}{number}{text[text_place:]}",
            "record": record | {"percent": number},
            "JSON": json.dumps(record | {"percent": number}, ensure_ascii=False),
            "other": random_text(random),
        }[kind]

    kinds = ["number", "list", "text", "record", "JSON", "other"]
    usual_kinds = [random.choice(kinds)] * 30
    return [
        version(random.choice(usual_kinds + kinds), number)
        for number in random.sample([1, 10, 100, 101, 58, 28, 1_000_001], count)
    ]


def shows_key(text: str, pattern: str, key: str, *, is_whole: bool) -> bool:
    """Whether the text is the key, alone or in the pattern that stands above all keys."""
    label = key_text(key, None)
    texts = [text, pattern.replace("…", text.removeprefix("…")), pattern.replace("…", text)]
    is_short = len(label) <= SHORT_KEY_LENGTH
    return label in texts or (
        not (is_whole or is_short) and any(_is_excerpt(it, label) for it in texts)
    )


def shows_value(text: str, value: str) -> bool:
    """Whether the text is the encoded value or its fields, with "…" wherever some is left out.

    Spaces don't count, since a line may end with one.
    """
    whole = value_text(value)
    if _is_excerpt(text, whole):
        is_list = whole.startswith("[")
        return not is_list or set(re.findall(NUMBER, text)) <= set(re.findall(NUMBER, whole))
    # Differing fields may come in any order, and one that the value lacks is named too.
    own_text = re.sub(r"[^\s,]+: not set", "", text).replace(", , ", ", ").strip(", ")
    orders = [", ".join(fields) for fields in permutations(_fields_of(value))]
    # Only the first column may have the name of the field that differs.
    nameless_orders = [order.partition(": ")[2] for order in orders]
    return any(_is_excerpt(own_text, order) for order in [*orders, *nameless_orders])


def _is_excerpt(text: str, whole: str) -> bool:
    pieces = re.split("…+", "".join(text.split()))
    return bool(re.fullmatch(".+".join(map(re.escape, pieces)), "".join(whole.split())))


def _fields_of(value: str) -> list[str]:
    """Such as "plan: pro", for each field of a dict or of JSON text."""
    record = decode_value(value)
    if isinstance(record, str) and record.startswith('{"'):
        record = json.loads(record)
    return _inner_fields(record, "") if isinstance(record, dict) else []


def _inner_fields(record: dict[str, object], prefix: str) -> list[str]:
    fields = []
    for name, value in record.items():
        if isinstance(value, dict) and value:
            fields += _inner_fields(value, f"{prefix}{name}.")
        else:
            fields.append(f"{prefix}{name}: {value_text(encode_value(value))}")
    return fields
