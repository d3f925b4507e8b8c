"""Widgets number their updates, and send their state again when a page reports a gap."""

from typing import Any

import pytest

from widgets import Ring
from widgets.jupyter.boxes import Box, VBox
from widgets.views.shared_models import heartbeat


@pytest.fixture
def updates(monkeypatch: pytest.MonkeyPatch) -> list[dict[str, Any]]:
    """The messages of all widgets, each with the id of its `model`."""
    messages: list[dict[str, Any]] = []

    def send(comm: Any, data: dict[str, Any], **_: object) -> None:
        messages.append({"model": comm.comm_id, **data})

    monkeypatch.setattr(type(heartbeat().comm), "send", send)
    return messages


def answer_roll_call(**details: int) -> None:
    heartbeat()._handle_custom_msg({"type": "ConfirmPresence", **details}, [])


def test_only_the_open_widgets_that_may_have_lost_an_update_are_sent_again(
    updates: list[dict[str, Any]],
):
    earlier_box, box, closed_box, ring = Box([]), VBox([]), Box([]), Ring()
    updates.clear()
    for widget in (earlier_box, box, closed_box, ring):
        widget.add_class("changed")
    closed_box.close()
    closed_box.send_state()
    heartbeat().second += 1
    numbers = [update["raft_lab_update"] for update in updates]
    assert numbers == list(range(numbers[0], numbers[0] + 5))

    updates.clear()
    answer_roll_call()
    assert updates == []
    answer_roll_call(first_lost_update=numbers[1])
    states = {update["model"]: update["state"] for update in updates}
    assert states == {widget.model_id: widget.get_state() for widget in (box, ring, heartbeat())}
    for widget in (earlier_box, box, ring):
        widget.close()
