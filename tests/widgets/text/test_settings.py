"""The settings that the toolbar names: those that are known to differ from the paper's Raft."""

import random

import pytest
from helpers import node_mistakes as mistakes
from helpers.needs import needs_posix
from msgspec.structs import asdict

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config
from widgets import Lab
from widgets.text.settings import settings_text, unusual_settings
from widgets.views.playback.playback_bar import PlaybackBar

CHANGES = {
    "election_timeout_ms": ((200, 400), "election timeout 200–400 ms"),
    "heartbeat_ms": (20, "heartbeat 20 ms"),
    "delay_ms": (5, "delay 5 ms"),
    "delay_quantiles": ((0, 0.1, 1), "delay quantiles"),
    "reply_delays_ms": ((1, 2, 9), "reply delays 1–9 ms"),
    "late_replies_ms": ((0, 50), "late replies 0–50 ms"),
    "loss": (0.25, "loss 0.25"),
    "bandwidth_mbps": (2.5, "bandwidth 2.5 Mbit/s"),
    "overload_protection": (False, "overload protection off"),
    "sync_ms": (8, "sync 8 ms"),
    "max_entries_per_message": (1, "max entries per message 1"),
    "max_bytes_per_message": (2_000_001, "max bytes per message 2,000,001"),
    "max_messages_in_flight": (2, "max messages in flight 2"),
    "pre_vote": (True, "pre-vote"),
    "check_quorum": (True, "check-quorum"),
    "leader_guard": (True, "leader guard"),
    "snapshot_every": (5, "snapshot every 5"),
    "snapshot_chunk_bytes": (100, "snapshot chunk bytes 100"),
    "reads": ("stale", "stale reads"),
    "max_clock_drift": (0.2, "max clock drift 0.2"),
    "session_timeout_ms": (90_000, "session timeout 90,000 ms"),
    "client_retry_ms": (500, "client retry 500 ms"),
    "client_limit_ms": (20_000, "client limit 20,000 ms"),
    "no_op": (False, "no-op off"),
}

NETWORK_AND_DISKS = {
    "delay_ms",
    "delay_quantiles",
    "reply_delays_ms",
    "late_replies_ms",
    "loss",
    "bandwidth_mbps",
    "sync_ms",
}


def random_names(seed: int) -> list[str]:
    rng = random.Random(seed)
    return rng.sample(sorted(CHANGES), rng.randint(1, len(CHANGES)))


def changes_of(names) -> dict:
    """The changes of these settings alone: pre-vote would turn on the leader guard too."""
    return {"leader_guard": False} | {name: CHANGES[name][0] for name in names}


def toolbar_settings(lab: Lab) -> str:
    lab._player.flush()
    (bar,) = (view for view in lab._player.playhead.observers if isinstance(view, PlaybackBar))
    return bar.state["settings"]


def test_each_setting_is_tried():
    # The paper has Raft with and without sessions. Regions need several settings at once.
    in_the_paper = {"client_sessions", "fast_backtracking"}  # with either value
    assert set(asdict(Config())) - set(CHANGES) == {*in_the_paper, "regions", "round_trips_ms"}


@pytest.mark.parametrize("seed", range(20))
def test_exactly_the_settings_that_differ_from_the_paper_are_named(seed: int):
    names = random_names(seed)
    config = (FIGURE_2, Config())[seed % 2].replace(**changes_of(names))
    settings = unusual_settings(Cluster(config=config).view)
    assert sorted(settings) == sorted(CHANGES[name][1] for name in names)


@pytest.mark.parametrize("config", [FIGURE_2, Config()])
def test_the_raft_of_the_paper_needs_no_words(config: Config):
    assert settings_text([unusual_settings(Cluster(config=config).view)]) == ""


def test_regions_are_named_with_the_defaults_that_follow_from_them():
    regions = {"us": ["S1", "S2"], "eu": ["S3"]}
    cluster = Cluster(size=3, regions=regions, round_trips_ms={("us", "eu"): 20})
    assert unusual_settings(cluster.view) == ("delay 0.1–0.5 ms", "regions", "round trips")


def test_a_recording_names_its_settings_with_the_extensions_first():
    cluster = Cluster(config=PRODUCTION, heartbeat_ms=20)
    cluster.run_until_elected()
    with Lab(cluster.recording, playing=False) as lab:
        assert toolbar_settings(lab) == "pre-vote, check-quorum, leader guard, heartbeat 20 ms"


def test_of_two_runs_the_differences_come_first():
    with Lab(Cluster(pre_vote=True, loss=0.1), playing=False) as lab:
        lab.compare(lab.cluster.fork())
        assert toolbar_settings(lab) == "pre-vote, leader guard, loss 0.1"
        lab.compare(Cluster(check_quorum=True, loss=0.1))
        expected = "left: pre-vote, leader guard; right: check-quorum; both: loss 0.1"
        assert toolbar_settings(lab) == expected


@pytest.mark.parametrize("name", asdict(Config()))
def test_two_runs_have_different_texts_exactly_if_a_setting_differs(name: str):
    value = getattr(FIGURE_2, name)
    with Lab(Cluster(), playing=False) as lab:
        lab.compare(Cluster(config=Config().replace(**{name: value})))
        text = toolbar_settings(lab)
    assert ("left: " in text and "right: " in text) == (value != getattr(Config(), name))


def test_what_changes_the_algorithm_comes_before_the_timing():
    cluster = Cluster(election_timeout_ms=(200, 400), delay_ms=15, session_timeout_ms=500)
    assert unusual_settings(cluster.view)[0] == "session timeout 500 ms"


@pytest.mark.parametrize("seed", range(20))
def test_another_raft_may_ignore_its_settings_so_only_network_and_disks_are_named(seed: int):
    names = random_names(seed)
    cluster = Cluster(node=mistakes.KeepsVote, **{name: CHANGES[name][0] for name in names})
    expected = {CHANGES[name][1] for name in NETWORK_AND_DISKS.intersection(names)}
    assert set(unusual_settings(cluster.view)) == expected


@pytest.mark.parametrize("seed", range(20))
@needs_posix("raftcore.live")
def test_a_live_run_has_a_real_network_and_disks_so_only_the_others_are_named(seed: int):
    from raftcore.live.link_faults import with_real_links  # noqa: PLC0415

    names = set(random_names(seed)) - NETWORK_AND_DISKS - {"overload_protection"}
    config = with_real_links(Config(**changes_of(names)))
    settings = unusual_settings(Cluster(config=config).view, is_live=True)
    assert set(settings) == {CHANGES[name][1] for name in names}
