"""A later release may add a setting or an action without raising a format's version."""

import json

import msgspec
import pytest

from raftcore import Cluster, FileError, Recording, Scenario
from raftcore.course import score
from raftcore.course.predictions import saved_answers

ADDITIONS = {
    "max_lag_ms": (b'"sync_ms":', b'"max_lag_ms":5,"sync_ms":'),
    "Melt": (b'"type":"Crash"', b'"type":"Melt"'),
}


def read_scenario(cluster, _file):
    Scenario.from_json(msgspec.json.encode(json.loads(cluster.scenario.to_json())).decode())


def read_recording(cluster, file):
    cluster.recording.save(file)
    Recording.load(file)


def read_link(cluster, _file):
    Cluster.from_url(cluster.to_url("https://example.org"))


def read_answers(cluster, file):
    answer = {"question": "?", "given": 1, "cell": "", "at_ms": 0, "scenario": cluster.scenario}
    document = {"format": saved_answers.FORMAT, "version": saved_answers.VERSION}
    file.write_bytes(msgspec.json.encode(document | {"answers": [answer]}))
    score(file)


@pytest.mark.parametrize("read", [read_scenario, read_recording, read_link, read_answers])
@pytest.mark.parametrize("name", ADDITIONS)
def test_a_reader_names_what_it_does_not_know(read, name: str, tmp_path, monkeypatch):
    cluster = Cluster(size=3, sync_ms=2)
    cluster.crash("S1")
    encode = msgspec.json.encode

    def encode_as_later_release(value, **options):
        text = encode(value, **options)
        old, new = ADDITIONS[name]
        return text if name.encode() in text else text.replace(old, new)

    monkeypatch.setattr(msgspec.json, "encode", encode_as_later_release)
    with pytest.raises(FileError, match=name) as caught:
        read(cluster, tmp_path / "file.parquet")
    assert "upgrade" in str(caught.value) or "version" in str(caught.value)
