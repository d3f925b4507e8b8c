"""Whatever the keys, the values and the width, a picture of the stores cuts nothing in silence."""

from random import Random

import pytest
from helpers.seeds import seeds
from helpers.store_values import random_key, random_versions, shows_value
from helpers.view_builders import cluster_view, server

from raftcore._support.persistent_map import Map
from raftcore.statemachine.display_text import key_text
from raftcore.vocabulary.values import encode_value
from widgets.view_data.shapes import Box, Picture, Space
from widgets.views.stores.store_table import StoreTable
from widgets.views.stores.stores import StoreKeys


def text_in(box: Box, picture: Picture) -> str:
    """The lines that begin in the box, without names of servers and notes, which are grey."""
    return "".join(
        part
        for text in picture.texts
        if 0 <= text.x - box.left < box.width and 0 <= text.y - box.top < box.height
        for part, _ in text.parts
        if text.colour != "soft"
    )


@pytest.mark.parametrize("seed", seeds(10, weekly=100))
def test_a_key_is_whole_and_its_values_are_true_and_look_different(seed: int):
    random = Random(seed)
    for _ in range(30):
        key = random_key(random)
        values = list(
            dict.fromkeys(map(encode_value, random_versions(random, random.randint(1, 4))))
        )
        servers = [
            server(f"S{number}", encoded_store=Map({key: value, "z": "1"}))
            for number, value in enumerate(values, 1)
        ]
        stores = StoreKeys()
        stores.follow(cluster_view(*servers))
        space = Space(random.randint(230, 760), 11, random.randint(4, 14))
        layout = StoreTable(stores, space)
        if key not in layout.keys:
            layout = StoreTable(stores, space, [key])
        picture = layout.picture
        cells = [box for box in picture.boxes if box.hover not in ("", "1") or box.hover in values]
        texts = [text for box in cells if (text := text_in(box, picture))]
        written = "".join(part for text in picture.texts for part, _ in text.parts)
        assert key_text(key, None) in written
        assert len(set(texts) - {"1"}) == len(set(values) - {"1"}), (values, texts)
        for text in set(texts) - {"1"}:
            assert any(shows_value(text, value) for value in values), (text, values)
            assert len(text) >= 10 or "…" not in text
