"""A run is identified by what happened in it, and not by how a release words or encodes that."""

from pathlib import Path

import msgspec
import pytest
from msgspec import Struct
from msgspec.structs import asdict, replace

from raftcore import Cluster, Config, Recording, Store, diff
from raftcore.server import Server
from raftcore.trace.identity import run_digest
from raftcore.vocabulary.events import ConfigChanged, Event, MessageSent, ServerEvent
from raftcore.vocabulary.messages import Opaque


def divide(store: Store, divisor: int) -> float:
    return store["seats"] / divisor


def has_no_seats(store: Store) -> bool:
    return "seats" not in store


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    """A run about which the lab writes many sentences. The user's own texts have no spaces."""
    cluster = Cluster(size=5, snapshot_every=3, commands=[divide], invariants=[has_no_seats])
    cluster.run_until_elected()
    lagging, damaged, *_ = (name for name, it in cluster.servers.items() if it.role == "follower")
    cluster.crash(lagging)
    for seats in range(12):
        cluster.client().set("seats", seats)
    cluster.submit("DIVIDE 0")
    cluster.run_for(500)
    cluster.restart(lagging)
    cluster.crash(damaged)
    cluster.flip_bit(damaged)
    cluster.restart(damaged)
    cluster.set_config(loss=0.01)
    cluster.run_for(1_000)
    return cluster


def reword(value: object) -> object:
    """A copy in which every sentence and all encoded data are different."""
    if isinstance(value, Struct):
        return replace(value, **{name: reword(field) for name, field in asdict(value).items()})
    if type(value) is str and " " in value:
        return f"Sorry: {value}"
    if isinstance(value, bytes):
        return value[::-1]
    return value


def test_wording_and_encoded_data_do_not_count(cluster: Cluster):
    changed_kinds = {type(event).__name__ for event in cluster.trace if reword(event) != event}
    assert changed_kinds >= {"Halted", "DiskDamaged", "Called", "Completed", "SnapshotInstalled"}
    assert run_digest(map(reword, cluster.trace)) == run_digest(cluster.trace)


def test_the_time_the_server_and_the_numbers_of_each_kind_of_event_count(cluster: Cluster):
    for event in {type(event): event for event in cluster.trace}.values():
        variants = [
            replace(event, **{name: value + 1})
            for name, value in asdict(event).items()
            if type(value) in (int, float) and name != "size_bytes"
        ]
        if isinstance(event, ServerEvent):
            variants.append(replace(event, server="S9"))
        if isinstance(event, MessageSent):
            variants.append(replace(event, message=replace(event.message, term=99)))
        for variant in variants:
            assert run_digest([variant]) != run_digest([event]), variant


def test_bytes_in_an_opaque_message_count():
    def digest_of(token: bytes) -> str:
        message = Opaque("Vote", {"token": token}, 1)
        return run_digest([MessageSent(0.0, 1, "S1", "S2", message, 10.0)])

    assert digest_of(b"\xff") == digest_of(b"\xff")
    assert digest_of(b"\xff") != digest_of(b"\xfe")


def test_a_new_kind_of_event_does_not_count(cluster: Cluster):
    class Overheated(Event, frozen=True):
        pass

    assert run_digest([Overheated(0.0), *cluster.trace]) == run_digest(cluster.trace)


def test_a_new_setting_counts_only_if_it_is_used():
    fields = [(field.name, field.type, field.default) for field in msgspec.structs.fields(Config)]
    new_config = msgspec.defstruct("Config", [("jitter", int, 0), *fields])
    digest = run_digest([ConfigChanged(1.0, Config(loss=0.5))])
    assert run_digest([ConfigChanged(1.0, new_config(loss=0.5))]) == digest
    assert run_digest([ConfigChanged(1.0, new_config(loss=0.5, jitter=1))]) != digest


def test_a_saved_run_is_the_same_run(cluster: Cluster, tmp_path: Path):
    cluster.recording.save(tmp_path / "run.parquet")
    assert run_digest(Recording.load(tmp_path / "run.parquet").trace) == run_digest(cluster.trace)


def test_a_link_opens_as_the_same_run_after_a_message_is_reworded(monkeypatch: pytest.MonkeyPatch):
    original = Cluster(size=3)
    original.run_until_elected()
    original.set_disk(original.followers[0], sync_fails=True)
    original.client().set("city", "Oslo")
    link = original.to_url("https://example.org/raft/")

    halt = Server._halt
    monkeypatch.setattr(Server, "_halt", lambda server, reason: halt(server, f"Sorry: {reason}"))
    replay = Cluster.from_url(link)  # a warning would fail the test
    assert list(replay.trace) != list(original.trace)
    assert diff(original, replay) is None
