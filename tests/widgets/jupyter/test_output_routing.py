"""A message of a lab's widget becomes the parent of its own shell only."""

from contextvars import ContextVar
from types import SimpleNamespace

import pytest

from widgets.jupyter import output_routing


class Kernel:
    """The parts of ipykernel that keep a parent."""

    def __init__(self) -> None:
        publisher = SimpleNamespace(_parent_header=ContextVar("header"))
        self.shell = SimpleNamespace(displayhook=None, display_pub=publisher)
        self._shell_parent = ContextVar("parent")
        self.global_parents: list[tuple[object, object, str]] = []

    def set_parent(self, ident: object, parent: object, channel: str = "shell") -> None:
        self.global_parents.append((ident, parent, channel))


@pytest.fixture
def kernel(monkeypatch: pytest.MonkeyPatch) -> Kernel:
    kernel = Kernel()
    monkeypatch.setattr(output_routing, "get_ipython", lambda: SimpleNamespace(kernel=kernel))
    monkeypatch.setattr(output_routing, "_comm_ids", set())
    output_routing.keep_output_in_cells("lab")
    return kernel


def test_what_a_click_displays_answers_that_click(kernel: Kernel):
    click = {"header": {"msg_id": "click"}, "content": {"comm_id": "lab"}}
    kernel.set_parent([b"page"], click)
    assert kernel.shell.display_pub._parent_header.get() == click["header"]
    assert kernel.global_parents == []


def test_the_message_of_another_widget_is_passed_on_unchanged(kernel: Kernel):
    message = {"header": {"msg_id": "drag"}, "content": {"comm_id": "slider"}}
    kernel.set_parent([b"page"], message)
    assert kernel.global_parents == [([b"page"], message, "shell")]
