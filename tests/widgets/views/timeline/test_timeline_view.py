"""The timeline as a view of a run: what it sends to the browser, and when."""

import json

from helpers.waiting import wait_until

from raftcore import Cluster
from widgets import Timeline
from widgets.play.frame import Frame, LabState
from widgets.views.timeline.timeline import FRAMES_PER_DRAWING


def frame_of(
    cluster: Cluster, number: int, at_ms: float | None = None, playing: bool = False
) -> Frame:
    view = cluster.view if at_ms is None else cluster.trace.view_at(at_ms)
    return Frame(
        view=view,
        trace=cluster.trace,
        end_ms=cluster.now_ms,
        number=number,
        lab=LabState(playing=playing),
    )


def test_shapes_are_sent_when_something_changed_and_the_moment_with_each_frame():
    cluster, timeline = Cluster(size=3, seed=1), Timeline()
    cluster.run_for(1_000)
    timeline.show(frame_of(cluster, 1))
    first = timeline.drawing
    assert [name for name, _ in first["lanes"]] == ["S1", "S2", "S3"]
    assert json.loads(json.dumps(first, allow_nan=False))["begin_ms"] == 0

    timeline.show(frame_of(cluster, 2, at_ms=400))
    assert timeline.drawing is first
    assert (timeline.state["at_ms"], timeline.state["end_ms"]) == (400, 1_000)

    cluster.crash("S1")
    timeline.show(frame_of(cluster, 3))
    assert any(" down" in bar[5] for bar in timeline.drawing["bars"])


def test_while_time_passes_shapes_are_sent_with_some_frames_only():
    cluster, timeline = Cluster(size=3, seed=1), Timeline()
    timeline.show(frame_of(cluster, 1, playing=True))
    first = timeline.drawing
    cluster.crash("S1")
    timeline.show(frame_of(cluster, 2, playing=True))
    assert timeline.drawing is first
    timeline.show(frame_of(cluster, 1 + FRAMES_PER_DRAWING, playing=True))
    assert timeline.drawing is not first


def test_a_timeline_alone_follows_its_run_and_goes_to_a_moment():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    timeline = Timeline(cluster)
    timeline._on_message(timeline, {"type": "GoToTime", "at_ms": 300}, [])
    wait_until(lambda: timeline.state["at_ms"] == 300)
    assert "leader · term 1" in str(timeline.drawing)
    timeline.close()
