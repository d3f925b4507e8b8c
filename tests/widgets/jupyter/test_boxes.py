"""Closing a box releases everything in it, also in the browser."""

import pytest

from widgets.jupyter.boxes import Box, VBox, close_widgets


def test_a_closed_box_leads_to_no_other_widget(monkeypatch: pytest.MonkeyPatch) -> None:
    inner = Box([])
    outer = VBox([inner])
    sent: list[object] = []
    monkeypatch.setattr(VBox, "send_state", lambda box, key: sent.append((key, box.children)))
    close_widgets([outer])
    assert sent == [("children", ()), ("children", ())], (
        "the browser keeps the children before the last message"
    )
    assert (inner.comm, outer.comm) == (None, None)
