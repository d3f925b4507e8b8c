"""Static pictures for notebooks that are exported or read without a kernel."""

import re
import sys
from itertools import combinations
from random import Random
from xml.etree import ElementTree as ET

import pytest

from raftcore import Cluster
from raftcore.modelcheck import Bounds, ModelPath
from widgets import Lab, ModelExplorer, Ring
from widgets.palette import DARK, LIGHT
from widgets.views.svg import card, desk, size_of


def test_views_display_a_static_picture(monkeypatch):
    laid: list[dict] = []
    for module in (
        "widgets.jupyter.updatable_output",
        "widgets.views.base",
        "widgets.model_explorer",
    ):
        monkeypatch.setattr(sys.modules[module], "display", lambda data, **_: laid.append(data))
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    cluster.crash("S2")
    cluster.run_for(100)
    for screen, words in (
        (Ring(cluster), "down"),
        (ModelExplorer(ModelPath(Bounds())), "all 3 servers run"),
    ):
        laid.clear()
        screen._ipython_display_()
        live, picture = laid
        assert words in "".join(ET.fromstring(picture["image/svg+xml"]).itertext())
        assert live["application/vnd.jupyter.widget-view+json"]["model_id"] == screen.model_id


@pytest.mark.parametrize("character", ["\0", "\x1b", "\ufffe"])
def test_a_snapshot_escapes_characters_that_xml_cannot_contain(character: str):
    cluster = Cluster(size=3)
    cluster.client("C1").set("x", f"a{character}b")
    with Lab(cluster) as lab:
        assert f"a\\u{ord(character):04x}b" in lab.picture().data


@pytest.mark.parametrize("seed", range(10))
def test_each_card_lies_on_the_desk_and_covers_no_other(seed: int):
    random = Random(seed)
    rows = [
        [card("Title", random.uniform(50, 700), random.uniform(0, 400)) for _ in range(count)]
        for count in (2, random.randrange(4), random.randrange(4))
    ]
    svg = desk(*rows, [""])
    width, height = size_of(svg)
    places = []
    groups = ET.fromstring(svg).findall("{*}g")
    for group, own_svg in zip(groups, [own for row in rows for own in row], strict=True):
        left, top = map(float, re.findall(r"[\d.]+", group.attrib["transform"]))
        own_width, own_height = size_of(own_svg)
        assert left + own_width < width
        assert top + own_height < height
        places.append((left, top, left + own_width, top + own_height))
    for (_, _, right, bottom), (next_left, next_top, _, _) in combinations(places, 2):
        assert right < next_left or bottom < next_top


def test_a_picture_replaces_each_colour_of_the_light_theme_in_the_dark():
    cluster = Cluster(seed=2)
    cluster.client().set("x", 1)
    cluster.isolate(cluster.leader)
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        svg = lab._saved_svg(cluster.view)
    dark_colours = dict(zip(LIGHT.all_colours(), DARK.all_colours(), strict=True))
    paints = set(re.findall(r' (fill|stroke)="(#\w+)"', svg))
    assert {("fill", LIGHT.desk), ("fill", LIGHT.panel), ("fill", LIGHT.ink)} <= paints
    for paint, colour in paints:
        if colour in dark_colours:
            assert f'[{paint}="{colour}"]{{{paint}:{dark_colours[colour]}}}' in svg
