"""What a lab knows about its pages while a cell or a callback keeps a real kernel busy."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.kernel_page import Page, page_of, page_of_new_kernel

pytestmark = pytest.mark.slow

CELL = """
import asyncio, pathlib, threading, time
from ipywidgets import Button
from raftcore import Cluster
from widgets import Lab, PlaybackBar
from widgets.jupyter.browser_messages import handle_beside_cells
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

def wait_for_pause(_=None):
    pathlib.Path("started").touch()
    report_pause()

def block_later(_):
    asyncio.get_running_loop().call_soon(block)
"""
"""It reports through files, since a cell that asked would make the kernel busy too."""


@pytest.fixture
def page(tmp_path: Path) -> Iterator[Page]:
    with page_of_new_kernel(tmp_path) as page:
        yield page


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
        page.open_subshell()
        page.run("handle_beside_cells(button)")
    page.tell(bar, type="ConfirmFrame", frame=1)
    page.tell(button, event="click")
    page.wait_until((tmp_path / "returned").exists)
    assert page.evaluate("outcome") == {"plays": True, "draws": True}

    if page.subshell:
        page.control("delete_subshell_request", subshell_id=page.subshell)
    page.wait_until((tmp_path / "paused").exists)


@pytest.mark.parametrize("blocker", ["cell", "callback"])
def test_a_page_with_a_subshell_is_missed_while_the_main_shell_is_busy(
    page: Page, tmp_path: Path, blocker: str
) -> None:
    button = page.evaluate("button.model_id", after=f"{CELL}button.on_click(wait_for_pause)")
    if blocker == "callback":
        page.tell(button, event="click")
    else:
        page.start("wait_for_pause()")
    page.wait_until((tmp_path / "started").exists)
    page.open_subshell()
    page.attend()
    (heartbeat,) = (model for model in page.models.values() if "roll_call" in model)
    roll_call = heartbeat["roll_call"]
    page.wait_until(lambda: heartbeat["roll_call"] != roll_call)
    page.leave()
    page.wait_until((tmp_path / "paused").exists)


def test_a_page_without_a_subshell_is_not_missed_because_another_has_one(page: Page) -> None:
    with page_of(page.manager) as other_page:
        other_page.open_subshell()
        bar = page.evaluate("bar.model_id", after=CELL)
        for each_page in (page, other_page):
            message = each_page.tell(bar, type="ConfirmFrame", frame=1)
            each_page.wait_until(lambda message=message: message.is_idle)
        assert page.evaluate("outcome", after="block()") == {"plays": True, "draws": True}


def test_frames_wait_for_a_slow_page_while_a_cell_runs(page: Page) -> None:
    page.open_subshell()
    bar = page.evaluate("bar.model_id", after=f"{CELL}presence.MAX_SILENCE_S = 1000")
    cell = page.start(
        "print('started', flush=True)\n"
        "while not bar.is_behind: time.sleep(0.05)\n"
        "print('behind', flush=True)\n"
        "while bar.is_behind: time.sleep(0.05)"
    )
    page.wait_until(cell.text)
    page.tell(bar, type="ConfirmFrame", frame=1)
    page.wait_until(lambda: "behind" in cell.text())
    page.attend()
    assert page.finish(cell).reply["status"] == "ok"


def test_a_click_acts_while_a_cell_runs(page: Page, tmp_path: Path) -> None:
    bar = page.evaluate("bar.model_id", after=CELL)
    page.open_subshell()
    page.start(
        "pathlib.Path('started').touch()\n"
        "while lab.cluster.servers['S1'].alive: time.sleep(0.05)\n"
        "pathlib.Path('seen').touch()"
    )
    page.wait_until((tmp_path / "started").exists)
    page.tell(bar, type="Crash", server="S1")
    page.wait_until((tmp_path / "seen").exists)


def test_a_click_that_names_an_unknown_subshell_is_not_lost(page: Page) -> None:
    pytest.importorskip("ipykernel", minversion="7.4")
    bar = page.evaluate("bar.model_id", after=CELL)
    page.subshell = "of another kernel"
    page.tell(bar, type="Crash", server="S1")
    assert page.evaluate("lab.cluster.servers['S1'].alive") is False


def test_the_heartbeat_says_whether_messages_arrive_in_a_subshell(page: Page) -> None:
    heartbeat = page.evaluate("heartbeat().model_id", after=CELL)
    page.tell(heartbeat, type="ConfirmPresence", outputs=[])
    assert page.evaluate("heartbeat().has_subshell") is False
    page.open_subshell()
    page.tell(heartbeat, type="ConfirmPresence", outputs=[])
    page.wait_until(lambda: page.evaluate("heartbeat().has_subshell"))
