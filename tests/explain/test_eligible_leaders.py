"""Which servers count as healthy, and which can lead."""

from typing import Any

import pytest
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config
from raftcore.explain.eligible_leaders import (
    all_healthy,
    eligible_leaders,
    has_faultless_link,
    has_reliable_network,
    is_healthy,
    may_lead_badly,
    with_fastest_clock,
)
from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

CONFIG = PRODUCTION
HEALTHY = Link(CONFIG.delay_ms)


@pytest.mark.parametrize(
    "fault",
    [{"sync_fails": True}, {"loses_writes": True}, {"sync_ms": 2.0}, {"capacity_bytes": 1 << 30}],
)
def test_server_with_any_disk_fault_is_not_healthy(fault: dict[str, Any]) -> None:
    cluster = Cluster(3)
    cluster.set_disk("S1", **fault)
    assert [is_healthy(server, cluster.config) for server in cluster.view.servers.values()] == [
        False,
        True,
        True,
    ]
    cluster.set_disk("S2", sync_ms=0.5)
    assert is_healthy(cluster.view.servers["S2"], cluster.config)


@pytest.mark.parametrize("fault", [{"up": False}, {"loss": 0.1}, {"delay_ms": (10.0, 21.0)}])
def test_faulty_link_counts_in_both_directions(fault: dict[str, Any]) -> None:
    servers = server("S1"), server("S2"), server("S3")
    links = {
        ("S1", "S2"): replace(HEALTHY, **fault),
        ("S2", "S3"): replace(HEALTHY, delay_ms=(0.0, 20.0)),
    }
    view = cluster_view(*servers, links=links)
    assert [
        has_faultless_link(view, CONFIG, *pair)
        for pair in (("S1", "S2"), ("S2", "S1"), ("S2", "S3"), ("S1", "S3"))
    ] == [
        False,
        False,
        True,
        True,
    ]
    assert not all_healthy(view, CONFIG)
    assert all_healthy(cluster_view(*servers, links={("S2", "S3"): HEALTHY}), CONFIG)


def log(*terms: int) -> tuple[Entry, ...]:
    return tuple(map(Entry, terms))


JOINT = Configuration(("S1", "S2", "S3"), ("S3", "S4", "S5"))


@pytest.mark.parametrize(
    "servers, eligible",
    [
        (
            [
                server("S1", entries=log(1, 1)),
                server("S2", entries=log(1, 1)),
                server("S3", entries=log(1)),
            ],
            ("S1", "S2"),
        ),
        (
            [
                server("S1", entries=log(1)),
                server("S2", entries=log(1, 1)),
                server("S3", entries=log(1, 1)),
            ],
            ("S2", "S3"),
        ),
        (
            [
                server("S1", entries=log(1), role=LEADER),
                server("S2", entries=log(1, 1)),
                server("S3", entries=log(1, 1)),
            ],
            ("S1", "S2", "S3"),
        ),
        ([server("S1"), server("S2"), server("S3", clock_rate=1.1)], ("S1", "S2")),
        (
            [
                server("S1"),
                server("S2", disk=DiskState(sync_ms=1)),
                server("S3", disk=DiskState(sync_ms=9)),
            ],
            ("S1", "S2"),
        ),
        ([server("S1"), server("S2", alive=False), server("S3", paused=True)], ()),
        (
            [server(f"S{number}", configuration=JOINT) for number in range(1, 6)],
            ("S1", "S2", "S3", "S4", "S5"),
        ),
        (
            [server(f"S{number}", configuration=JOINT, alive=number < 4) for number in range(1, 6)],
            (),
        ),
        (
            [
                server(f"S{number}", configuration=Configuration(("S1", "S2"), (), ("S3",)))
                for number in range(1, 4)
            ],
            ("S1", "S2"),
        ),
    ],
    ids=[
        "logs",
        "log behind",
        "leader with its log behind",
        "clock",
        "disk",
        "one runs",
        "joint",
        "joint with one majority",
        "learner",
    ],
)
def test_eligible_leaders_have_the_votes_of_a_quorum(
    servers: list[ServerView], eligible: tuple[str, ...]
) -> None:
    assert eligible_leaders(cluster_view(*servers), CONFIG) == eligible


def test_network_must_be_fast_and_lose_nothing() -> None:
    assert has_reliable_network(Config())
    assert not has_reliable_network(Config(loss=0.01))
    assert not has_reliable_network(Config(delay_ms=(10, 100)))
    assert not has_reliable_network(Config(election_timeout_ms=(150, 192))), (
        "in a joint configuration, votes may be split for ever"
    )
    assert has_reliable_network(Config(election_timeout_ms=(150, 193)))


@pytest.mark.parametrize(
    "rate, timeouts_ms", [(0.5, (150, 300)), (2, (75, 150)), (3, None), (10, None)]
)
def test_timeouts_are_those_of_the_fastest_running_clock(
    rate: float, timeouts_ms: tuple[float, float] | None
) -> None:
    cluster = Cluster(
        3, config=replace(PRODUCTION, election_timeout_ms=(150, 300), heartbeat_ms=50)
    )
    cluster.set_clock_rate("S1", rate)
    cluster.set_clock_rate("S2", 100)
    cluster.crash("S2")
    fastest = with_fastest_clock(cluster.view, cluster.config)
    assert (fastest and fastest.election_timeout_ms) == timeouts_ms


LOSSY, CUT = replace(HEALTHY, loss=0.5), replace(HEALTHY, up=False)


@pytest.mark.parametrize(
    "to_s2, to_s3, badly",
    [
        (HEALTHY, HEALTHY, False),
        (LOSSY, HEALTHY, False),
        (LOSSY, LOSSY, True),
        (CUT, LOSSY, True),
        (CUT, HEALTHY, False),
        (CUT, CUT, False),
    ],
)
def test_server_may_lead_badly_if_its_quorum_needs_a_faulty_link(
    to_s2: Link, to_s3: Link, badly: bool
) -> None:
    links = {("S1", "S2"): to_s2, ("S1", "S3"): to_s3, ("S2", "S3"): CUT}
    view = cluster_view(server("S1"), server("S2"), server("S3"), links=links)
    assert may_lead_badly(view, CONFIG, view.servers["S1"]) is badly


def test_server_with_a_slow_disk_may_lead_badly_while_it_runs_with_a_quorum() -> None:
    cluster = Cluster(3, config=PRODUCTION)
    cluster.set_disk("S1", sync_ms=100)
    assert may_lead_badly(cluster.view, CONFIG, cluster.view.servers["S1"])
    cluster.pause("S1")
    assert not may_lead_badly(cluster.view, CONFIG, cluster.view.servers["S1"])
    cluster.resume("S1")
    cluster.crash("S2")
    cluster.crash("S3")
    assert not may_lead_badly(cluster.view, CONFIG, cluster.view.servers["S1"])
