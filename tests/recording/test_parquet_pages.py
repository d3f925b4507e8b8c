"""A file can't hide its unpacked size."""

from io import BytesIO

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from helpers.forged_files import forged, refused, with_column
from helpers.recorded_runs import run_of

from raftcore import Cluster
from raftcore.recording import parquet_file
from raftcore.recording.event_columns import SCHEMA
from raftcore.recording.parquet_file import from_parquet, sealed


@pytest.fixture(scope="module")
def good(tmp_path_factory) -> bytes:
    path = tmp_path_factory.mktemp("good") / "run.parquet"
    run_of(2).recording.save(path)
    return path.read_bytes()


def test_a_small_file_with_very_long_texts_is_refused_before_it_is_unpacked(good, tmp_path):
    table, _ = from_parquet(good, "good")
    texts = pa.chunked_array([pa.array([b"x" * 10_000_000], pa.binary())] * 40)
    many = pa.concat_tables([table.slice(0, 1)] * 40).set_column(len(SCHEMA) - 1, SCHEMA.field("rest"), texts)
    data = forged(good, lambda _: many, events=40)
    assert len(data) < 1_000_000
    assert "unpacked bytes are too many for a file of" in refused(tmp_path / "run.parquet", data)


def test_a_long_value_that_a_dictionary_repeats_is_refused_before_it_is_unpacked(good, tmp_path):
    table, _ = from_parquet(good, "good")
    texts = pa.chunked_array([pa.array([b"x" * 500_000], pa.binary())] * 600)
    many = pa.concat_tables([table.slice(0, 1)] * 600).set_column(len(SCHEMA) - 1, SCHEMA.field("rest"), texts)
    data = forged(good, lambda _: many, in_dictionary=SCHEMA.names, events=600)
    assert "unpacked bytes are too many for a file of" in refused(tmp_path / "run.parquet", data)


def test_the_unpacked_size_is_not_taken_from_the_index(good, tmp_path, monkeypatch):
    monkeypatch.setattr(parquet_file, "UNPACKED_ALWAYS", 0)
    data = forged(good, lambda table: with_column("rest", b"x" * 1_500_000)(table.slice(0, 1)), events=1)
    size = pq.ParquetFile(BytesIO(data)).metadata.row_group(0).column(len(SCHEMA) - 1).total_uncompressed_size
    said = bytes((2 * size >> shift) & 127 | 128 * (shift < 21) for shift in (0, 7, 14, 21))  # as Thrift writes it
    assert data.count(said) == 1
    checksum = pq.ParquetFile(BytesIO(data)).metadata.metadata[b"raftlab_checksum"]
    lying = sealed(BytesIO(data.replace(said, b"\x82\x80\x80\x00").replace(checksum, b"0" * 8)))
    assert "unpacked bytes are too many for a file of" in refused(tmp_path / "run.parquet", lying)


def test_a_damaged_index_entry_does_not_abort_the_process(good, tmp_path):
    data = forged(good)
    checksum = pq.ParquetFile(BytesIO(data)).metadata.metadata[b"raftlab_checksum"]
    end_of_encodings = data.index(b"\x15\x02\x00\x00", data.index(b"\x19\x18\x05at_ms")) + 3
    histogram = b"\x3c\x29\x46\x00\x00\x00\x00\x00"  # of four repetition levels, in a column that has one
    changed = data[:end_of_encodings] + histogram + data[end_of_encodings:-8]
    length = int.from_bytes(data[-8:-4], "little") + len(histogram)
    damaged = changed.replace(checksum, b"0" * 8) + length.to_bytes(4, "little") + b"PAR1"
    assert "histogram" in refused(tmp_path / "run.parquet", sealed(BytesIO(damaged)))


def test_a_small_file_with_millions_of_entries_in_one_event_is_refused(tmp_path):
    """Each entry takes two bytes in `rest`, and a hundred as an object."""
    entries = b"\x91\xdd" + (5_000_000).to_bytes(4, "big") + b"\x91\x01" * 5_000_000
    cluster = Cluster(size=1)
    cluster.run_until_elected()
    cluster.recording.save(tmp_path / "run.parquet")
    sound = (tmp_path / "run.parquet").read_bytes()
    kinds, rest = (from_parquet(sound, "sound")[0].column(name).to_pylist() for name in ("kind", "rest"))
    rest[kinds.index("EntriesAppended")] = entries
    assert "unpacked bytes are too many for a file of" in refused(tmp_path / "run.parquet", forged(sound, with_column("rest", *rest)))
