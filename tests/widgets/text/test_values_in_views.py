"""A key or value reads the same in every view, and values that differ look different."""

import json
import re
from html import unescape
from xml.etree import ElementTree as ET

import pytest
from helpers.view_builders import cluster_view, server

from raftcore import Cluster
from raftcore._support.persistent_map import Map
from raftcore.bugs import PLANTED_BUGS
from raftcore.narration import narrate
from raftcore.texts.commands import entry_text, line_text
from raftcore.texts.events import event_text
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Applied
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.values import encode_value
from widgets import LivePlot
from widgets.view_data.shapes import Space
from widgets.views.commands.command_bar import request_state
from widgets.views.log.log_picture import LogPictureLayout
from widgets.views.shapes_svg import shapes_svg
from widgets.views.stores.store_rows import key_row, remark
from widgets.views.stores.store_table import StoreTable
from widgets.views.stores.stores import StoreKeys

LONG = "Lorem ipsum " * 170


def stores_of(view) -> StoreKeys:
    stores = StoreKeys()
    stores.follow(view)
    return stores


def stores_with(*values: str) -> StoreKeys:
    servers = [
        server(f"S{number}", encoded_store=Map({"k": value}))
        for number, value in enumerate(values, 1)
    ]
    return stores_of(cluster_view(*servers))


def text_of(layout) -> str:
    return "".join(ET.fromstring(shapes_svg(layout.picture)).itertext())


@pytest.mark.parametrize(
    "value, text",
    [
        ("$5 (10% off) or $9", '"$5 (10% off) or $9"'),
        ("<b>&amp;", "<b>&amp;"),
        ("", '""'),
        ("1", '"1"'),
        ("山田\u3000太郎", '"山田\u3000太郎"'),
        ('{"a": 1}', """'{"a": 1}'"""),
        ("a\nb", r'"a\nb"'),
        ("a  b", r'"a \u0020b"'),
        ("a\u202eb", r'"a\u202eb"'),
        ({"a": [1, "\xa0"]}, r'{"a": [1, "\u00a0"]}'),
    ],
)
def test_every_view_has_the_same_text(value, text):
    key, key_label = "k\u200b", r'"k\u200b"'
    cluster = Cluster(size=1)
    cluster.client().set(key, value)
    cluster.client().get(key)
    operation = Cluster(size=1).submit(Set(key, encode_value(value)))
    view, trace = cluster.view, cluster.trace
    row = key_row(key, stores_of(view))
    request = request_state(view, view.completed[-1])
    write = next(event for event in trace if isinstance(event, Applied) and event.changed_key)
    narrations = [narrate(trace, position).text for position in range(len(trace) + 1)]
    for content in (
        request["command"] + request["outcome"],
        request["details"],
        repr(operation),
        event_text(write),
        event_text(view.completed[-1]),
        "".join(narrations),
        "".join(line_text(view.servers["S1"].log[write.index].command)),
        text_of(LogPictureLayout(view, Space(900, 11, 8))),
        text_of(StoreTable(stores_of(view), Space(500, 11, 8))),
        unescape(cluster.servers["S1"].log._repr_html_()),
    ):
        assert text in content
        assert key_label in content
    assert (row["label"], row["values"][0]["label"]) == (key_label, text)


def test_jupyter_is_told_not_to_typeset_a_log():
    cluster = Cluster(size=1)
    cluster.client().set("price", "$5 or $9")
    output = ET.fromstring(f"<div>{cluster.servers['S1'].log._repr_html_()}</div>")
    (table,) = (child for child in output if "$5 or $9" in "".join(child.itertext()))
    assert "mathjax_ignore" in table.get("class", "").split()


@pytest.mark.parametrize("length", [0, 30, 55, 100, 2_000])
def test_long_values_show_where_they_differ(length):
    marks = ["§", "¶", "¤"]
    values = [LONG[:length] + mark + LONG for mark in marks]
    stores = stores_with(*values)
    picture = text_of(StoreTable(stores, Space(230, 11, 4)))
    row = key_row("k", stores)
    for mark, number in zip(marks, row["cells"], strict=True):
        value = row["values"][number]
        assert mark in "".join(value["parts"])[:80]
        assert mark in value["detail"]
        assert mark in picture
    assert len({entry_text(Entry(1, Set("k", value))) for value in values}) == 3


FLIGHT = {"to": "Lisbon", "gate": "A4", "crew": {"pilot": "Ada", "size": 1}}


@pytest.mark.parametrize(
    "change, briefs",
    [
        ({"gate": "B19"}, ["gate: A4, …", "gate: B19, …"]),
        ({"late": None}, ["late: not set, …", "late: null, …"]),
        ({"crew": {"pilot": "Ada", "size": True}}, ["crew.size: 1, …", "crew.size: true, …"]),
        ({"crew": {"pilot": "Ada", "size": "1"}}, ["crew.size: 1, …", 'crew.size: "1", …']),
    ],
)
def test_long_dicts_show_their_differing_fields(change, briefs):
    stores = stores_with(encode_value(FLIGHT), encode_value(FLIGHT | change))
    values = key_row("k", stores)["values"]
    assert ["".join(value["brief_parts"]) for value in values] == briefs
    assert all("Lisbon" in value["detail"] for value in values)
    texts = StoreTable(stores, Space(500, 11, 8)).picture.texts
    assert set(briefs) <= {"".join(part for part, _ in text.parts) for text in texts}


@pytest.mark.parametrize("other", [{}, [1], "text", "{text"])
def test_a_record_beside_another_kind_of_value_keeps_all_its_fields(other):
    record, value = key_row("k", stores_with(encode_value(FLIGHT), encode_value(other)))["values"]
    assert "".join(record["brief_parts"]) == "to: Lisbon, gate: A4, crew.pilot: Ada, crew.size: 1"
    assert "".join(value["brief_parts"]) == value["label"]


@pytest.mark.parametrize("other", [dict(reversed(FLIGHT.items())), json.dumps(FLIGHT)])
def test_different_records_with_equal_fields_stay_whole(other):
    row = key_row("k", stores_with(encode_value(FLIGHT), encode_value(other)))
    assert all("".join(value["parts"]) == value["label"] for value in row["values"])
    assert not any(value["brief_parts"] for value in row["values"])


def test_json_text_shows_its_differing_fields_like_a_dict():
    texts = [json.dumps(FLIGHT), json.dumps(FLIGHT | {"gate": "B19"})]
    values = key_row("k", stores_with(*map(encode_value, texts)))["values"]
    assert ["".join(value["brief_parts"]) for value in values] == ["gate: A4, …", "gate: B19, …"]


URL = "https://hooks.example.org/teams/{}/v2/incoming"
CART = ["milk", "coffee", "rye bread", "green tea"] * 5


@pytest.mark.parametrize(
    "old, new, bold_words",
    [
        (URL.format("billing"), URL.format("payments"), [["billing"], ["payments"]]),
        ("meet in room 4 at ten", "meet in room 12 at nine", [["4", "ten"], ["12", "nine"]]),
        ("it is 21.5 degrees", "it is -21.5 degrees", [["21.5"], ["-21.5"]]),
        ("東京は明日晴れでしょう", "東京は明日雨でしょう", [["晴れ"], ["雨"]]),
        ("pay the rent", "pay the rent today", [[], ["today"]]),
    ],
)
def test_the_differing_words_are_bold_in_the_lab_and_in_pictures(old, new, bold_words):
    stores = stores_with(old, new)
    values = key_row("k", stores)["values"]
    assert [" ".join(value["parts"][1::2]).split() for value in values] == bold_words
    texts = StoreTable(stores, Space(900, 11, 8)).picture.texts
    drawn_words = [part.strip() for text in texts for part, is_bold in text.parts if is_bold]
    assert drawn_words == [word for words in bold_words for word in words]


@pytest.mark.parametrize("place", range(len(CART) + 1))
def test_a_long_list_is_shortened_between_its_items(place):
    longer_cart = [*CART[:place], "jam", *CART[place:]]
    values = key_row("k", stores_with(encode_value(CART), encode_value(longer_cart)))["values"]
    for value in values:
        items = "".join(value["parts"]).strip("[]").split(", ")
        assert {item.strip('"') for item in items} <= {*longer_cart, "…"}
    assert "".join(values[1]["parts"]).index("jam") < 90


def test_similar_values_differ_visibly_beside_an_unrelated_one():
    values = [encode_value(cart) for cart in ([], [*CART * 3, "jam"], [*CART * 3, "rum"])]
    stores = stores_with(*values)
    row = key_row("k", stores)
    picture = text_of(StoreTable(stores, Space(360, 11, 8)))
    for word, number in zip(["jam", "rum"], row["cells"][1:], strict=True):
        assert word in "".join(row["values"][number]["parts"])[:100]
        assert word in picture


def test_a_value_that_all_servers_have_is_not_bold():
    texts = StoreTable(stores_with("Oslo", "Oslo"), Space(500, 11, 8)).picture.texts
    assert not any(text.strong for text in texts)


def test_the_details_tell_letters_apart_that_look_alike():
    row = key_row("k", stores_with("pay", "p\N{CYRILLIC SMALL LETTER A}y"))
    assert "U+0430" in row["values"][1]["detail"]


def test_a_live_plot_has_the_ends_of_long_values_in_its_text_and_hover():
    cluster = Cluster(size=3, seed=7)
    cluster.client().set("k", LONG + "OLDEND")
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    cluster.client().set("k", LONG + "NEWEND")
    plot = LivePlot(cluster, "kv_store", keys=["k"])
    boxes, *_, texts = plot.figure.data
    for content in ("".join(boxes.hovertext), "".join(texts.text)):
        assert "OLDEND" in content
        assert "NEWEND" in content
    plot.close()


def test_no_server_is_blamed_if_stores_differ_after_the_same_entries():
    stores = stores_with("++", "++", "+")
    assert len(set(stores.standings.values())) == 1
    assert all(name in remark(stores) for name in stores.standings)


def test_a_snapshot_without_sessions_marks_both_stores():
    cluster = PLANTED_BUGS["29"].reproduce()
    cluster.run_for(500)
    stores = stores_of(cluster.view)
    values = stores.values_of("x")
    assert len({values[name] for name in stores.servers_in("diverged")}) == 2


@pytest.mark.parametrize("odd", range(5))
def test_equal_stores_are_not_said_to_differ_from_each_other(odd: int):
    stores = stores_with(*("+" if place == odd else "++" for place in range(5)))
    sides = [re.findall(r"S\d", side) for side in remark(stores).split("differ")]
    assert sorted(map(len, sides)) == [1, 4]
    assert [f"S{odd + 1}"] in sides
