"""The messages of a space-time diagram agree with the trace, and their number is bounded."""

import pytest

from raftcore import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.vocabulary.events import MessageDelivered, MessageDropped, MessageSent
from widgets.views.space_time.scene import MAX_MESSAGES, scene_of
from widgets.views.space_time.state import SentMessageState


def flights_of(cluster: Cluster, from_ms: float = 0) -> dict[int, SentMessageState]:
    scene = scene_of(cluster.trace, cluster.server_ids, from_ms, cluster.now_ms)
    return {flight["id"]: flight for flight in scene.flights}


@pytest.mark.parametrize("kind", [MessageDelivered, MessageDropped])
def test_each_message_lasts_until_it_is_delivered_or_lost(kind: type):
    cluster = Cluster(size=3, seed=1)
    cluster.isolate("S3")
    cluster.run_for(600)
    flights = flights_of(cluster)
    sent = {event.id: event for event in cluster.trace if type(event) is MessageSent}
    assert flights.keys() == sent.keys()
    ends = [event for event in cluster.trace if type(event) is kind]
    assert ends
    for end in ends:
        flight = flights[end.id]
        assert (flight["source"], flight["target"]) == (end.source, end.target)
        assert (flight["sent_ms"], flight["end_ms"]) == (sent[end.id].at_ms, end.at_ms)
        assert bool(flight["lost"]) == (kind is MessageDropped)


def test_a_message_has_the_term_of_its_sender_unless_a_client_is_involved():
    cluster = Cluster(size=3, seed=1)
    cluster.crash(cluster.run_until_elected())
    cluster.client("C1").set("x", 1)
    flights = flights_of(cluster).values()
    assert {flight["term"] for flight in flights} >= {0, 1, 2}
    for flight in flights:
        if "C1" in (flight["source"], flight["target"]):
            assert flight["term"] == 0
        else:
            sender = cluster.trace.view_after(flight["sent_at"] + 1).servers[flight["source"]]
            assert flight["term"] == sender.current_term


def test_a_message_that_was_held_ends_when_it_is_released():
    cluster = Cluster(size=3, seed=1)
    run_until_view(cluster, lambda view: view.messages)
    message = min(cluster.view.messages)
    cluster.hold_message(message)
    cluster.run_for(300)
    held = flights_of(cluster)[message]
    assert (held["ended_at"], held["end_ms"]) == (None, cluster.now_ms)
    cluster.release_message(message)
    released = flights_of(cluster)[message]
    assert released["ended_at"] is not None
    assert (released["lost"], released["end_ms"]) == ("", cluster.now_ms)


def test_a_window_with_too_many_messages_ends_early():
    cluster = Cluster(size=9)
    cluster.run_for(6_000)
    assert len(flights_of(cluster, from_ms=500)) == MAX_MESSAGES
