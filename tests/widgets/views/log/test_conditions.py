"""A row says whether its server is down, paused or cut off, and that moves no cell."""

from random import Random

import pytest

from raftcore import Cluster
from widgets.view_data.shapes import Space
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_picture import LogPictureLayout


@pytest.mark.parametrize("seed", range(12))
def test_a_server_is_cut_off_while_its_side_has_no_majority(seed: int):
    random = Random(seed)
    cluster = Cluster(size=random.randint(2, 9), seed=seed)
    cluster.client().set("x", 1)
    names = list(cluster.servers)
    crashed, paused = random.sample(names, 2)
    cluster.crash(crashed)
    cluster.pause(paused)
    lefts = set()
    for side_count in (1, 2, 3, 2, 1):
        side_of = {name: random.randrange(side_count) for name in names}
        sides = [{name for name in names if side_of[name] == it} for it in set(side_of.values())]
        cluster.heal()
        if len(sides) > 1:
            cluster.partition(*sides)
        cut_off = {name for side in sides if len(side) <= len(names) / 2 for name in side}

        rows = log_state(cluster.view)["servers"]
        labels = {row["id"]: row["partition_label"] for row in rows if row["partition_label"]}
        assert labels.keys() == cut_off
        for name in cut_off:
            side = next(side for side in sides if name in side)
            if len(cut_off) < len(names) or len(side) == 1:
                assert labels[name] == "cut off"
            else:
                assert {other for other in names if labels[other] == labels[name]} == side
        picture = LogPictureLayout(cluster.view, Space(500, 11, 4)).picture
        name_at = {text.y: text.strong for text in picture.texts if text.strong in names}
        conditions = ("down", "paused", *labels.values())
        said = {name_at[text.y]: text.words for text in picture.texts if text.words in conditions}
        assert said == labels | {crashed: "down", paused: "paused"}
        lefts.add(min(box.left for box in picture.boxes))
    assert len(lefts) == 1


def test_one_cut_link_cuts_no_server_off():
    cluster = Cluster(size=3, seed=1)
    cluster.cut("S1", "S2")
    assert not any(row["partition_label"] for row in log_state(cluster.view)["servers"])
