"""What the view knows about a client's command in progress."""

import pytest

from raftcore import Cluster, ReadMode


def test_a_server_is_awaited_until_its_reply_arrives() -> None:
    cluster = Cluster(size=3, seed=1, delay_ms=10)
    cluster.submit("GET x", through="S2")
    cluster.run_for(15)
    assert cluster.view.pending["C1"].awaited == "S2"
    cluster.run_for(5)  # S2 knows no leader, so the client pauses before it tries again
    assert cluster.view.pending["C1"].awaited is None


@pytest.mark.parametrize(
    "command, mode", [("GET x", ReadMode.LOG), ("GET x stale", ReadMode.STALE), ("SET x 1", None)]
)
def test_the_mode_of_a_read_is_that_of_its_request(command: str, mode: ReadMode | None) -> None:
    cluster = Cluster(size=3, seed=1, delay_ms=10, reads=ReadMode.LOG, client_sessions=False)
    cluster.submit(command, through="S2")
    cluster.run_for(15)
    assert cluster.view.pending["C1"].mode is mode
