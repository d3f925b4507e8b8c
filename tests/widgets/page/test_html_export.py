"""The exported page: its states are those of the live views, its size is bounded, and the same run
gives the same page.
"""

import json
import re
import zlib
from base64 import b64decode
from functools import cache
from html import escape, unescape
from itertools import accumulate
from pathlib import Path
from typing import Any

import pytest
from helpers.mentions import Mentions

from raftcore import Cluster, Config, Rules, Scenario
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.violation import Violation
from raftcore.cluster.control.scripting import run_until_view
from raftcore.recording.recording import Recording
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import MessageDropped, MessageSent, RoleChanged
from widgets.page import replay_data as replay_module
from widgets.page.html_export import page_html, run_facts, to_html
from widgets.page.patches import patch, rounded
from widgets.page.replay_data import build_replay_data, is_significant
from widgets.play.frame import Frame
from widgets.views.log.log_grid import log_state
from widgets.views.ring.ring import ring_state
from widgets.views.status.status_line import status_state

MIB_3 = 3_000_000
NASTY = "<script>alert(1)</script>"


@cache
def eventful() -> Cluster:
    """Commands, a crash and a partition; do not change it."""
    cluster = Cluster(size=5, seed=7, config=Config(heartbeat_ms=60, snapshot_every=20))
    cluster.run_for(1_000)
    for number in range(30):
        cluster.submit(
            f"SET k{number % 5} {NASTY if number == 4 else number}", client=f"C{number % 3 + 1}"
        )
        cluster.run_for(80)
        if number == 10:
            cluster.crash(cluster.leader)
        if number == 20:
            cluster.heal()
            cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(500)
    return cluster


@cache
def eventful_page() -> str:
    return page_html(eventful())


@cache
def eventful_data() -> dict[str, Any]:
    return build_replay_data(eventful())


def patched(old: Any, change: Any) -> Any:
    """The same as in replay_data.js."""
    if isinstance(change, list):
        return change[0]
    pairs = old.items() if isinstance(old, dict) else enumerate(old)
    new = {
        str(key): patched(value, change[str(key)]) if str(key) in change else value
        for key, value in pairs
    }
    return new if isinstance(old, dict) else list(new.values())


def shown(replay_data: dict[str, Any]) -> list[tuple[int, Any]]:
    """Every state with its time in microseconds."""
    at, picture = 0, replay_data["first"]
    pictures = [(0, picture)]
    for step, change in zip(replay_data["at"], replay_data["patches"], strict=True):
        at, picture = at + step, patched(picture, change)
        pictures.append((at, picture))
    return pictures


def keys_at(stores: dict[str, Any], now: int) -> set[str]:
    found = set()
    for key in stores["keys"]:
        changes = zip(accumulate(key["at"]), key["rows"], strict=True)
        rows = [stores["rows"][number] for at, number in changes if at <= now]
        if rows and rows[-1]:
            found.add(key["key"])
    return found


def unpacked(page: str) -> dict[str, Any]:
    packed = re.search(r"data-replay>([^<]*)<", page)
    return json.loads(zlib.decompress(b64decode(packed[1])))


def test_each_state_equals_the_state_of_the_live_view_at_that_moment():
    run = eventful()
    replay_data = eventful_data()
    pictures = dict(shown(replay_data))  # of several at one moment, the last one is seen
    assert len(pictures) > 500
    for at, picture in list(pictures.items())[::37]:
        view = run.trace.view_at(at / 1_000 + 0.0006)
        assert picture["ring"] == rounded(ring_state(view))
        log = log_state(view, None)
        assert picture["log"]["servers"] == rounded(log["servers"])
        assert picture["status"] == {**status_state(Frame(view=view)), "unclear": False}
        assert keys_at(replay_data["stores"], at) == {
            key for server in view.servers.values() for key in server.encoded_store
        }


def test_the_last_state_is_the_end_of_the_run():
    _, picture = shown(eventful_data())[-1]
    view = eventful().view
    assert [server["commit"] for server in picture["log"]["servers"]] == [
        server.known_committed for server in view.servers.values()
    ]


def test_each_message_and_each_drop_is_stored_once():
    run = eventful()
    replay_data = eventful_data()
    sent = [event for event in run.trace if type(event) is MessageSent]
    lost = [event for event in run.trace if type(event) is MessageDropped]
    messages, drops = replay_data["messages"], replay_data["drops"]

    assert [replay_data["names"][number] for number in messages["source"]] == [
        event.source for event in sent
    ]
    assert sum(messages["at"]) == round(sent[-1].at_ms * 1_000)
    assert messages["durations"][-1] == pytest.approx(
        (sent[-1].deliver_at_ms - sent[-1].at_ms) * 1_000, abs=1
    )
    assert len(lost) > 10
    assert [sent[number].id for number in drops["message"]] == [event.id for event in lost]
    assert {replay_data["texts"][number] for number in drops["reason"]} == {
        event.reason.value for event in lost
    }


def test_a_message_that_was_held_flies_until_it_is_released():
    cluster = Cluster(size=3, seed=1)
    run_until_view(cluster, lambda view: len(view.messages) == 2)
    released, held = sorted(cluster.view.messages)
    sent_ms = cluster.now_ms
    cluster.hold_message(released)
    cluster.hold_message(held)
    cluster.run_for(300)
    cluster.release_message(released)
    cluster.run_for(100)
    durations = build_replay_data(cluster)["messages"]["durations"]
    assert durations[released - 1] == pytest.approx(300_000, abs=1)
    assert durations[held - 1] == pytest.approx((cluster.now_ms - sent_ms) * 1_000, abs=1)


def test_a_patch_contains_only_the_changes():
    old = {"a": [{"b": 1}, {"b": None}], "c": [1, 2], "d": {"e": "x", "f": "y"}}
    new = {"a": [{"b": 1}, {"b": 2}], "c": [1, 2, 3], "d": {"e": "x", "f": None}}
    change = patch(old, new)
    assert change == {"a": {"1": {"b": [2]}}, "c": [[1, 2, 3]], "d": {"f": [None]}}
    assert patched(old, change) == new
    assert patch(new, new) is None


def test_the_replay_data_of_a_long_run_is_bounded_and_says_what_is_left_out(
    monkeypatch: pytest.MonkeyPatch,
):
    for name, most in (("MAX_VIEW_STATES", 100), ("MAX_MESSAGES", 600), ("MAX_LINES", 200)):
        monkeypatch.setattr(replay_module, name, most)
    run = eventful()
    replay_data = build_replay_data(run)
    sent = [event for event in run.trace if type(event) is MessageSent]

    assert len(replay_data["patches"]) <= 102
    shown = len(replay_data["messages"]["at"])
    assert 300 < shown <= 600
    assert replay_data["left_out"]["messages"] == len(sent) - shown
    assert sum(map(is_significant, sent)) < 600
    told = {replay_data["texts"][number] for number in replay_data["messages"]["text"]}
    assert sum("AppendEntries SET k" in text for text in told) >= 20  # no command has gone
    assert "are left out" in page_html(run)


@pytest.mark.slow
def test_a_run_of_a_minute_with_default_settings_is_a_small_page():
    cluster = Cluster()
    cluster.run_for(60_000)
    assert len(page_html(cluster).encode()) < MIB_3


@pytest.mark.slow
def test_the_same_run_gives_the_same_page_also_from_a_file(tmp_path):
    page = eventful_page()
    eventful().recording.save(tmp_path / "run.parquet")
    to_html(Recording.load(tmp_path / "run.parquet"), tmp_path / "run.html")

    assert (tmp_path / "run.html").read_text(encoding="utf-8") == page
    assert page_html(Cluster.from_scenario(eventful().scenario)) != page


def test_typed_text_is_escaped_in_the_page():
    page = eventful_page()
    assert NASTY not in page
    replay_data = unpacked(page)
    assert any(NASTY in entry["text"] for entry in replay_data["logs"]["entries"])
    assert page.count("<script") == 2
    # a name, which nobody fetches
    assert set(re.findall(r"https?://[^\"'\s]*", page)) == {"http://www.w3.org/2000/svg"}


def test_the_scenario_in_the_page_repeats_the_run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run = Cluster(seed=1)
    run.run_until(lambda cluster: cluster.leader is not None)  # at a time with many digits
    page = page_html(run)
    code, scenario = re.search(
        r"<code>(cluster = .*?)</code>.*<pre data-scenario[^>]*>(.*?)</pre>", page, re.DOTALL
    ).groups()
    Path("run.json").write_text(unescape(scenario), encoding="utf-8")
    names = {"Cluster": Cluster, "Scenario": Scenario}
    exec(unescape(code), names)
    assert names["cluster"].trace.to_bytes() == run.trace.to_bytes()


def test_the_facts_name_the_settings_that_are_not_defaults():
    said = list(run_facts(eventful()))
    assert "heartbeat_ms=60, snapshot_every=20" in said
    assert "3,900 ms of simulated time" in said
    assert "default configuration" in list(run_facts(Cluster()))


def test_an_empty_run_has_a_page():
    replay_data = unpacked(page_html(Cluster()))
    assert replay_data["end"] == 0
    assert replay_data["messages"]["at"] == []


def test_the_page_has_a_bar_for_each_leadership():
    run = eventful()
    bars = {
        (bar[1], bar[5].split("\n")[0]) for bar in unpacked(eventful_page())["timeline"]["bars"]
    }
    elected = [
        event for event in run.trace if isinstance(event, RoleChanged) and event.role is Role.LEADER
    ]
    assert {
        (round(event.at_ms, 2), f"{event.server} leader · term {event.term}") for event in elected
    } <= bars
    assert "partition S1 S2 | S3 S4 S5" in {words for _, words in bars}


def test_a_server_that_joined_later_has_a_lane_and_is_in_no_earlier_state():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    cluster.add_server()
    cluster.run_for(1_000)
    pictures = shown(build_replay_data(cluster.recording))
    assert [len(pictures[place][1]["ring"]["servers"]) for place in (0, -1)] == [3, 4]
    assert [name for name, _ in unpacked(page_html(cluster))["timeline"]["lanes"]][:4] == [
        "S1",
        "S2",
        "S3",
        "S4",
    ]


def test_links_with_the_configured_delay_are_healthy():
    slow = Cluster(size=3, seed=1, config=Config(delay_ms=(40.0, 50.0)))
    slow.run_for(500)
    assert shown(build_replay_data(slow))[-1][1]["ring"]["links"] == []


def violated_at(page: str) -> list[float]:
    return [bar[1] for bar in unpacked(page)["timeline"]["bars"] if bar[0] == "violation"]


def first_violations(cluster: Cluster) -> list[Violation]:
    return list(
        {violation.property: violation for violation in reversed(cluster.violations)}.values()
    )[::-1]


def test_a_page_names_each_violation_and_its_moment():
    cluster = PLANTED_BUGS["9"].reproduce()
    violation = cluster.violations[0]
    page = page_html(cluster.recording)
    assert f"<b>{violation.property} is violated.</b> {escape(violation.sentence)}" in page
    assert f'data-go="{violation.at_ms!r}"' in page
    assert violated_at(page) == [round(it.at_ms, 2) for it in first_violations(cluster)]
    assert page_html(cluster) == page
    sound = eventful_page()
    assert 'class="replay-violation"' not in sound
    assert violated_at(sound) == []


def test_a_page_says_which_invariants_hold_and_which_the_run_has_not_exercised():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(600)
    page = page_html(cluster.recording)
    assert page == Mentions(
        "17 invariants … 12 hold … not exercised: Leader Completeness … Commit Only Own Term"
    )
    assert "The run has not converged" not in page
    broken = PLANTED_BUGS["9"].reproduce()
    assert "Election Safety" not in re.search("<p>Of 17 invariants .*?</p>", page_html(broken))[0]
    silent = Cluster(size=3, rules=Rules(start_election=lambda me: me.become_candidate()))
    silent.run_for(10_000)
    said = (
        "The run has not converged: for 10,000 ms there was no fault, "
        "but there is no leader with a majority."
    )
    assert said in page_html(silent.recording)
    assert "<p>The invariants were not checked.</p>" in page_html(Cluster(size=3, checks=False))
