"""The site, from a server on this machine with an empty cache: how soon it shows a lab, how much it
downloads, and how smoothly it moves. It needs `make site`.

Processor time is that of all processes of the browser. A size is that of the files after gzip.
"""

import gzip
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread

from tools.bench.live_lab import FRAMES, frame_rate  # which puts the tests on the path
from tools.bench.measurement import Measurement, at_most, timed
from tools.site.paths import SITE

# isort: split
from browser.jupyter_server import FLAGS, find_browser
from browser.lab_page import server
from browser.notebook_page import run_cell
from playwright.sync_api import Page, sync_playwright

LAPTOP = {"width": 1366, "height": 657}
LIMIT_MS = 300_000

NEXT_MOMENT = """() => new Promise((resolve) => {
    const clock = () => document.querySelector("[data-clock]")?.textContent;
    let first;
    const look = () => {
        first ||= clock();
        if (first && clock() !== first) resolve(performance.now() / 1000);
        else requestAnimationFrame(look);
    };
    look();
})"""


@contextmanager
def visitor() -> Iterator[tuple[Page, list[Path]]]:
    """An empty page in a new browser, and the files that it fetches, in their order."""
    fetched: list[Path] = []

    class Files(SimpleHTTPRequestHandler):
        def log_request(self, *_: object) -> None:
            file = Path(self.translate_path(self.path))
            fetched.append(file / "index.html" if file.is_dir() else file)

    with ExitStack() as stack:
        files = ThreadingHTTPServer(("127.0.0.1", 0), partial(Files, directory=SITE))
        stack.enter_context(files)
        Thread(target=files.serve_forever, daemon=True).start()
        stack.callback(files.shutdown)
        program = find_browser()
        playwright = stack.enter_context(sync_playwright())
        browser = playwright.chromium.launch(executable_path=program, args=FLAGS)
        stack.callback(browser.close)
        page = browser.new_page(base_url=f"http://127.0.0.1:{files.server_port}", viewport=LAPTOP)
        page.set_default_timeout(LIMIT_MS)
        yield page, fetched


def browser_time_s(page: Page) -> float:
    """The processor time of the browser up to now."""
    session = page.context.browser.new_browser_cdp_session()
    return sum(one["cpuTime"] for one in session.send("SystemInfo.getProcessInfo")["processInfo"])


def size(files: Iterable[Path]) -> int:
    return sum(len(gzip.compress(file.read_bytes(), 6)) for file in files)


def front_measurements() -> list[Measurement]:
    with visitor() as (page, fetched):
        page.goto("index.html", wait_until="commit")
        moving_s = page.evaluate(NEXT_MOMENT)
        page.wait_for_load_state("networkidle")
    return [
        at_most("the front page: a moving picture", moving_s, 1, "{:.2f} s"),
        at_most("  all that it downloads", size(fetched) / 1e3, 300, "{:.0f} kB"),
    ]


def page_measurements() -> list[Measurement]:
    with visitor() as (page, fetched):
        empty = page.evaluate(FRAMES, 2_000)
        before_s = browser_time_s(page)
        page.goto("lab/", wait_until="commit")
        moving_s = page.evaluate(NEXT_MOMENT)
        page.locator("body[data-phase=live]").wait_for()
        page.evaluate(NEXT_MOMENT)
        start_s = browser_time_s(page) - before_s
        frames = page.evaluate(FRAMES, 5_000)
    first = [file for file in fetched if file.suffix in (".html", ".json")]
    return [
        at_most("the page: a moving picture", moving_s, 1, "{:.2f} s"),
        at_most("  its download", size(first) / 1e3, 300, "{:.0f} kB"),
        timed("the page: Python in control", start_s, 6),
        at_most("  the whole download", size(fetched) / 1e6, 8.5, "{:.2f} MB"),
        frame_rate("the page while it plays", frames, empty, 55),
    ]


def tour_measurement() -> Measurement:
    with visitor() as (page, _):
        before_s = browser_time_s(page)
        page.goto("lite/lab/index.html?path=00_tour.ipynb")
        page.locator(".jp-Notebook-ExecutionIndicator[data-status=idle]").wait_for()
        run_cell(page, "introduction=True")
        server(page, "S1").wait_for()
        return timed("JupyterLite: the tour shows its lab", browser_time_s(page) - before_s, 25)


def measurements() -> list[Measurement]:
    if not all((SITE / part).is_dir() for part in ("lab", "lite")):
        raise FileNotFoundError("build the site first: make site")
    return [*front_measurements(), *page_measurements(), tour_measurement()]
