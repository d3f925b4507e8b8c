"""The timing requirement of §5.6, and its place in the answer to "Why is there no leader?"."""

import pytest
from helpers.mentions import Mentions
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config
from raftcore.explain.election import why_no_leader
from raftcore.vocabulary.timing import timing_problem

LATE_VOTES = (
    "Votes may take 202 ms to arrive, but the shortest election timeout is 150 ms, "
    "so elections may end without a leader (§5.6)."
)


@pytest.mark.parametrize(
    "config, sentence",
    [
        (PRODUCTION, ""),
        (replace(PRODUCTION, delay_ms=(10, 100)), LATE_VOTES),
        (replace(PRODUCTION, delay_ms=(10, 100), election_timeout_ms=(203, 300)), ""),
        (
            replace(PRODUCTION, sync_ms=80),
            "Votes … 200 ms … shortest … 150 ms",
        ),
        (
            replace(PRODUCTION, heartbeat_ms=145),
            ("Heartbeats … 156 ms … shortest … 150 ms"),
        ),
        (replace(PRODUCTION, heartbeat_ms=145, delay_ms=(20, 20)), ""),
        (
            replace(PRODUCTION, heartbeat_ms=145, delay_ms=(20, 20), sync_ms=5),
            "Heartbeats may arrive 150 ms apart",
        ),
        (replace(PRODUCTION, heartbeat_ms=139), "Heartbeats may arrive 150 ms apart"),
        (replace(PRODUCTION, delay_ms=(10, 74)), "Votes … 150 ms"),
        (replace(PRODUCTION, election_timeout_ms=(150, 150)), ""),
        (
            Config(election_timeout_ms=(150, 192), check_quorum=True, leader_guard=True),
            "differ … 42 ms … votes … 42 ms",
        ),
        (Config(election_timeout_ms=(150, 193), check_quorum=True, leader_guard=True), ""),
        (
            replace(PRODUCTION, election_timeout_ms=(150, 160), heartbeat_ms=80, delay_ms=(20, 50)),
            "heartbeat … majority … answered",
        ),
        (
            replace(PRODUCTION, election_timeout_ms=(150, 161), heartbeat_ms=80, delay_ms=(20, 50)),
            "",
        ),
    ],
)
def test_values_that_violate_the_timing_requirement_are_explained(
    config: Config, sentence: str
) -> None:
    assert not sentence or timing_problem(config) == Mentions(sentence)
    assert bool(timing_problem(config)) is bool(sentence)


def test_a_missing_leader_is_explained_with_the_present_timing() -> None:
    cluster = Cluster(3)
    assert "§5.6" not in why_no_leader(cluster.view)
    cluster.set_config(delay_ms=(10, 100))
    assert why_no_leader(cluster.view).startswith(f"{LATE_VOTES} No server is a candidate yet")
    cluster.crash("S1")
    cluster.crash("S2")
    assert why_no_leader(cluster.view) == Mentions("leader … votes … 2 of 3")
