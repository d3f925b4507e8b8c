"""Having scrolled the logs or the keys does not hide what the person does next."""

from contextlib import closing

import pytest

from raftcore import Cluster
from widgets import KvTable, LogGrid
from widgets.play.commands import SubmitText
from widgets.play.player import Player
from widgets.views.stores.kv_table import FIRST_REQUEST


@pytest.mark.parametrize("cause", ["submit", "another run"])
def test_logs_and_stores_return_to_the_newest(cause: str):
    cluster = Cluster(size=3)
    client = cluster.client("C1")
    for key in "abc":
        client.set(key, 1)
    with closing(LogGrid(cluster)) as logs, closing(KvTable(cluster)) as stores:
        player = Player.of(cluster)
        logs._handle({"type": "ScrollLog", "last": 1, "count": 1})
        stores._handle({"type": "ShowKeys", **FIRST_REQUEST, "around": 2})
        client.set("background", 1)
        player.flush()
        assert (logs.state["last"], stores.state["request"]["around"]) == (1, 2)
        if cause == "submit":
            player.execute(SubmitText(client="C1", text="SET x 1"), player.playhead.main)
        else:
            player.undo_now()
        player.flush()
        assert (logs.state["last"], logs.state["returns"]) == (logs.state["end"], 1)
        assert stores.state["request"]["around"] is None
