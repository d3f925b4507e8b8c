"""An exported page has the same rows of the stores as the lab, at every moment."""

from random import Random

import pytest

from raftcore import Cluster, Config
from widgets.page import store_history
from widgets.page.store_history import StoreHistory
from widgets.views.stores.store_rows import key_row
from widgets.views.stores.stores import StoreKeys


@pytest.mark.parametrize("seed", range(3))
def test_the_latest_recorded_rows_are_those_of_the_lab(seed):
    random = Random(seed)
    cluster = Cluster(size=(3, 5, 7)[seed], seed=seed, config=Config(snapshot_every=10))
    cluster.start_nemesis(every_ms=300)
    for number in range(60):
        key = f"key{random.randrange(12)}"
        text = random.choices((f"SET {key} {number}", f"DELETE {key}"), (4, 1))[0]
        cluster.submit(text, client=f"C{number % 4 + 1}")
        cluster.run_for(40)
    history = StoreHistory()
    for at_ms in range(0, int(cluster.now_ms), 5):
        view = cluster.trace.view_at(at_ms)
        history.follow(view)
        keys = StoreKeys()
        keys.follow(view)
        recorded = {key: rows[-1][1] for key, rows in history.rows.items() if rows[-1][1]}
        assert recorded == {key: key_row(key, keys) for key in keys.all}
    assert history.rows


def test_keys_beyond_the_limit_are_counted(monkeypatch):
    monkeypatch.setattr(store_history, "MAX_KEYS", 2)
    cluster = Cluster(size=3)
    history = StoreHistory()
    for key in "edcba":
        cluster.client().set(key, 1)
        history.follow(cluster.view)
    assert (list(history.rows), history.left_out) == (["e", "d"], {"a", "b", "c"})
