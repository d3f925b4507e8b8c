"""Shows scenes in the docked lab of a notebook, and collects their defects.

To take pictures::

    screen = Screen(page)
    for name in MOMENTS:
        screen.open(name)
        page.screenshot(path=f"{name}.png")
"""

import json
import time
from ast import literal_eval
from pathlib import Path
from typing import Any, NamedTuple

from helpers.paths import ROOT
from playwright.sync_api import Page

from browser.notebook_page import LIMIT_MS, NOTEBOOK, put
from browser.screen.scenes import SCENES

INSPECTOR = Path(__file__).with_name("inspector.js").read_text(encoding="utf-8")
SET_UP = f"""import sys
sys.path.append({str(ROOT / "tests")!r})
from browser.screen.scenes import Stage
sys.path.pop()
stage = Stage()"""
EVALUATE = f"""async (result) => {{
    const {{ kernel }} = {NOTEBOOK}.sessionContext.session;
    const request = {{ code: "", silent: true, user_expressions: {{ result }} }};
    const {{ content }} = await kernel.requestExecute(request).done;
    return content.user_expressions.result;
}}"""
ATTEMPTS = 10
"""A defect counts if it outlasts this many frames, each after a round trip to the kernel."""


class Size(NamedTuple):
    width: int
    height: int
    ring_px: int
    """The least height of a ring of five servers."""


SMALL = Size(1280, 585, ring_px=170)
LAPTOP = Size(1366, 657, ring_px=220)
LARGE = Size(1920, 1080, ring_px=220)
SIZES = (SMALL, LAPTOP, LARGE)


class Screen:
    def __init__(self, page: Page, size: Size = LAPTOP, *, allows_read_all: bool = False) -> None:
        self.page = page
        self._allows_read_all = allows_read_all
        self.defects: dict[str, str] = {}
        """Each defect that `check` has found, and where it was first seen."""
        self._size = size
        self._scene = ""
        self._is_maximised = False
        self._rings: dict[tuple[bool, int, int, int], list[int]] = {}
        """The ring's first box, by whether it is maximised, and the numbers of goals, runs and
        servers.
        """
        page.set_viewport_size({"width": size.width, "height": size.height})
        page.evaluate("window.jupyterapp.shell.collapseLeft()")
        page.evaluate(f"() => {{ {INSPECTOR} }}")
        put(page, SET_UP)

    def open(self, name: str) -> None:
        self._scene = name
        self.close_panel()
        self._ask("open", name)
        self._inspect()
        if panel := SCENES[name].panel:
            self.open_panel(panel)

    def play(self, span_ms: int) -> None:
        self._ask("play", span_ms)

    def fork(self) -> None:
        self._ask("fork")

    def panels(self) -> list[str]:
        tabs = self.page.locator(".rl-lab [data-tab]")
        return tabs.evaluate_all("(tabs) => tabs.map((tab) => tab.dataset.tab)")

    def open_panel(self, title: str) -> None:
        self._click(f"[data-tab='{title}'][aria-selected=false]")

    def close_panel(self) -> None:
        self._click("[data-tab][aria-selected=true]")

    def compare(self, part: str) -> None:
        """Show the "logs", the "stores" or the "plot" of both runs of a fork."""
        self._inspect()
        self.close_panel()
        self._click(f"[data-do=compare-{part}]")

    def toggle_maximised(self) -> None:
        self._click("[data-do=maximise]")
        self._is_maximised = not self._is_maximised

    def check(self, step: str, *, scrolls_logs: bool = False) -> None:
        """Record the defects that last. A view may need a few frames to fit into a new box."""
        for _ in range(ATTEMPTS):
            defects = self.find_defects(scrolls_logs=scrolls_logs)
            if all(defect in self.defects for defect in defects):
                return
        for defect in defects:
            self.defects.setdefault(defect, f"{self._scene}, {step}")

    def report(self) -> str:
        return "\n".join(f"{defect} ({where})" for defect, where in self.defects.items())

    def find_defects(self, *, scrolls_logs: bool = False) -> list[str]:
        """What is wrong on the screen now. Each text begins with its kind and a colon."""
        seen = self._inspect(scrolls_logs=scrolls_logs)
        defects = seen["defects"]
        if self._allows_read_all:
            defects = [defect for defect in defects if not defect.startswith("long:")]
        return [*defects, *self._ring_defects(seen), *self._ask("compare", seen["runs"])]

    def logs_in_view(self) -> dict[str, Any]:
        """The columns, rows and lines of the first run's logs."""
        return self._inspect()["runs"][0]["logs"]["windows"][0]

    def _ring_defects(self, seen: dict[str, Any]) -> list[str]:
        if seen["runs"][0]["servers"] is None:
            # Checks takes the ring's place if the logs and kvStore are its evidence.
            shows_checks = self.page.locator(
                ".rl-lab [data-tab=Checks][aria-selected=true]"
            ).count()
            return [] if shows_checks else ["moved: the ring is hidden"]
        box = seen["ring"]
        servers = len(seen["runs"][0]["servers"])
        goals = self.page.locator(".rl-lab-goal").count()
        first = self._rings.setdefault((self._is_maximised, goals, len(seen["runs"]), servers), box)
        defects = []
        if box != first:
            defects.append(f"moved: the ring's box was {first}, and is {box}")
        if servers == 5 and box[3] < self._size.ring_px:
            defects.append(f"low: the ring is {box[3]} px high")
        return defects

    def _inspect(self, *, scrolls_logs: bool = False) -> dict[str, Any]:
        """Wait until the page has caught up with the kernel, and inspect it."""
        deadline = time.monotonic() + LIMIT_MS / 1000
        while True:
            announced = {**self._ask("flush"), "scrollsLogs": scrolls_logs}
            seen = self.page.evaluate("(it) => inspector.inspect(it)", announced)
            if seen:
                return seen
            assert time.monotonic() < deadline, f"{self._scene} did not appear: {announced}"

    def _click(self, selector: str) -> None:
        self.page.evaluate("(it) => inspector.click(it)", f".rl-lab {selector}")

    def _ask(self, method: str, *arguments: object) -> Any:
        """Call a method of the stage in the kernel."""
        request = json.dumps([method, *arguments])
        result = self.page.evaluate(EVALUATE, f"stage.answer({request!r})")
        assert result["status"] == "ok", "\n".join([self._scene, *result["traceback"]])
        return json.loads(literal_eval(result["data"]["text/plain"]))
