"""Saving a run with large values keeps only a few of them in memory as columns."""

import pyarrow.parquet as pq

from raftcore import Cluster
from raftcore.recording import Recording
from raftcore.recording.parquet_file import ROW_GROUP_BYTES
from raftcore.vocabulary.commands import Set


def test_row_groups_are_limited_by_their_size(tmp_path):
    cluster = Cluster(size=5, seed=2)
    cluster.start_workload(rate=40, requests=[Set("x", "v" * 30_000)])
    cluster.run_for(3_000)
    path = tmp_path / "run.parquet"
    cluster.recording.save(path)
    metadata = pq.read_metadata(path)
    groups = map(metadata.row_group, range(metadata.num_row_groups))
    sizes = [group.total_byte_size for group in groups]
    assert max(sizes) < 2 * ROW_GROUP_BYTES < sum(sizes)
    assert list(Recording.load(path).trace) == list(cluster.trace)
