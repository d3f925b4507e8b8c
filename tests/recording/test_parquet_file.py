"""Recordings survive a round trip through a file byte for byte, and invalid files are refused with
a reason.
"""

import json
from io import BytesIO
from pathlib import Path
from random import Random

import msgspec
import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from helpers.forged_files import forged, refused, with_column
from helpers.in_memory_source import InMemorySource
from helpers.mentions import Mentions
from helpers.recorded_runs import run_of
from helpers.samples import sample

from raftcore import Cluster, diff, recording
from raftcore.bugs import PLANTED_BUGS
from raftcore.errors import FileError
from raftcore.recording import Recording, incremental, parquet_file
from raftcore.recording.event_columns import SCHEMA
from raftcore.recording.parquet_file import from_parquet, sealed
from raftcore.recording.table_schemas import TABLES
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import Crash
from raftcore.vocabulary.events import SnapshotInstalled


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(12), every=5))
def test_a_recording_survives_a_round_trip(seed, tmp_path, monkeypatch):
    """In several parts, as a long one."""
    monkeypatch.setattr(incremental, "CHUNK_EVENTS", 300)
    monkeypatch.setattr(parquet_file, "ROW_GROUP_EVENTS", 500)
    if seed % 2:
        monkeypatch.setattr(parquet_file, "READ_AT_ONCE_EVENTS", 0)
    cluster = run_of(seed)
    Recording(cluster).save(tmp_path / "run.parquet")
    assert pq.read_metadata(tmp_path / "run.parquet").num_row_groups > 1
    loaded = Recording.load(tmp_path / "run.parquet")
    assert loaded.trace.to_bytes() == cluster.trace.to_bytes()
    assert loaded.scenario == cluster.scenario
    assert loaded.config == cluster.config
    assert loaded.server_ids == cluster.server_ids
    assert loaded.now_ms == cluster.now_ms
    assert loaded.view == cluster.view


def test_a_loaded_scenario_repeats_the_run(tmp_path):
    cluster = run_of(3)
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet")
    again = Cluster.from_scenario(loaded.scenario)
    again.run_to(loaded.now_ms)
    assert diff(again, loaded) is None


def test_a_recording_grows_while_the_run_goes_on(tmp_path):
    cluster = Cluster(size=3, seed=7)
    recording = cluster.recording
    for number in range(3):
        cluster.run_for(500)
        recording.save(tmp_path / "run.parquet")
        loaded = Recording.load(tmp_path / "run.parquet")
        assert loaded.trace.to_bytes() == cluster.trace.to_bytes(), number
    assert cluster.recording is recording


def test_pandas_opens_the_file(tmp_path):
    cluster = run_of(5)
    cluster.recording.save(tmp_path / "run.parquet")
    table = pd.read_parquet(tmp_path / "run.parquet")
    assert table["at_ms"].tolist() == [event.at_ms for event in cluster.trace]
    assert table["kind"].tolist() == [type(event).__name__ for event in cluster.trace]


def test_pandas_reads_columns_with_missing_values_with_their_types(tmp_path):
    Cluster(size=3, seed=7).recording.save(tmp_path / "run.parquet")
    table = pd.read_parquet(tmp_path / "run.parquet")
    assert {name: str(dtype) for name, dtype in table.dtypes.items() if name != "rest"} == {
        name: column.dtype.replace("str", "category")
        for name, column in TABLES["events"].items()
        if name != "ballot"  # a file has it in `rest`
    }


def test_a_file_has_the_versions_that_wrote_it(tmp_path):
    run_of(5).recording.save(tmp_path / "run.parquet")
    said = json.loads(pq.read_metadata(tmp_path / "run.parquet").metadata[b"raftlab"])
    assert (said["format"], said["version"]) == ("raftlab recording", 13)
    assert set(said["made_with"]) == {"raft-lab", "python", "pyarrow"}


def test_a_recording_of_an_existing_trace():
    cluster = run_of(8)
    told = Recording(InMemorySource(cluster.trace, cluster.scenario))
    assert told.server_ids == cluster.server_ids
    assert told.events.equals(cluster.recording.events)
    assert told.violations.equals(cluster.recording.violations)


def test_violations_are_saved(tmp_path):
    cluster = PLANTED_BUGS["2"].reproduce()
    assert cluster.violations
    cluster.recording.save(tmp_path / "run.parquet")
    loaded = Recording.load(tmp_path / "run.parquet").violations
    assert loaded["sentence"].tolist() == [violation.sentence for violation in cluster.violations]
    assert Recording(InMemorySource(cluster.trace, cluster.scenario)).violations.equals(loaded)


def test_an_unchecked_run_is_checked_when_its_violations_are_needed():
    cluster = Cluster(size=3, seed=7, checks=False)
    cluster.run_for(1_000)
    assert cluster.recording.violations.empty


# ---- what is no recording


@pytest.fixture(scope="module")
def good(tmp_path_factory) -> bytes:
    path = tmp_path_factory.mktemp("good") / "run.parquet"
    run_of(2).recording.save(path)
    return path.read_bytes()


REFUSED = r"is damaged|is a damaged|is truncated|is not a recording|but not a recording"


def test_a_truncated_file_is_refused(good, tmp_path):
    for length in (4, 5, 11, 12, 100, len(good) // 2, len(good) - 4, len(good) - 1):
        assert refused(tmp_path / "run.parquet", good[:length]) == Mentions(
            "truncated … ends after"
        )


def test_flipped_bits_are_found(good, tmp_path):
    random = Random(1)
    for place in random.sample(range(4, len(good) - 4), 1_500):
        damaged = bytearray(good)
        damaged[place] ^= 1 << random.randrange(8)
        with pytest.raises(FileError, match=REFUSED):
            from_parquet(bytes(damaged), "run.parquet")


def test_the_checksum_covers_page_headers_and_itself(good):
    checksum = good.rfind(b"raftlab_checksum")
    for place in (*range(4, 60), *range(checksum, checksum + 26)):
        for bit in range(8):
            damaged = bytearray(good)
            damaged[place] ^= 1 << bit
            with pytest.raises(FileError, match=REFUSED):
                from_parquet(bytes(damaged), "run.parquet")


@pytest.mark.parametrize("data", [b"", b"P", b"at_ms,kind\n0.0,Crashed\n", b"\x80\x04\x95pickle"])
def test_other_files_are_refused(data, tmp_path):
    assert refused(tmp_path / "run.parquet", data) == Mentions("not a recording … Parquet")


def test_other_parquet_files_are_refused(tmp_path):
    pd.DataFrame({"at_ms": [1.0]}).to_parquet(tmp_path / "other.parquet")
    error = refused(tmp_path / "run.parquet", (tmp_path / "other.parquet").read_bytes())
    assert error == Mentions("is a Parquet file … not a recording")


def test_a_file_of_a_newer_version_is_refused(good, tmp_path):
    error = refused(tmp_path / "run.parquet", forged(good, version=14, new_field="?"))
    assert error == Mentions("version 14 … version 13 … newer lab")


@pytest.mark.parametrize("version, reader", [(2, "no release"), (3, "0.3.0"), (6, "0.3.0")])
def test_an_older_file_is_left_untouched_and_its_reader_is_named(good, tmp_path, version, reader):
    path = tmp_path / "run.parquet"
    data = forged(good, version=version)
    assert refused(path, data) == Mentions(f"version {version} … version 13 … {reader}")
    assert path.read_bytes() == data


def test_a_file_of_another_format_is_refused(good, tmp_path):
    assert refused(tmp_path / "run.parquet", forged(good, format="raft movie")) == Mentions(
        "'raft movie' … 'raftlab recording'"
    )


def test_a_header_with_impossible_values_is_refused(good, tmp_path):
    error = refused(tmp_path / "run.parquet", forged(good, scenario={"size": 100, "seed": 1}))
    assert "is a damaged recording: a cluster can't have 100 servers" in error
    impossible = {
        "size": 3,
        "seed": 1,
        "actions": [{"type": "Crash", "at_ms": 1.0, "server": "S9"}],
    }
    assert "action 1 (Crash at 1 ms) names 'S9'" in refused(
        tmp_path / "run.parquet", forged(good, scenario=impossible)
    )


@pytest.mark.parametrize(
    "said", [b"", b"[" * 100_000, b"\xff\xfe", b"[]", b'{"format": 1, "version": 3}']
)
def test_a_malformed_header_is_refused(said, good, tmp_path):
    file = BytesIO()
    table, _ = from_parquet(good, "good")
    with pq.ParquetWriter(file, table.schema) as writer:
        writer.write_table(table)
        writer.add_key_value_metadata({b"raftlab": said, b"raftlab_checksum": b"0" * 8})
    assert "is a damaged recording: " in refused(tmp_path / "run.parquet", sealed(file))


def test_a_damaged_index_entry_does_not_abort_the_process(good, tmp_path):
    data = forged(good)
    checksum = pq.ParquetFile(BytesIO(data)).metadata.metadata[b"raftlab_checksum"]
    end_of_encodings = data.index(b"\x15\x02\x00\x00", data.index(b"\x19\x18\x05at_ms")) + 3
    # of four repetition levels, in a column that has one
    histogram = b"\x3c\x29\x46\x00\x00\x00\x00\x00"
    changed = data[:end_of_encodings] + histogram + data[end_of_encodings:-8]
    length = int.from_bytes(data[-8:-4], "little") + len(histogram)
    damaged = changed.replace(checksum, b"0" * 8) + length.to_bytes(4, "little") + b"PAR1"
    assert "histogram" in refused(tmp_path / "run.parquet", sealed(BytesIO(damaged)))


# ---- junk in columns


def test_a_name_that_is_no_utf_8_is_refused(good, tmp_path):
    def change(table: pa.Table) -> pa.Table:
        names = pa.DictionaryArray.from_arrays(
            np.zeros(len(table), np.int32), pa.array([b"S\xff"]).view(pa.string())
        )
        return table.set_column(SCHEMA.get_field_index("server"), SCHEMA.field("server"), names)

    assert "UTF8" in refused(tmp_path / "run.parquet", forged(good, change))


def test_long_values_survive_a_round_trip(tmp_path):
    cluster = Cluster(size=3, seed=7)
    for number in range(3):
        cluster.client("C1").set(f"k{number}", "x" * 300_000)
    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize(
    "name, values, why",
    [
        ("kind", ["Exploded"], "the column kind has the invalid value 'Exploded'"),
        ("server", ["../../etc"], "the column server has the invalid value '../../etc'"),
        ("client", ["S1"], "the column client has the invalid value 'S1'"),
        ("source", ["x" * 1_000], "the column source has the invalid value 'xxx"),
        ("what", ["x" * 1_000], "the column what has the invalid value 'xxx"),
    ],
)
def test_an_invalid_value_in_a_column_is_named(name, values, why, good, tmp_path):
    assert why in refused(tmp_path / "run.parquet", forged(good, with_column(name, *values)))


@pytest.mark.parametrize(
    "action, why",
    [(Crash(1.0, "S77"), "names 'S77'"), (Crash(-5.0, "S1"), "at -5.0 ms"), ("junk", "damaged")],
)
def test_an_impossible_action_among_the_events_is_refused(action, why, good, tmp_path):
    kinds, rest = (
        from_parquet(good, "good")[0].column(name).to_pylist() for name in ("kind", "rest")
    )
    rest[kinds.index("Acted")] = msgspec.msgpack.encode([action])
    assert why in refused(tmp_path / "run.parquet", forged(good, with_column("rest", *rest)))


def test_a_log_longer_than_all_appended_entries_is_refused(good, tmp_path):
    """Its length stands in a snapshot only, where it could be any number."""
    snapshot = SnapshotInstalled(
        1.0, "S1", last_included_index=10**12, last_included_term=1, kept=False, data=b""
    )
    run = Recording(InMemorySource(Trace(("S1",), [snapshot]), Cluster(size=1).scenario))
    with pytest.raises(ValueError, match=r"1,000,000,000,000 entries.*only 0"):
        _ = run.log


def test_only_encodings_of_parquet_1_are_used(good):
    group = pq.ParquetFile(pa.BufferReader(good)).metadata.row_group(0)
    used = {
        encoding
        for number in range(group.num_columns)
        for encoding in group.column(number).encodings
    }
    assert used <= {"PLAIN", "RLE", "RLE_DICTIONARY", "PLAIN_DICTIONARY", "BIT_PACKED"}


def test_a_missing_file_is_named(tmp_path):
    with pytest.raises(FileNotFoundError, match=r"nowhere\.parquet"):
        Recording.load(tmp_path / "nowhere.parquet")


def test_saving_over_a_file_is_atomic(good, tmp_path, monkeypatch):
    def disk_full(self, data):
        with self.open("wb") as file:
            file.write(data[:100])
        raise OSError("no space left on device")

    path = tmp_path / "run.parquet"
    path.write_bytes(good)
    monkeypatch.setattr(type(path), "write_bytes", disk_full)
    with pytest.raises(OSError, match="no space left"):
        run_of(4).recording.save(path)
    assert path.read_bytes() == good
    assert list(tmp_path.iterdir()) == [path]


def test_nothing_is_pickled():
    sources = [
        path.read_text(encoding="utf-8") for path in Path(recording.__file__).parent.glob("*.py")
    ]
    assert len(sources) > 5
    assert not any("pickle" in source for source in sources)


def test_a_file_that_waits_on_the_disk_has_the_same_bytes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = Cluster(size=3)
    cluster.run_for(1_000)
    cluster.recording.save(tmp_path / "short.parquet")
    monkeypatch.setattr(parquet_file, "SPOOLED_BYTES", 100)
    cluster.recording.save(tmp_path / "long.parquet")
    assert (tmp_path / "long.parquet").read_bytes() == (tmp_path / "short.parquet").read_bytes()
