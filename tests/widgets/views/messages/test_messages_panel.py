"""The messages panel, and the messages in the space-time panel."""

from dataclasses import dataclass

import pytest

from raftcore import Cluster, Config
from raftcore.cluster.control.scripting import run_until_view
from raftcore.vocabulary.events import MessageDelivered
from raftcore.vocabulary.messages import RequestVote
from widgets.play.commands import parse_command
from widgets.play.frame import Frame
from widgets.play.run_adapter import ClusterAdapter
from widgets.views.drawer.drawer import messages_note
from widgets.views.messages.messages_panel import MAX_ROWS, MessagesPanel
from widgets.views.space_time.space_time_panel import MAX_EVENTS, SpaceTimePanel


@dataclass
class Held:
    """An election whose requests are in flight; one of them is held."""

    cluster: Cluster
    message: int

    @property
    def frame(self) -> Frame:
        trace, view = self.cluster.trace, self.cluster.view
        return Frame(view=view, trace=trace, position=len(trace), end_ms=view.at_ms)


@pytest.fixture
def held() -> Held:
    cluster = Cluster(size=3, seed=1)
    run_until_view(
        cluster,
        lambda view: any(isinstance(sent.message, RequestVote) for sent in view.messages.values()),
    )
    last = max(cluster.view.messages)
    cluster.hold_message(last)
    return Held(cluster, last)


def test_held_messages_come_first_then_the_next_to_arrive(held: Held):
    state = MessagesPanel().view_state(held.frame)
    first, *others = state["messages"]

    assert (first["id"], first["deliver_ms"]) == (held.message, None)
    assert first["text"].startswith("RequestVote, term 1")
    assert others
    assert [one["deliver_ms"] for one in others] == sorted(one["deliver_ms"] for one in others)
    assert messages_note(held.frame) == ("1 held", False)


def test_the_number_of_rows_is_bounded(held: Held):
    for _ in range(MAX_ROWS):
        held.cluster.duplicate_message(held.message)
    state = MessagesPanel().view_state(held.frame)

    assert len(state["messages"]) == MAX_ROWS
    assert state["more"] == len(held.cluster.view.messages) - MAX_ROWS


def test_all_messages_are_held_and_delivered_also_those_without_a_row(held: Held):
    for _ in range(MAX_ROWS):
        held.cluster.duplicate_message(held.message)
    messages = set(held.cluster.view.messages)
    ClusterAdapter(held.cluster).execute(parse_command({"type": "HoldMessages"}))
    assert set(held.cluster.view.held_ms) == messages

    begin = len(held.cluster.trace)
    ClusterAdapter(held.cluster).execute(parse_command({"type": "ReleaseMessages"}))
    assert not held.cluster.view.held_ms
    assert [
        it.id for it in held.cluster.trace[begin:] if isinstance(it, MessageDelivered)
    ] == sorted(messages)


def test_all_messages_can_be_held_between_two_that_arrive_at_one_moment():
    cluster = Cluster(size=5, seed=1, config=Config(delay_ms=(10, 10)))
    cluster.run_until_elected()
    cluster.run_for(100)
    run_until_view(cluster, lambda view: not view.messages)
    run_until_view(cluster, lambda view: view.messages)
    cluster.run_until(lambda _: isinstance(cluster.trace[-1], MessageDelivered))
    later = {it.id for it in cluster.view.messages.values() if it.deliver_at_ms > cluster.now_ms}
    assert later < set(cluster.view.messages)
    ClusterAdapter(cluster).execute(parse_command({"type": "HoldMessages"}))
    assert later <= set(cluster.view.held_ms) == set(cluster.view.messages)


def test_a_held_message_stops_where_it_is_held_and_others_arrive_in_the_future(held: Held):
    held.cluster.run_for(5)
    state = SpaceTimePanel().view_state(held.frame)
    drawn = {message["id"]: message for message in state["messages"]}

    assert drawn[held.message]["way"] < 1
    assert drawn[held.message]["ended_at"] is None
    assert state["lanes"] == ["S1", "S2", "S3"]
    assert any(message["end_ms"] > state["now_ms"] for message in drawn.values())


def test_the_space_time_window_does_not_grow_with_the_run():
    cluster = Cluster(size=5, seed=7)
    sizes = []
    for _ in range(4):
        cluster.run_for(2_000)
        state = SpaceTimePanel().view_state(
            Frame(view=cluster.view, trace=cluster.trace, position=len(cluster.trace))
        )
        sizes.append(len(state["messages"]) + len(state["points"]))

    assert max(sizes) <= MAX_EVENTS
    assert max(sizes) < 2 * min(sizes)


def test_a_past_moment_shows_what_happened_next():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    state = SpaceTimePanel().view_state(
        Frame(view=cluster.trace.view_at(500), trace=cluster.trace, end_ms=1_000)
    )

    assert state["now_ms"] == 500
    assert any(message["sent_ms"] > 500 and message["ended_at"] for message in state["messages"])


def test_the_space_time_window_of_a_young_run_begins_at_0():
    cluster = Cluster(size=5, seed=7)
    cluster.run_for(400)
    state = SpaceTimePanel().view_state(Frame(view=cluster.view, trace=cluster.trace))

    assert state["from_ms"] == 0
    assert 400 < state["to_ms"] < 600
