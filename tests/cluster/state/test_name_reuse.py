"""A new server may take the name of a removed one only when no server relies on the old disk."""

from pathlib import Path

import pytest

from raftcore import Cluster, Config, Recording
from raftcore.errors import ControlError


def with_removed_server(trace: bool = True, reply_ms: float = 10) -> Cluster:
    """S3 has voted for S1, and is crashed and removed."""
    config = Config(check_quorum=True)
    cluster = Cluster(3, config=config, trace=trace, checks="full" if trace else False)
    cluster.time_out("S1")
    cluster.run_for(300)
    cluster.set_link("S3", "S1", delay_ms=(reply_ms, reply_ms))
    cluster.run_for(100)
    cluster.crash("S3")
    cluster.remove_server("S3")
    cluster.run_for(300)
    return cluster


def test_the_new_server_starts_empty_and_may_vote_in_an_old_term(tmp_path: Path) -> None:
    cluster = with_removed_server()
    cluster.create_server("S3")
    new, created_ms = cluster.view.servers["S3"], cluster.now_ms
    assert (new.alive, new.current_term, new.log.last_index) == (True, 0, 0)
    cluster.run_for(1)
    cluster.time_out("S3")
    cluster.add_server("S3")
    cluster.run_for(1_000)
    assert cluster.view.configuration.voters == tuple(cluster.server_ids) == ("S1", "S2", "S3")
    assert not cluster.violations

    cluster.recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    assert run.server_ids == ("S1", "S2", "S3")
    assert list(run.removals.removed_by) == ["new disk"]
    row = run.servers[(run.servers.server == "S3") & (run.servers.from_ms == created_ms)].iloc[0]
    assert (row.alive, row.term, row.last_index) == (True, 0, 0)


@pytest.mark.parametrize("trace", [True, False])
def test_a_name_is_taken_while_an_old_reply_is_on_its_way(trace: bool) -> None:
    cluster = with_removed_server(trace, reply_ms=1_000)
    with pytest.raises(ControlError, match=r"messages .*in flight"):
        cluster.create_server("S3")
    cluster.run_for(1_000)
    cluster.create_server("S3")


def test_a_name_is_taken_while_a_server_may_not_know_of_the_removal() -> None:
    cluster = with_removed_server()
    cluster.crash("S2")
    with pytest.raises(ControlError, match="S2 is down"):
        cluster.create_server("S3")
    with pytest.raises(ControlError, match="S1 has it in its configuration"):
        cluster.create_server("S2")


def test_the_name_of_a_former_sole_voter_stays_taken() -> None:
    cluster = Cluster(1)
    cluster.run_for(500)
    cluster.change_membership([cluster.create_server()])
    cluster.run_for(2_000)
    cluster.crash("S1")
    cluster.run_for(500)
    with pytest.raises(ControlError, match="only voter"):
        cluster.create_server("S1")
