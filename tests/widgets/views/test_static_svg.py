"""Static pictures for notebooks that are exported or read without a kernel."""

import sys
from xml.etree import ElementTree as ET

import pytest

from raftcore import Cluster
from raftcore.modelcheck import Bounds, ModelPath
from widgets import Lab, ModelExplorer, Ring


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
