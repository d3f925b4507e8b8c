"""A cluster and a view are shown in a notebook as a sentence and a picture."""

from types import SimpleNamespace
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from IPython.core.formatters import DisplayFormatter

from raftcore import Cluster
from widgets import rich_display
from widgets.jupyter import cell_outputs

Outputs = list[dict[str, str]]


@pytest.fixture
def shown(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Returns the outputs of a cell that ends with this."""
    formatter, outputs = DisplayFormatter(), Outputs()
    monkeypatch.setattr(
        rich_display, "get_ipython", lambda: SimpleNamespace(display_formatter=formatter)
    )
    monkeypatch.setattr(rich_display, "display", lambda data, **_: outputs.append(data))
    monkeypatch.setattr(cell_outputs, "has_kernel", lambda: True)
    rich_display.register_pictures()

    def show(last: object) -> Outputs:
        outputs.clear()
        assert formatter.format(last) == ({}, {}), "IPython would show it a second time"
        return outputs

    return show


def test_the_picture_has_the_servers_and_the_ends_of_their_logs(shown: Any):
    cluster = Cluster(size=3, seed=7)
    for value in "abcdefghijkl":
        cluster.client("C1").set("x", value)
    cluster.crash("S2")
    for last in (cluster, cluster.recording.view, cluster.view):
        sentence, picture = shown(last)
        assert sentence == {"text/plain": picture["text/plain"]}, (
            "a collapsed output shows the first one"
        )
        assert sentence["text/plain"].startswith(
            f"{cluster.now_ms:,.0f} ms: {cluster.leader} leads term 1"
        )
        words = list(ET.fromstring(picture["image/svg+xml"]).itertext())
        assert {"S1", "S2", "S3", "down"} <= set(words)
        assert "SET x l" in "".join(words)
        assert "a" not in words


def test_a_cluster_without_a_trace_has_no_picture(shown: Any):
    (output,) = shown(Cluster(size=3, trace=False))
    assert set(output) == {"text/plain"}


def test_a_cluster_with_a_violation_does_not_look_healthy(shown: Any):
    def not_negative(store):
        return store["ada"] >= 0

    cluster = Cluster(size=3, invariants=[not_negative])
    assert "violations" not in repr(cluster)
    cluster.client().set("ada", -1)
    assert "violations" in repr(cluster)
    assert "not_negative" in shown(cluster)[-1]["text/plain"]
