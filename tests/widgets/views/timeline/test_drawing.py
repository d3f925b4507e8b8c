"""The shapes of a timeline, and its static picture."""

import pytest

from raftcore import Config
from raftcore.vocabulary.basic_types import LEADER, Role
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import (
    Committed,
    Completed,
    ConfigurationChanged,
    Crashed,
    Event,
    Invoked,
    Paused,
    RoleChanged,
    SnapshotInstalled,
    SnapshotTaken,
    TransferStarted,
)
from raftcore.vocabulary.membership import Configuration
from widgets.view_data.series import TimelineSeries
from widgets.views.timeline.drawing import GLYPHS, LOOKS, Bar, Drawing, draw

ELECTION = (
    RoleChanged(100.0, "S1", Role.CANDIDATE, 1),
    RoleChanged(105.0, "S2", Role.FOLLOWER, 1),
    RoleChanged(110.0, "S1", LEADER, 1),
)


def drawn(*events: Event) -> Drawing:
    series = TimelineSeries(["S1", "S2", "S3"], Config())
    for event in events:
        series.absorb(event)
    return draw(series)


def bars_of(drawing: Drawing, server: str) -> list[Bar]:
    return [bar for bar in drawing.bars if bar.title.startswith(f"{server} ")]


def test_a_bar_has_the_colour_of_its_term_and_the_height_of_its_role():
    follower, candidate, leader = bars_of(drawn(*ELECTION), "S1")
    assert [(bar.begin_ms, bar.end_ms, bar.term) for bar in (follower, candidate, leader)] == [
        (0, 100, 0),
        (100, 110, 1),
        (110, None, 1),
    ]
    assert (follower.look, candidate.look, leader.look) == ("follower", "candidate", "leader")
    assert follower.height < leader.height
    assert leader.labels == ("leader · term 1", "term 1", "1")


def test_a_paused_and_a_crashed_server_say_so():
    paused = bars_of(drawn(*ELECTION, Paused(300.0, "S1")), "S1")[-1]
    assert (paused.look, paused.labels, paused.title) == (
        "paused",
        ("paused · leader · term 1", "paused"),
        "S1 paused · leader · term 1\nsince 300 ms",
    )
    crashed = drawn(*ELECTION, Crashed(300.0, "S1"))
    assert bars_of(crashed, "S1")[-1].labels == ("down",)
    assert [(point.glyph, point.at_ms) for point in crashed.points] == [("cross", 300.0)]


def test_each_outcome_of_an_operation_has_a_glyph_of_its_own():
    events: list[Event] = [Invoked(900.0, "C1", 9, Set("x", "1"))]
    for number, ok in enumerate((True, False, None)):
        events += [
            Invoked(100.0 * number, "C1", number, Set("x", "1")),
            Completed(100.0 * number + 50, "C1", number, Set("x", "1"), ok, None, 4, 1, 50.0),
        ]
    points = drawn(*events).points
    assert len({(point.look, point.glyph) for point in points}) == 4
    assert [point.at_ms for point in points] == [50, 150, 250, 900]


def test_configurations_snapshots_and_transfers_are_shown():
    old, joint = Configuration(("S1", "S2", "S3")), Configuration(("S1", "S2", "S3"), ("S3", "S4"))
    drawing = drawn(
        ConfigurationChanged(0.0, "S1", 0, old),
        ConfigurationChanged(100.0, "S1", 5, joint),
        SnapshotTaken(50.0, "S1", 1_000, 2, 99),
        SnapshotInstalled(60.0, "S3", 1_000, 2, False, b""),
        TransferStarted(70.0, "S1", "S2", 300.0),
    )
    assert [(bar.look, bar.labels) for bar in drawing.bars if bar.look in ("voters", "joint")] == [
        ("voters", ("voters 1–3",)),
        ("joint", ("1–3→3 4",)),
    ]
    assert [point.glyph for point in drawing.points] == [
        "square",
        "triangle-down",
        "triangle-right",
    ]
    assert "S1 took a snapshot up to 1,000" in drawing.points[0].title


@pytest.fixture
def busy() -> Drawing:
    return drawn(
        *ELECTION,
        Invoked(120.0, "<b>C1</b>", 1, Set("<script>", "1")),
        Committed(150.0, "S1", 3),
        Paused(160.0, "S2"),
        Crashed(170.0, "S3"),
        ConfigurationChanged(180.0, "S1", 0, Configuration(("S1",), ("S2",))),
    )


def test_voters_are_shown_once_they_have_changed():
    first = ConfigurationChanged(0.0, "S1", 0, Configuration(("S1", "S2", "S3")))
    assert "voters" not in dict(drawn(first).lanes)
    assert "voters" in dict(
        drawn(first, ConfigurationChanged(100.0, "S1", 5, Configuration(("S1", "S2")))).lanes
    )


@pytest.mark.parametrize("servers", [3, 5])
def test_the_timeline_of_five_servers_is_low(servers: int):
    assert (
        draw(TimelineSeries([f"S{number}" for number in range(1, servers + 1)], Config())).height
        <= 106
    )


def test_clients_have_a_lane_once_one_has_sent_a_command():
    quiet, asked = drawn(*ELECTION), drawn(*ELECTION, Invoked(120.0, "C1", 1, Set("x", "1")))
    assert "clients" not in dict(quiet.lanes)
    assert "clients" in dict(asked.lanes)
    assert quiet.height == asked.height


def test_each_look_and_glyph_exists(busy: Drawing):
    assert {bar.look for bar in busy.bars} <= set(LOOKS)
    assert {point.glyph for point in busy.points} <= set(GLYPHS)
