"""kvStore follows the key that changed last, slowly enough to be read."""

import pytest

from raftcore import Cluster
from widgets.play.frame import Frame, LabState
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
