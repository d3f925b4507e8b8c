"""Limited bandwidth: what a server can send, and what becomes of the messages that wait."""

from math import inf, nan
from pathlib import Path
from random import Random
from typing import Any

import pytest
from msgspec.msgpack import encode

from raftcore import PRODUCTION, Cluster, Config, ConfigError, Recording, RequestVote
from raftcore._support.copying import copy_state
from raftcore.actions import DelayMessage, DropMessage, HoldMessage
from raftcore.cluster.network.clock import VirtualClock
from raftcore.cluster.network.loopback_transport import LoopbackTransport
from raftcore.cluster.network.uplink import MAX_QUEUED_MESSAGES, Uplink
from raftcore.fuzz import hunt
from raftcore.vocabulary.events import Event, MessageDelivered, MessageDropped, MessageSent
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.reasons import Reason

MESSAGE = RequestVote(1, "S1", 0, 0)
SIZE = len(encode(MESSAGE))


class Sender:
    """S1 with an uplink that sends one MESSAGE each millisecond."""

    def __init__(self, delay_ms: tuple[float, float] = (0, 0)) -> None:
        self.clock = VirtualClock()
        self.events: list[Event] = []
        self.network = LoopbackTransport(self.clock, 1, Link(delay_ms), self.events.append)
        for name in ("S2", "S3", "S4"):
            self.network.join(name, lambda _message: None)
        self.uplink = Uplink(self.network, SIZE * 8 / 1_000)

    def send(self, at_ms: float, target: str, count: int = 1) -> None:
        self.clock.run(at_ms, 100_000)
        self.clock.now_ms = at_ms
        self.uplink.send("S1", [(target, MESSAGE)] * count)

    def deliveries(self) -> list[MessageDelivered]:
        assert self.clock.run(1e6, 100_000)
        return [event for event in self.events if isinstance(event, MessageDelivered)]


def test_a_later_message_takes_half_of_the_bandwidth():
    sender = Sender()
    sender.send(0, "S2", 3)
    sender.send(0.5, "S3")
    assert [event.at_ms for event in sender.deliveries()] == pytest.approx([1.5, 2.5, 3, 4])


@pytest.mark.parametrize("delay_ms", [(0, 0), (0, 9)])
def test_messages_arrive_in_order_and_never_faster_than_the_limit(delay_ms: tuple[float, float]):
    sender = Sender(delay_ms)
    random = Random(1)
    for at_ms in range(100):
        sender.send(at_ms, random.choice(["S2", "S3", "S4"]), 3)
    deliveries = sender.deliveries()
    assert len(deliveries) == 300
    assert all(event.at_ms > count - 0.001 for count, event in enumerate(deliveries, 1))
    assert deliveries[-1].at_ms < 300.001 + delay_ms[1]
    ids = [event.id for event in deliveries if event.target == "S2"]
    assert ids == sorted(ids)


def test_an_unreachable_receiver_uses_no_bandwidth():
    sender = Sender()
    sender.network.set_link("S1", "S2", Link((0, 0), up=False))
    sender.network.join("S3", None)
    for target in ("S2", "S3", "S4"):
        sender.send(1, target)
    assert [event.at_ms for event in sender.deliveries()] == pytest.approx([2])


def test_a_full_queue_drops_messages_and_leaves_the_others_alone():
    sender = Sender()
    sender.send(0, "S2", MAX_QUEUED_MESSAGES + 5)
    sender.send(0, "S3")
    reasons = [event.reason for event in sender.events if isinstance(event, MessageDropped)]
    assert reasons == [Reason.QUEUE_FULL] * 5
    assert len(sender.deliveries()) == MAX_QUEUED_MESSAGES + 1


@pytest.mark.parametrize("seed", range(4))
def test_a_message_is_dropped_exactly_when_a_thousand_others_still_wait(seed: int):
    """The queue never empties, and each millisecond makes room for one message."""
    random = Random(seed)
    sender = Sender()
    sender.send(0, "S2", 600)
    accepted_count = 600
    dropped_count = at_ms = 0
    for _ in range(20):
        at_ms += random.randint(1, 150)
        count = random.randint(100, 200)
        sender.send(at_ms + 0.5, "S2", count)
        room = 1_000 - (accepted_count - at_ms)
        accepted_count += min(count, room)
        dropped_count += max(count - room, 0)
        assert sum(isinstance(event, MessageDropped) for event in sender.events) == dropped_count
    assert dropped_count > 0
    assert len(sender.deliveries()) == accepted_count


def test_a_copy_for_a_fork_has_its_own_queues():
    sender = Sender()
    sender.send(0, "S2", 3)
    copied_events: list[Event] = []
    copy_state(sender.uplink, [(sender.events, copied_events)]).lose_power()
    assert [type(event) for event in copied_events] == [MessageDropped] * 3
    assert len(sender.deliveries()) == 3


def with_queued_message() -> tuple[Cluster, MessageSent]:
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=0.001)
    cluster.time_out("S1")
    cluster.run_for(10)
    return cluster, cluster.view.messages[1]


@pytest.mark.parametrize(
    "fault, outcome",
    [
        (lambda cluster: cluster.crash("S1"), Reason.SENDER_DOWN),
        (lambda cluster: cluster.crash("S1", power_loss=False), "delivered"),
        (lambda cluster: cluster.pause("S1"), "delivered"),
        (lambda cluster: cluster.isolate("S1"), Reason.LINK_CUT),
        (lambda cluster: cluster.crash("S2", "S3"), Reason.SERVER_DOWN),
        (lambda cluster: cluster.set_config(loss=1), Reason.LOST),
        (lambda cluster: cluster.set_config(delay_ms=(5_000, 5_000)), None),
        (lambda cluster: cluster.act(DropMessage(10, 1)), Reason.LOST),
        (lambda cluster: cluster.act(HoldMessage(10, 1)), None),
        (lambda cluster: cluster.act(DelayMessage(10, 1, 5_000)), None),
    ],
)
def test_what_becomes_of_a_queued_message(fault: Any, outcome: object):
    cluster, message = with_queued_message()
    fault(cluster)
    cluster.run_for(2_000)
    outcomes = [
        getattr(event, "reason", "delivered")
        for event in cluster.trace
        if isinstance(event, MessageDelivered | MessageDropped) and event.id == message.id
    ]
    assert outcomes == ([outcome] if outcome else [])


def test_forks_files_links_and_code_repeat_an_overloaded_run(tmp_path: Path):
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=0.05)
    cluster.start_workload(rate=100)
    for _ in range(100):
        cluster.run_for(10)
        assert all(sent.deliver_at_ms >= cluster.now_ms for sent in cluster.view.messages.values())
    cluster.set_config(delay_ms=(1, 2))
    cluster.crash("S1", "S2", "S3")
    cluster.run_for(100)
    events = list(cluster.trace)
    assert any(getattr(event, "reason", None) is Reason.SENDER_DOWN for event in events)
    cluster.recording.save(tmp_path / "run.parquet")
    recording = Recording.load(tmp_path / "run.parquet")
    names: dict[str, Any] = {}
    exec(cluster.as_code(), names)
    for copy in (
        cluster.fork(),
        recording,
        Cluster.from_url(cluster.to_url("https://example.org")),
        names["cluster"],
    ):
        assert list(copy.trace) == events


@pytest.mark.parametrize("value", [-1, 1e-9, inf, nan, True, "10", None, (1, 2)])
def test_a_bad_bandwidth_is_refused(value: Any):
    with pytest.raises(ConfigError, match=r"bandwidth_mbps=.*0 for no limit"):
        Config(bandwidth_mbps=value)


@pytest.mark.parametrize("mbps", [0.02, 0.2])
def test_raft_is_safe_with_little_bandwidth(mbps: float):
    assert hunt(config=Config(bandwidth_mbps=mbps), seeds=3, cores=1) is None


def test_rounding_does_not_keep_a_message_waiting_for_ever():
    """In this run, nine equal messages come within a float's last digit of leaving."""
    config = PRODUCTION.replace(snapshot_every=20, reads="lease", bandwidth_mbps=0.03)
    assert hunt(config=config, seeds=[68], cores=1) is None


@pytest.mark.filterwarnings("error")
def test_a_link_of_1_0_0_with_set_config_opens_without_a_warning():
    cluster = Cluster.from_url(
        "#eNpFjcsOwiAQRf9l1sTAoiZl6ye4NIYQmCKxLcqjiZL%2Du0NtdHdzz31USAZnHX0AWSH5N4LsGCREC1IwMGEe"
        "vGvsEVEtIRMf9JiQ0A3NXT1LiGX6mSNqi1G5oqPdzZVBLCMmkJcrBYIjVcnMGKnHGWiTfZgbr5BfD3qAM%2DbT9"
        "5lwVhNBfuCtnTYp1jblF%5Fx%5F7LGOb0HrHaZMS6Ln1ogj6p4PsH4AvHpN7w"
    )
    assert (cluster.config.loss, cluster.config.bandwidth_mbps) == (0.1, 0)
