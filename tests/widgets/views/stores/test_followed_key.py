"""kvStore follows the key that changed last, slowly enough to be read."""

import re

import pytest
from msgspec.structs import replace

from raftcore import Cluster
from widgets.play.frame import Frame, LabState
from widgets.views.narration.narration import narration_of
from widgets.views.stores import kv_table


def test_a_playing_table_stays_at_a_key_for_a_while_and_a_paused_one_does_not(monkeypatch):
    cluster = Cluster(size=3)
    table = kv_table.KvTable()

    def followed_after_writing(key: str, at_s: float, *, playing: bool = True) -> str | None:
        monkeypatch.setattr(kv_table, "monotonic", lambda: at_s)
        cluster.client().set(key, at_s)
        frame = Frame(view=cluster.view, lab=LabState(playing=playing))
        return table.view_state(frame)["latest"]

    assert followed_after_writing("a", 10.0) == "a"
    assert followed_after_writing("b", 10.5) == "a"
    assert followed_after_writing("c", 11.1) == "c"
    assert followed_after_writing("d", 11.2, playing=False) == "d"
    table.close()


@pytest.mark.parametrize("old_keys", [["count"], ["count", "total"]])
def test_a_loop_that_also_updates_old_keys_shows_its_new_ones(old_keys: list[str]):
    cluster = Cluster(size=3)
    table = kv_table.KvTable()

    def followed_after_writing(*keys: str) -> str | None:
        for key in keys:
            cluster.client().set(key, cluster.now_ms)
        return table.view_state(Frame(view=cluster.view))["latest"]

    followed_keys = [followed_after_writing(f"job{number}", *old_keys) for number in range(20)]
    assert followed_keys[2:] == [f"job{number}" for number in range(2, 20)]
    assert followed_after_writing("count") == "count"
    table.close()


@pytest.mark.parametrize("command", ["SET key3 new", "GET key3", "CAS key3 old new"])
def test_a_step_about_a_command_shows_and_marks_its_key(command: str):
    cluster = Cluster(size=3, seed=2)
    for number in range(30):
        cluster.client().set(f"key{number}", "old")
    cluster.run_for(200)
    start = len(cluster.trace)
    cluster.submit(command)
    cluster.run_for(200)
    trace = cluster.trace
    table = kv_table.KvTable()
    marked_count = 0
    for position in range(start + 1, len(trace)):
        if trace[position].at_ms == trace[position - 1].at_ms:
            continue
        frame = Frame(view=trace.view_after(position), trace=trace, position=position)
        sentence = narration_of(frame).text
        state = table.view_state(frame)
        if "key3" in sentence or "commits it" in sentence:
            assert state["marked"] == state["latest"] == "key3", sentence
            assert "key3" in [row["key"] for row in state["keys"]]
            marked_count += 1
        elif "heartbeat" in sentence:
            assert state["marked"] is None, sentence
        assert table.view_state(replace(frame, lab=LabState(playing=True)))["marked"] is None
    assert marked_count >= 2
    table.close()


@pytest.mark.parametrize("seed", range(4))
def test_a_commit_marks_its_own_key_while_later_writes_wait(seed: int):
    cluster = Cluster(size=3, seed=seed)
    keys = ["a", "b", "c"]
    for number, key in enumerate(keys, 1):
        cluster.client(f"C{number}").set(key, "old")
    cluster.run_for(200)
    start = len(cluster.trace)
    for number, key in enumerate(keys, 1):
        cluster.submit(f"SET {key} new", client=f"C{number}")
        cluster.run_for(6)
    cluster.run_for(200)
    trace = cluster.trace
    table = kv_table.KvTable()
    marked_keys = set()
    for position in range(start + 1, len(trace)):
        frame = Frame(view=trace.view_after(position), trace=trace, position=position)
        sentence = narration_of(frame).text
        answer = re.search(r"commits .*answers C(\d)\.", sentence)
        if answer and trace[position].at_ms > trace[position - 1].at_ms:
            key = keys[int(answer[1]) - 1]
            assert table.view_state(frame)["marked"] == key, sentence
            marked_keys.add(key)
    assert len(marked_keys) > 1
    table.close()
