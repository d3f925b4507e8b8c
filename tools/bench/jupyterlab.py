"""A docked lab in a real JupyterLab, in the tests' browser, in two sizes of window."""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import quantiles
from tempfile import TemporaryDirectory

from browser.jupyter_server import FLAGS, WINDOW, find_browser, run_jupyter
from browser.notebook_page import PUT_CELLS, open_notebook, put, run_all, write_notebook
from playwright.sync_api import CDPSession, Page, ViewportSize, sync_playwright

from tools.bench.figures import Figure

SETTLE_S = 4
"""The lab needs some time to adapt to the browser's speed."""

SPAN_MS = 5_000
CLICKS = 40
THROTTLING = 4
LARGE_WINDOW: ViewportSize = {"width": 1920, "height": 950}

IMPORTS = """
import time
from itertools import permutations
from raftcore import PRODUCTION, Cluster
from widgets import Lab"""
FIVE_SERVERS = """
cluster = Cluster(size=5, seed=7, config=PRODUCTION)
lab = Lab(cluster)
lab.dock()"""
FIVE_WRITES_A_REAL_SECOND = "cluster.start_workload(clients=5, rate=5 / lab.speed, read_share=0)"
NINE_SERVERS = """
lab.close()
cluster = Cluster(size=9, seed=7, config=PRODUCTION)
for source, target in permutations(cluster.servers, 2):
    cluster.set_link(source, target, delay_ms=(60, 160), loss=0.1, duplication=0.4)
cluster.run_for(3_000)
lab = Lab(cluster)
lab.dock()"""

HAS_PICTURE = """() =>
    document.querySelector(".rl-ring [data-server=S1]")?.getBoundingClientRect().width > 0"""
# The ring may leave out animation frames. It begins each of its own with `setTransform`.
RING_FRAMES = """async (span) => {
    const context = document.querySelector(".rl-ring canvas").getContext("2d");
    const { setTransform } = context;
    let frames = 0;
    context.setTransform = (...matrix) => {
        frames += 1;
        setTransform.apply(context, matrix);
    };
    const start = performance.now();
    await new Promise((resolve) => setTimeout(resolve, span));
    delete context.setTransform;
    return (1000 * frames) / (performance.now() - start);
}"""
CLICK = """async ([server, control, word]) => {
    const node = document.querySelector(`.rl-ring [data-server=${server}]`);
    node.dispatchEvent(new MouseEvent("click", { bubbles: true })); // opens its menu
    await new Promise((resolve) => setTimeout(resolve, 100));
    const button = document.querySelector(`.rl-ring [data-do=${control}]`);
    const start = performance.now();
    button.click();
    let observer;
    await new Promise((resolve, reject) => {
        setTimeout(() => reject(new Error(`${server} is not shown as ${word}`)), 30_000);
        const look = () => node.getAttribute("aria-label").includes(word) && resolve();
        observer = new MutationObserver(look);
        observer.observe(node, { attributes: true });
        look();
    });
    observer.disconnect();
    // A new ResizeObserver reports just before the next paint, and the next frame follows that.
    await new Promise((resolve) => {
        observer = new ResizeObserver(resolve);
        observer.observe(document.body);
    });
    observer.disconnect();
    await new Promise(requestAnimationFrame);
    return performance.now() - start;
}"""
EVALUATE = """async (code) => {
    const kernel = window.jupyterapp.shell.currentWidget.sessionContext.session.kernel;
    const future = kernel.requestExecute({
        code: "", user_expressions: { value: code }, store_history: false,
    });
    const { value } = (await future.done).content.user_expressions;
    if (value.status !== "ok") throw new Error(`${code}: ${value.evalue}`);
    return value.data["text/plain"];
}"""


def browser() -> Iterator[Figure]:
    """How soon a lab appears, how smoothly it moves, and how fast it reacts."""
    with _notebook(WINDOW) as page:
        yield from _measure(page)


def large_browser() -> Iterator[Figure]:
    """The same on a large screen, where the views show more data."""
    size = "{width} x {height}".format_map(LARGE_WINDOW)
    with _notebook(LARGE_WINDOW) as page:
        for figure in _measure(page):
            yield figure._replace(name=f"at {size}, {figure.name}")


def _measure(page: Page) -> Iterator[Figure]:
    yield _first_picture(page)
    yield from _five_servers(page)
    yield from _nine_servers(page)


@contextmanager
def _notebook(window: ViewportSize) -> Iterator[Page]:
    """A notebook whose kernel has imported the lab."""
    program = find_browser()
    if program is None:
        raise FileNotFoundError("the browser benchmarks need Chromium or Google Chrome")
    with ExitStack() as stack:
        home = Path(stack.enter_context(TemporaryDirectory()))
        jupyter = stack.enter_context(run_jupyter(home))
        playwright = stack.enter_context(sync_playwright())
        chromium = playwright.chromium.launch(executable_path=program, args=FLAGS)
        stack.callback(chromium.close)
        page = chromium.new_page(base_url=jupyter.url, viewport=window)
        open_notebook(page, write_notebook(jupyter.folder, "bench.ipynb", IMPORTS))
        run_all(page)
        yield page


def _first_picture(page: Page) -> Figure:
    page.evaluate(PUT_CELLS, [FIVE_SERVERS])
    start_s = time.monotonic()
    run_all(page)
    page.wait_for_function(HAS_PICTURE)
    return Figure("a lab's first picture, after the imports", time.monotonic() - start_s, "s")


def _five_servers(page: Page) -> Iterator[Figure]:
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable")
    page.locator(".rl-ring [data-server][aria-label*=', leader,']").wait_for()
    page.evaluate(EVALUATE, FIVE_WRITES_A_REAL_SECOND)
    time.sleep(SETTLE_S)

    before = _clocks_s(page, session)
    frame_rate = page.evaluate(RING_FRAMES, SPAN_MS)
    after = _clocks_s(page, session)
    elapsed_s = after["elapsed"] - before["elapsed"]
    yield Figure("five servers: animation", frame_rate, "frames/s")
    for part in ("main thread", "kernel"):
        busy_s = after[part] - before[part]
        yield Figure(f"five servers: {part} busy", 100 * busy_s / elapsed_s, "%")

    session.send("Emulation.setCPUThrottlingRate", {"rate": THROTTLING})
    time.sleep(SETTLE_S)
    frame_rate = page.evaluate(RING_FRAMES, SPAN_MS)
    session.send("Emulation.setCPUThrottlingRate", {"rate": 1})
    yield Figure(f"five servers: browser throttled {THROTTLING} times", frame_rate, "frames/s")


def _clocks_s(page: Page, session: CDPSession) -> dict[str, float]:
    """The time, and how long the browser's main thread and the kernel have worked so far."""
    kernel_s = float(page.evaluate(EVALUATE, "time.process_time()"))
    reply = session.send("Performance.getMetrics")
    metrics = {metric["name"]: metric["value"] for metric in reply["metrics"]}
    return {
        "elapsed": metrics["Timestamp"],
        "main thread": metrics["TaskDuration"],
        "kernel": kernel_s,
    }


def _nine_servers(page: Page) -> Iterator[Figure]:
    put(page, NINE_SERVERS)
    page.locator(".rl-ring [data-server=S9]").wait_for()
    time.sleep(SETTLE_S)
    yield Figure("nine servers: animation", page.evaluate(RING_FRAMES, SPAN_MS), "frames/s")

    times_ms = []
    for _ in range(CLICKS // 2):
        for control, word in (("crash", "crashed"), ("restart", "follower")):
            times_ms.append(page.evaluate(CLICK, ["S3", control, word]))
            time.sleep(0.3)
    p95_ms = quantiles(times_ms, n=20)[-1]
    yield Figure("nine servers: click to paint, 95th percentile", p95_ms, "ms")
