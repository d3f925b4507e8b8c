"""A distribution speaks of runs only if its rows are runs."""

import pandas as pd

from raftcore import Cluster
from widgets.figures import distributions


def test_operations_are_not_called_runs():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    cluster.submit("SET city Rome")
    layout = distributions(cluster.recording.operations, "latency_ms").layout
    assert "1 of 2" in layout.to_json()
    assert " runs" not in layout.to_json()


def test_the_rows_of_a_campaign_are_called_runs():
    table = pd.DataFrame({"seed": [0, 1], "election_ms": [200, 300], "failure": None})
    assert "runs" in distributions(table, "election_ms").layout.yaxis.title.text
