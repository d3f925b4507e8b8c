"""Tables share large values, and saving a run keeps only a few of them in memory as columns."""

import gc
import tracemalloc

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from raftcore import Cluster
from raftcore.recording import Recording
from raftcore.recording.parquet_file import ROW_GROUP_BYTES
from raftcore.recording.table_schemas import TABLES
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


@pytest.mark.parametrize("make", [str, lambda text: [text]], ids=["text", "list"])
def test_tables_share_large_values(make):
    cluster = Cluster(size=5, seed=2)
    for number in range(20):
        cluster.client().set("x", make(f"v{number}" + "v" * 100_000))
    run = cluster.recording
    gc.collect()
    arrow_bytes = pa.total_allocated_bytes()
    tracemalloc.start()
    try:
        tables = [getattr(run, name) for name in TABLES]
        python_bytes, _ = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert tables
    written_bytes = 20 * 100_000
    assert python_bytes + pa.total_allocated_bytes() - arrow_bytes < 6 * written_bytes
