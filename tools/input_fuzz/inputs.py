"""The kinds of inputs.

Each is a function that creates one case from a random number generator, and raises AssertionError
for a failure.
"""

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from io import BytesIO
from pathlib import Path
from random import Random
from typing import Any

import msgspec
import pyarrow as pa
import pyarrow.parquet as pq

from raftcore import Cluster, Config, Scenario
from raftcore.checks.linearizability import KEY_VALUE, check
from raftcore.checks.linearizability.history_files import read_edn, read_jepsen, read_kv
from raftcore.fuzz.workload import RandomRun
from raftcore.recording import Recording
from raftcore.recording.event_columns import SCHEMA, STRING_COLUMNS
from raftcore.recording.parquet_file import Header, from_parquet, sealed
from raftcore.recording.sources import FileSource
from raftcore.recording.table_schemas import TABLES
from raftcore.recording.validation import check_columns
from raftcore.statemachine.command_text import format_command, parse_command
from raftcore.vocabulary.errors import CommandError, FileError, RaftLabError
from tools.input_fuzz.api_calls import CALLS, valid_cluster
from tools.input_fuzz.junk import FOLDER, broken_bytes, broken_json
from tools.input_fuzz.study_calls import studies
from tools.input_fuzz.widget_calls import SCREENS_AND_FIGURES
from widgets import to_html

SCRIPT = "</script><script>alert(1)</script>"
_FILE = Path(FOLDER.name, "case")


@contextmanager
def allow_errors(*allowed: type[Exception]) -> Iterator[None]:
    """Allow these errors, if their messages are neither empty nor too long."""
    try:
        yield
    except allowed as error:
        assert str(error), "the error has no message"
        assert len(str(error)) < 5_000, f"the error has {len(str(error)):,} characters"


# ---- text


_WORDS = (
    "SET",
    "get",
    "CAS",
    "x",
    "1",
    "'",
    '"',
    "\\",
    " ",
    "\t",
    "\n",
    "STALE",
    "'a b'",
    '"\\u00e9"',
    "é",
    "\ud800",
    "\0",
    "LOG",
    "DELETE",
)


def command(random: Random) -> None:
    """A text for the command bar."""
    text = "".join(
        random.choice(_WORDS) + random.choice((" ", "")) for _ in range(random.randrange(9))
    )
    with allow_errors(CommandError):
        made = parse_command(text)
        assert parse_command(format_command(made)) == made


_TOKENS = (
    b"{",
    b"}",
    b"[",
    b"]",
    b'"',
    b":",
    b",",
    b"null",
    b"1e999",
    b"\xff",
    b"\xed\xa0\x80",
    b"\\ud800",
    b"-1",
    b"NaN",
    b"[" * 3_000,
    b":ok",
)


def scenario(random: Random) -> None:
    """A broken scenario file. If it loads, it must be possible to save and run it."""
    whole = _scenario()
    tree = msgspec.json.encode(broken_json(random, msgspec.json.decode(whole)))
    text = broken_bytes(random, whole, _TOKENS) if random.random() < 0.3 else tree
    with allow_errors(FileError):
        loaded = Scenario.from_json(text)
        assert Scenario.from_json(loaded.to_json()) == loaded
        with allow_errors(RaftLabError):
            cluster = Cluster.from_scenario(loaded, checks=False)
            cluster.run_for(30)


@cache
def _scenario() -> bytes:
    cluster = valid_cluster()
    rule = {
        "server": None,
        "rule": "answer_request_vote",
        "function": "raftcore.consensus.election:answer_request_vote",
        "importable": True,
    }
    said = json.loads(cluster.scenario.to_json())
    said["scenario"]["rules"] = [rule]
    return json.dumps(said).encode()


_HISTORIES = {
    read_kv: (
        b'{:process 0, :type :invoke, :f :put, :key "x", :value "1"}\n{:process 0, :type :ok, '
        b':f :put, :key "x", :value "1"}\n'
        b'{:process 1, :type :invoke, :f :get, :key "x", :value nil}\n{:process 1, :type :ok, '
        b":f :get, "
        b':key "x", :value "1"}\n'
    ),
    read_edn: (
        b"{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :info, :f :write, "
        b":value 1, :time 3}\n"
        b"{:process 1, :type :invoke, :f :cas, :value [1 2]}\n{:process 1, :type :fail, :f :cas, "
        b":value [1 2]}\n"
    ),
    read_jepsen: (
        b"INFO  jepsen.util - 0\t:invoke\t:write\t1\nINFO  jepsen.util - 0\t:ok\t:write\t1\n"
        b"INFO  jepsen.util - 1\t:invoke\t:read\tnil\nINFO  jepsen.util - 1\t:ok\t:read\t1\n"
    ),
}


def history(random: Random) -> None:
    """A broken file with a client history."""
    read = random.choice(list(_HISTORIES))
    _FILE.write_bytes(
        broken_bytes(
            random,
            _HISTORIES[read] * random.choice((1, 3)),
            (*_TOKENS, b"#", b"\t", b"\n", b"nil", b":info", b":cas"),
        )
    )
    with allow_errors(FileError):
        check(read(_FILE), KEY_VALUE, budget=2_000)


# ---- recordings


@cache
def _recordings() -> tuple[bytes, ...]:
    """Sound files.

    No error is allowed here: a loaded recording reports our own mistakes as damage, which the cases
    would accept.
    """
    lone, run = Cluster(size=1, seed=1, config=Config(snapshot_every=3)), RandomRun(3)
    lone.client("C1").set("x", SCRIPT)
    lone.run_for(100)
    run.run_faults(rounds=10)
    found = []
    for cluster in (lone, run.cluster):
        cluster.recording.save(_FILE)
        found.append(_FILE.read_bytes())
        table, header = _parsed(found[-1])
        for loaded in (
            _load(found[-1]),
            _load(_file(table, json.loads(msgspec.json.encode(header)))),
            _without_file(table, header),
        ):
            for look in _looks(loaded):
                look()
            to_html(loaded, _FILE)
    return tuple(found)


def recording(random: Random) -> None:
    """A broken or forged recording.

    If it loads, each of its methods must work or raise FileError.
    """
    data = random.choice(_recordings())
    with allow_errors(FileError):
        tokens = (b"PAR1", b"RAFTLAB>", b"\x00" * 9)
        loaded = (
            _load(broken_bytes(random, data, tokens))
            if random.random() < 0.3
            else _forged(random, data)
        )
        for look in random.sample(_looks(loaded), 4):
            with allow_errors(FileError):
                look()


def page(random: Random) -> None:
    """The HTML page of a forged recording. No text of the file may become code of the page."""
    data = random.choice(_recordings())
    with allow_errors(FileError):
        to_html(_forged(random, data), _FILE)
        assert b"<script>alert" not in _FILE.read_bytes()


def _load(data: bytes) -> Recording:
    _FILE.write_bytes(data)
    return Recording.load(_FILE)


def _looks(loaded: Recording) -> tuple[Callable[[], Any], ...]:
    return (
        lambda: loaded.view,
        lambda: loaded.violations,
        lambda: loaded.trace,
        lambda: loaded.server_ids,
        lambda: loaded.to_edn(_FILE),
        lambda: loaded.to_shiviz(_FILE),
        lambda: loaded.save(_FILE),
        *(lambda name=name: getattr(loaded, name) for name in TABLES),
    )


@cache
def _parsed(data: bytes) -> tuple[pa.Table, Header]:
    return from_parquet(data, "sound")


def _forged(random: Random, data: bytes) -> Recording:
    """A recording with a right checksum, and changes in its header, its columns or both.

    Raises FileError.
    """
    table, header = _parsed(data)
    forges_header = random.random() < 0.4
    for _ in range(random.choice((0, 1, 1, 2) if forges_header else (1, 1, 2))):
        table = _broken_table(random, table)
    if forges_header:
        return _load(_file(table, broken_json(random, json.loads(msgspec.json.encode(header)))))
    return _without_file(table, header)


def _without_file(table: pa.Table, header: Header) -> Recording:
    """What `Recording.load` makes of these columns.

    Parquet would return the same ones, and take most of the time.
    """
    check_columns(table, header.now_ms, "forged")
    return Recording(FileSource(table, header, "forged"), table, lambda: header.violations or ())


def _file(table: pa.Table, header: Any) -> bytes:
    file = BytesIO()
    with pq.ParquetWriter(
        file,
        table.schema,
        compression="none",
        use_dictionary=list(STRING_COLUMNS),
        write_statistics=False,
    ) as writer:
        writer.write_table(table)
        writer.add_key_value_metadata(
            {b"raftlab": json.dumps(header).encode(), b"raftlab_checksum": b"0" * 8}
        )
    return sealed(file)


_VALUES = {
    pa.float64(): (0.0, -1.0, 1e300, float("nan"), float("inf"), 5.0),
    pa.int64(): (0, 1, 2, 3, -1, 2**62, 10**6, 60, 300),
    pa.binary(): (
        b"",
        b"\x90",
        b"\xc1",
        b"\x91" * 2_000,
        b"\x91\xcf\xff\xff\xff\xff\xff\xff\xff\xff",
        b"\xdd\xff\xff\xff\xff",
    ),
}
_NAMES = (
    "S1",
    "S2",
    "S9",
    "C1",
    "",
    SCRIPT,
    "follower",
    "leader",
    "Crashed",
    "Committed",
    "SnapshotInstalled",
    "LogTruncated",
    "stale term",
)


def _broken_table(random: Random, table: pa.Table) -> pa.Table:
    """The table with other values in one column, mostly in events that use this column."""
    place = random.randrange(len(SCHEMA))
    field, values = SCHEMA.field(place), table.column(place).to_pylist()
    used = [row for row, value in enumerate(values) if value is not None]
    junk = (
        *_VALUES.get(field.type, _NAMES),
        *([None] if field.nullable else []),
        *random.sample(values, 3),
    )
    for _ in range(random.choice((1, 1, 3))):
        row = (
            random.choice(used) if used and random.random() < 0.8 else random.randrange(len(values))
        )
        values[row] = random.choice([value for value in junk if value != values[row]])
    return table.set_column(place, field, pa.array(values, field.type))


INPUT_KINDS: dict[str, Callable[[Random], None]] = (
    {
        "command": command,
        "scenario": scenario,
        "history": history,
        "recording": recording,
        "page": page,
    }
    | CALLS
    | SCREENS_AND_FIGURES
    | {"studies": studies}
)
