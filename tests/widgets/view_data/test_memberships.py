"""The configurations that a timeline shows."""

from math import inf

from raftcore import Config
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.events import ConfigurationChanged, RoleChanged
from raftcore.vocabulary.membership import Configuration
from widgets.view_data.series import TimelineSeries

OLD = Configuration(("S1", "S2", "S3"))
JOINT = Configuration(("S1", "S2", "S3"), ("S3", "S4"))
NEW = Configuration(("S3", "S4"))


def series_of(*events) -> TimelineSeries:
    series = TimelineSeries(["S1", "S2", "S3"], Config())
    for event in (
        *[ConfigurationChanged(0.0, name, 0, OLD) for name in ("S1", "S2", "S3")],
        *events,
    ):
        series.absorb(event)
    return series


def bands(series: TimelineSeries) -> list[tuple[float, float, Configuration]]:
    return [(band.begin_ms, band.end_ms, band.configuration) for band in series.memberships.bands()]


def test_a_change_goes_from_one_configuration_through_a_joint_one_to_the_next():
    series = series_of(
        RoleChanged(10.0, "S1", LEADER, 1),
        ConfigurationChanged(100.0, "S1", 5, JOINT),
        ConfigurationChanged(120.0, "S2", 5, JOINT),
        ConfigurationChanged(200.0, "S1", 6, NEW),
        ConfigurationChanged(220.0, "S2", 6, NEW),
    )
    assert bands(series) == [(0.0, 100.0, OLD), (100.0, 200.0, JOINT), (200.0, inf, NEW)]


def test_a_new_leader_that_does_not_know_the_latest_configuration_brings_the_older_one_back():
    series = series_of(
        RoleChanged(10.0, "S1", LEADER, 1),
        ConfigurationChanged(100.0, "S1", 5, JOINT),
        RoleChanged(150.0, "S2", LEADER, 2),
        ConfigurationChanged(170.0, "S1", 0, OLD),
    )
    assert bands(series) == [(0.0, 100.0, OLD), (100.0, 150.0, JOINT), (150.0, inf, OLD)]
