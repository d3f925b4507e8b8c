"""kvStore's footer of one line says how far its servers lag."""

from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster
from widgets.play.frame import Frame
from widgets.views.stores.kv_table import KvTable


@pytest.mark.parametrize("seed", seeds(4, weekly=50))
def test_no_server_has_missed_more_writes_than_the_footer_says(seed: int):
    random = Random(seed)
    cluster = Cluster(5, seed)
    client = cluster.client()
    client.set("x", 0)
    cluster.run_for(200)
    write_count = 0
    for name in random.sample(cluster.followers, 2):
        cluster.isolate(name)
        for _ in range(random.randint(2, 5)):
            write_count += 1
            client.set("x", write_count)
        cluster.run_for(200)
    table = KvTable()
    [remark] = table.view_state(Frame(view=cluster.view))["brief_remarks"]
    table.close()
    assert f"up to {write_count} entries behind" in remark
