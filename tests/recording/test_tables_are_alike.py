"""The same code works for every table of periods, and votes are told from pre-votes."""

from pathlib import Path

import pytest

from raftcore import PRODUCTION, Cluster, Recording
from raftcore.recording.table_schemas import TABLES
from raftcore.vocabulary import events as ev

PERIOD = {"from_ms", "to_ms", "duration_ms", "open"}


@pytest.fixture(scope="module")
def run() -> Recording:
    cluster = Cluster(size=3, seed=2, config=PRODUCTION)
    cluster.start_workload()
    cluster.start_nemesis(every_ms=1_000, leader_share=1)
    cluster.run_for(2_600)
    return cluster.recording


@pytest.mark.parametrize("name", [name for name in TABLES if PERIOD & TABLES[name].keys()])
def test_periods_have_the_same_columns(run: Recording, name: str) -> None:
    table = getattr(run, name)
    assert len(table) > 0
    assert table["open"].equals(table["to_ms"].isna())
    assert table["duration_ms"].equals(table["to_ms"].fillna(run.now_ms) - table["from_ms"])


def test_events_tell_a_pre_vote_from_a_vote(run: Recording, tmp_path: Path) -> None:
    expected = {
        position: "pre-vote" if getattr(event, "pre_vote", False) else "vote"
        for position, event in enumerate(run.trace)
        if isinstance(event, ev.VoteGranted | ev.VoteDenied | ev.VoteCounted)
    }
    assert set(expected.values()) == {"vote", "pre-vote"}
    run.save(tmp_path / "run.parquet")
    for recording in (run, Recording.load(tmp_path / "run.parquet")):
        assert recording.events["ballot"].dropna().to_dict() == expected
