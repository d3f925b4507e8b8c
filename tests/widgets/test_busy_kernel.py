"""A lab plays and draws while a callback keeps a real kernel from reading the page's messages."""

from ast import literal_eval
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from helpers.waiting import LIMIT_S, wait_until
from jupyter_client import BlockingKernelClient
from jupyter_client.manager import start_new_kernel

pytestmark = pytest.mark.slow

CELL = """
import asyncio, pathlib, threading, time
from ipywidgets import Button
from raftcore import Cluster
from widgets import Lab, PlaybackBar
from widgets.views import presence
from widgets.views.shared_models import heartbeat

presence.MAX_SILENCE_S = 3
lab = Lab(Cluster(size=3))
(bar,) = (view for view in lab._player.playhead.observers if isinstance(view, PlaybackBar))
button = Button()
outcome = {}

def block(_=None):
    seconds = set()
    while lab.playing and len(seconds) < presence.MAX_SILENCE_S + 3:
        seconds.add(heartbeat().second)
        time.sleep(0.05)
    outcome.update(plays=lab.playing, draws=not bar.is_behind)
    pathlib.Path("returned").touch()
    threading.Thread(target=report_pause).start()

def report_pause():
    while lab.playing:
        time.sleep(0.05)
    pathlib.Path("paused").touch()

def block_later(_):
    asyncio.get_running_loop().call_soon(block)
"""
"""It reports through files, since a cell that asked would make the kernel busy too."""


class Page:
    """Sends the messages of all widgets to one shell of the kernel."""

    def __init__(self, client: BlockingKernelClient) -> None:
        self.client = client
        self.subshell: str | None = None

    def evaluate(self, expression: str, after: str = "") -> Any:
        reply = self.client.execute(
            after, user_expressions={"value": expression}, reply=True, timeout=LIMIT_S
        )["content"]
        assert reply["status"] == "ok", reply
        return literal_eval(reply["user_expressions"]["value"]["data"]["text/plain"])

    def tell(self, model: str, **content: object) -> None:
        data = {"method": "custom", "content": content}
        message = self.client.session.msg("comm_msg", {"comm_id": model, "data": data})
        message["header"]["subshell_id"] = self.subshell
        self.client.shell_channel.send(message)

    def control(self, kind: str, **content: object) -> Any:
        self.client.control_channel.send(self.client.session.msg(kind, content))
        return self.client.get_control_msg(timeout=LIMIT_S)["content"]


@pytest.fixture
def page(tmp_path: Path) -> Iterator[Page]:
    manager, client = start_new_kernel(cwd=tmp_path)
    yield Page(client)
    client.stop_channels()
    manager.shutdown_kernel(now=True)


@pytest.mark.parametrize(
    "callback, shell", [("block", "main"), ("block_later", "main"), ("block", "subshell")]
)
def test_a_silent_page_counts_as_gone_only_after_the_callback(
    page: Page, tmp_path: Path, callback: str, shell: str
) -> None:
    button, bar = page.evaluate(
        "button.model_id, bar.model_id", after=f"{CELL}button.on_click({callback})"
    )
    if shell == "subshell":
        pytest.importorskip("ipykernel", minversion="7")
        page.subshell = page.control("create_subshell_request")["subshell_id"]
    page.tell(bar, type="ConfirmFrame", frame=1)
    page.tell(button, event="click")
    wait_until((tmp_path / "returned").exists)
    assert page.evaluate("outcome") == {"plays": True, "draws": True}

    if page.subshell:
        page.control("delete_subshell_request", subshell_id=page.subshell)
    wait_until((tmp_path / "paused").exists)


def test_a_click_acts_while_a_cell_runs(page: Page, tmp_path: Path) -> None:
    pytest.importorskip("ipykernel", minversion="7")
    bar = page.evaluate("bar.model_id", after=CELL)
    page.subshell = page.control("create_subshell_request")["subshell_id"]
    page.client.execute(
        "pathlib.Path('started').touch()\n"
        "while lab.cluster.servers['S1'].alive: time.sleep(0.05)\n"
        "pathlib.Path('seen').touch()"
    )
    wait_until((tmp_path / "started").exists)
    page.tell(bar, type="Crash", server="S1")
    wait_until((tmp_path / "seen").exists)


def test_a_click_that_names_an_unknown_subshell_is_not_lost(page: Page) -> None:
    pytest.importorskip("ipykernel", minversion="7.4")
    bar = page.evaluate("bar.model_id", after=CELL)
    page.subshell = "of another kernel"
    page.tell(bar, type="Crash", server="S1")
    assert page.evaluate("lab.cluster.servers['S1'].alive") is False


def test_the_heartbeat_says_whether_messages_arrive_in_a_subshell(page: Page) -> None:
    pytest.importorskip("ipykernel", minversion="7")
    heartbeat = page.evaluate("heartbeat().model_id", after=CELL)
    page.tell(heartbeat, type="ConfirmPresence", outputs=[])
    assert page.evaluate("heartbeat().has_subshell") is False
    page.subshell = page.control("create_subshell_request")["subshell_id"]
    page.tell(heartbeat, type="ConfirmPresence", outputs=[])
    wait_until(lambda: page.evaluate("heartbeat().has_subshell"))
