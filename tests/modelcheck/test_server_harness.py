"""One real server without clock and network, and its disk, which syncs explicitly."""

import pytest

from raftcore import Rules
from raftcore.bugs.storage import VotesBeforeSync
from raftcore.consensus import election
from raftcore.consensus.node_io import DeadlineReached, Stimulus
from raftcore.consensus.state import NodeState
from raftcore.modelcheck import Bounds
from raftcore.modelcheck.canonical import canonicalize
from raftcore.modelcheck.server_harness import HarnessDisk, ServerHarness
from raftcore.modelcheck.state import SYNC, Packet
from raftcore.storage.disk import Disk
from raftcore.storage.wal import WriteAheadLog
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import CANDIDATE
from raftcore.vocabulary.events import RoleChanged, Synced, TimerSet
from raftcore.vocabulary.messages import RequestVote
from raftcore.vocabulary.persistent_state import HardState


def test_sync_covers_what_was_written_before_it() -> None:
    disk, calls = HarnessDisk({}, is_slow=True), []
    disk.append("a", b"1")
    disk.sync(lambda kept: calls.append(("first", kept)))
    disk.append("a", b"2")
    disk.append("b", b"3")
    disk.sync(lambda kept: calls.append(("second", kept)))
    disk.append("a", b"4")
    assert disk.read("a") == b"124"
    assert disk.synced == {"a": b"", "b": b""}
    disk.finish_sync()
    assert disk.synced == {"a": b"1", "b": b""}
    disk.finish_sync()
    assert disk.synced == {"a": b"12", "b": b"3"}
    assert calls == [("first", True), ("second", True)]
    assert disk.syncs == []


def test_fast_disk_syncs_at_once() -> None:
    disk, calls = HarnessDisk({"a": b"1"}, is_slow=False), []
    disk.append("a", b"2")
    assert disk.synced == {"a": b"1"}
    disk.sync(calls.append)
    assert calls == [True]
    disk.append("a", b"3")
    assert disk.synced == {"a": b"12"}


@pytest.mark.parametrize("is_slow", [False, True])
def test_removal_is_durable_at_once(is_slow: bool) -> None:
    disk: Disk = HarnessDisk({"a": b"123", "b": b"4"}, is_slow)
    disk.remove("b")
    disk.remove("never there")
    assert disk.names() == ["a"]
    assert disk.read("a") == b"123"
    assert disk.read("b") == b""
    assert isinstance(disk, HarnessDisk)
    assert disk.synced == {"a": b"123"}


def test_server_sends_nothing_before_its_disk_has_synced() -> None:
    harness = ServerHarness(Bounds(slow_disks=True), "S1", {})
    harness.server.start()
    harness.apply(DeadlineReached())
    assert RoleChanged(0.0, "S1", CANDIDATE, 1) in harness.outputs
    assert not [
        output for output in harness.outputs if isinstance(output, Packet | Synced | TimerSet)
    ]
    harness.outputs.clear()
    harness.apply(SYNC)
    synced, *packets = harness.outputs
    assert synced == Synced(0.0, "S1", 1, "S1", 0)
    assert [(packet.source, packet.target) for packet in packets if isinstance(packet, Packet)] == [
        ("S1", "S2"),
        ("S1", "S3"),
    ]


def test_message_during_a_sync_has_the_same_effect_as_after_it() -> None:
    """So a model need not deliver it before."""
    request = RequestVote(term=2, candidate_id="S2", last_log_index=0, last_log_term=0)
    orders: tuple[tuple[str | Stimulus, ...], ...] = (
        (DeadlineReached(), request, SYNC),
        (DeadlineReached(), SYNC, request),
    )
    early, late = (ServerHarness(Bounds(slow_disks=True), "S1", {}) for _ in orders)
    for harness, order in zip((early, late), orders, strict=True):
        harness.server.start()
        for stimulus in order:
            harness.apply(stimulus)
    assert early.outputs == late.outputs
    assert canonicalize(early.server) == canonicalize(late.server)
    assert early.server.node.state.voted_for == "S2"


def test_server_recovers_from_the_files_of_an_earlier_one() -> None:
    first = ServerHarness(Bounds(slow_disks=True), "S1", {})
    first.server.start()
    for _ in range(2):
        first.apply(DeadlineReached())
        left = dict(first.disk.synced)
        first.apply(SYNC)
    before, after = (
        ServerHarness(Bounds(), "S1", kept).server.node.state for kept in (left, first.disk.synced)
    )
    assert (before.current_term, before.voted_for) == (1, "S1")
    assert (after.current_term, after.voted_for) == (2, "S1")


# ---- canonical states


def test_order_of_targets_does_not_matter() -> None:
    def start_election_reversed(me: NodeState) -> None:
        election.start_election(me)
        me.outbox.reverse()

    forth, back = (
        ServerHarness(Bounds(slow_disks=True, rules=rules), "S2", {})
        for rules in (Rules(), Rules(start_election=start_election_reversed))
    )
    for harness in (forth, back):
        harness.server.start()
        harness.apply(DeadlineReached())
    assert canonicalize(forth.server) == canonicalize(back.server)
    for harness in (forth, back):
        harness.apply(SYNC)
    assert forth.outputs == back.outputs
    assert [output.target for output in back.outputs if isinstance(output, Packet)] == ["S1", "S3"]


def test_held_back_messages_are_part_of_the_state() -> None:
    correct, early = (
        ServerHarness(Bounds(slow_disks=True, rules=rules), "S3", {})
        for rules in (Rules(), Rulebook(server=VotesBeforeSync))
    )
    request = RequestVote(term=1, candidate_id="S1", last_log_index=0, last_log_term=0)
    for harness in (correct, early):
        harness.server.start()
    assert canonicalize(correct.server) == canonicalize(early.server)
    for harness in (correct, early):
        harness.apply(request)
    assert canonicalize(correct.server) != canonicalize(early.server)
    for harness in (correct, early):
        harness.apply(SYNC)
    assert canonicalize(correct.server) == canonicalize(early.server)


def test_synced_and_syncing_data_is_part_of_the_state() -> None:
    disks = [
        HarnessDisk(kept, is_slow=True)
        for kept in ({"a": b""}, {"a": b""}, {"a": b"1"}, {"a": b"12"})
    ]
    early, late, begun, whole = disks
    early.append("a", b"1")
    early.sync(bool)
    early.append("a", b"2")
    late.append("a", b"12")
    late.sync(bool)
    begun.append("a", b"2")
    assert [disk.read("a") for disk in disks] == [b"12"] * 4
    assert len({canonicalize(disk) for disk in disks}) == 4
    whole.append("a", b"3")
    assert canonicalize(whole) != canonicalize(HarnessDisk(whole.synced, is_slow=True))


def test_overwritten_records_of_a_log_do_not_matter() -> None:
    """One server reached its term in one step, the other in two."""
    logs = []
    for terms in ([2], [1, 2]):
        disk = HarnessDisk({}, is_slow=False)
        log = WriteAheadLog(disk)
        for term in terms:
            log.append(HardState(term))
        log.sync(bool)
        logs.append(log)
    one, other = logs
    assert one.disk.read("wal.1") != other.disk.read("wal.1")
    assert canonicalize(one) == canonicalize(other)
