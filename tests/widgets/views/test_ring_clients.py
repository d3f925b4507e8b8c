"""The clients beside the ring show their latest outcome."""

from helpers.answers import answer_to

from raftcore import Cluster
from widgets.views.ring.clients import client_states


def test_failed_and_unknown_outcomes_count_as_done():
    cluster = Cluster(size=1)
    cluster.client("C1").cas("x", 1, 2)
    cluster.crash("S1")
    answer_to(cluster, "CAS x ABSENT 2", "C2")
    failed, unknown = client_states(cluster.view)
    assert failed["status"] == unknown["status"] == "done"
    assert "CAS x ABSENT 2" in unknown["about"]
