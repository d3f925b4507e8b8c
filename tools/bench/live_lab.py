"""A lab in a real JupyterLab: how soon it appears, how smoothly it moves, how fast it reacts, and
what it costs.

Two labs are measured in the browser of the tests: five servers with 5 commands per second, and nine
servers over bad links, with about 130 messages in flight. The first is also measured beside a
LivePlot. The frame rate is compared with that of the notebook without a lab, and the growth of the
browser's heap with that of a cell that shows one slider.

Both are also measured docked in the page of a laptop, at full speed and with the browser's
processor throttled.

python -m tools.bench.live_lab MINUTES: play for so long, and print how much memory the browser and
the kernel use.
"""

import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import quantiles

import nbformat

from raftcore._support.lab_files import LABS
from tools.bench.measurement import Measurement, at_most, beside

sys.path.append(str(Path(__file__).parents[2] / "tests"))

from browser.jupyter_server import FLAGS, WINDOW, find_browser, run_jupyter
from browser.notebook_page import LIMIT_MS, open_notebook, put, run_all, write_notebook
from playwright.sync_api import CDPSession, Page, ViewportSize, sync_playwright

SETTLE_S = 5.0
SPAN_S = 15.0
BUSY_SPAN_S = 8.0
CLICKS = 40
PEAK_MEMORY_KB = "__import__('resource').getrusage(0).ru_maxrss"
RERUNS = 20
LAPTOP: ViewportSize = {"width": 1366, "height": 657}
THROTTLING = 4

IMPORTS = (
    "import threading, time\nfrom raftcore import PRODUCTION, Cluster\n"
    "from widgets import Lab, LivePlot"
)
LAB = "cluster = Cluster(size=5, seed=7, config=PRODUCTION)\nlab = Lab(cluster)\nlab"
SLIDER = "import ipywidgets\nipywidgets.IntSlider()"
LOAD = """
loading = True

def load(cluster, clients):
    number = 0
    while loading:
        number += 1
        cluster.submit(f"C{number % clients + 1}", f"SET k{number % 20} {number}")
        time.sleep(1 / clients)

threading.Thread(target=load, args=(cluster, 5), daemon=True).start()
"""
CHAOS = """
cluster = Cluster(size=9, seed=7, config=PRODUCTION)
for source in cluster.view.servers:
    for target in cluster.view.servers:
        if source != target:
            cluster.set_link(source, target, delay_ms=(60, 160), loss=0.1, duplication=0.4)
cluster.run_for(3_000)
lab = Lab(cluster)
lab"""

FIRST_PICTURE = """async () => {
    const start = performance.now();
    const until = (holds) => new Promise((resolve) => {
        const look = () =>
            (holds() ? resolve(performance.now() - start) : requestAnimationFrame(look));
        look();
    });
    window.jupyterapp.commands.execute("notebook:run-all-cells");
    const picture = await until(() =>
        document.querySelector(".rl-ring [data-server=S1]")?.getBoundingClientRect().width > 0);
    const leader = await until(() =>
        document.querySelector(".rl-ring [data-server][aria-label*=', leader,']"));
    return [picture, leader];
}"""
FRAMES = """(span) => new Promise((resolve) => {
    let frames = 0;
    const start = performance.now();
    const count = () => {
        frames += 1;
        if (performance.now() - start > span)
            resolve((1000 * frames) / (performance.now() - start));
        else requestAnimationFrame(count);
    };
    requestAnimationFrame(count);
})"""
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
    await new Promise((resolve) => {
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
    const reply = await future.done;
    return reply.content.user_expressions.value.data["text/plain"];
}"""


@contextmanager
def notebook(window: ViewportSize = WINDOW) -> Iterator[Page]:
    """A notebook whose kernel has imported the lab."""
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        jupyter = stack.enter_context(run_jupyter(home))
        playwright = stack.enter_context(sync_playwright())
        browser = playwright.chromium.launch(
            executable_path=find_browser(), args=FLAGS, headless=True
        )
        stack.callback(browser.close)
        page = browser.new_context(base_url=jupyter.url, viewport=window).new_page()
        open_notebook(page, write_notebook(jupyter.folder, "bench.ipynb", IMPORTS))
        run_all(page)
        yield page


def kernel_share(page: Page) -> float:
    """The share of a core that the kernel uses."""
    before = processor_time_s(page)
    start = time.monotonic()
    time.sleep(SPAN_S)
    return (processor_time_s(page) - before) / (time.monotonic() - start)


def processor_time_s(page: Page) -> float:
    """The kernel's processor time, read without any output in the notebook."""
    return float(page.evaluate(EVALUATE, "time.process_time()"))


def slow_click_ms(page: Page) -> float:
    """The 95th percentile of the time from a click until its effect is painted.

    The clicks crash and restart one server in turn.
    """
    taken = []
    for number in range(CLICKS):
        control, word = ("crash", "crashed") if number % 2 == 0 else ("restart", "follower")
        taken.append(float(page.evaluate(CLICK, ["S3", control, word])))
        time.sleep(0.3)
    return quantiles(taken, n=20)[-1]


def main_thread_share(session: CDPSession) -> float:
    """The share of the time in which the browser's main thread is busy."""
    before = browser_metrics(session)
    time.sleep(BUSY_SPAN_S)
    after = browser_metrics(session)
    busy_s = after["TaskDuration"] - before["TaskDuration"]
    return busy_s / (after["Timestamp"] - before["Timestamp"])


def browser_metrics(session: CDPSession) -> dict[str, float]:
    session.send("Performance.enable")
    metrics = session.send("Performance.getMetrics")["metrics"]
    return {metric["name"]: metric["value"] for metric in metrics}


@contextmanager
def throttled(session: CDPSession) -> Iterator[None]:
    """Slow down the browser's processor, and give the lab time to notice."""
    session.send("Emulation.setCPUThrottlingRate", {"rate": THROTTLING})
    time.sleep(SETTLE_S)
    yield
    session.send("Emulation.setCPUThrottlingRate", {"rate": 1})


def heap_mb(page: Page) -> float:
    """The browser's JavaScript heap after a garbage collection."""
    session = page.context.new_cdp_session(page)
    session.send("HeapProfiler.collectGarbage")
    metrics = browser_metrics(session)
    session.detach()
    return metrics["JSHeapUsedSize"] / 1e6


def reruns_growth(page: Page, cell: str) -> float:
    """By which share the heap grows while this cell runs again and again."""
    put(page, cell)
    run_all(page)
    before = heap_mb(page)
    for _ in range(RERUNS):
        run_all(page)
    return heap_mb(page) / before - 1


def frame_rate(name: str, frames: float, empty: float, least: int) -> Measurement:
    return Measurement(
        name,
        f"{frames:.1f} frames/s",
        f"{empty:.1f} without a lab",
        frames / empty,
        f"{least} frames/s",
        frames >= least,
    )


def quiet_measurements(page: Page, empty: float) -> list[Measurement]:
    """Five servers: from the first picture on. empty: frames a second without a lab."""
    page.evaluate(
        (
            "(source) => "
            "window.jupyterapp.shell.currentWidget.content.model.sharedModel.cells[0].setSource(source)"
        ),
        LAB,
    )
    picture, leader = page.evaluate(FIRST_PICTURE)
    page.evaluate(EVALUATE, f"exec({LOAD!r}, globals())")
    time.sleep(SETTLE_S)
    frames = page.evaluate(FRAMES, 5_000)
    playing = kernel_share(page)
    page.evaluate(EVALUATE, "(globals().update(loading=False), lab.pause())")
    time.sleep(1)  # the last command ends, and the last picture is drawn
    paused = kernel_share(page)
    return [
        at_most("first picture of the lab", picture / 1000, 1.5, "{:.2f} s"),
        at_most("first leader", leader / 1000, 3, "{:.2f} s"),
        frame_rate("5 servers", frames, empty, 58),
        beside("kernel while playing", playing, 0.08, "{:.1%} of a core"),
        beside("kernel while paused", paused, 0.005, "{:.1%} of a core"),
    ]


def plot_measurements(page: Page, empty: float) -> list[Measurement]:
    """Five servers in a docked lab, beside a LivePlot."""
    put(page, f"{LAB}.dock()", "LivePlot(cluster)")
    page.locator(".rl-live-plot .scatterlayer .trace").first.wait_for(
        state="attached", timeout=LIMIT_MS
    )
    page.evaluate(EVALUATE, f"exec({LOAD!r}, globals())")
    time.sleep(SETTLE_S)
    frames = page.evaluate(FRAMES, 5_000)
    playing = kernel_share(page)
    page.evaluate(EVALUATE, "globals().update(loading=False)")
    return [
        frame_rate("5 servers and a LivePlot", frames, empty, 45),
        beside("kernel with a LivePlot", playing, 0.15, "{:.1%} of a core"),
    ]


def dashboard_measurements(page: Page, empty: float) -> list[Measurement]:
    """The dashboard of lab 15: a ring and three LivePlots."""
    cells = nbformat.read(LABS / "15_your_own_dashboard.ipynb", 4).cells
    put(page, next(cell.source for cell in cells if cell.cell_type == "code"))
    page.locator(".widget-dropdown").evaluate("(top) => top.scrollIntoView()")
    page.evaluate(EVALUATE, f"exec({LOAD!r}, globals())")
    time.sleep(SETTLE_S)
    frames = page.evaluate(FRAMES, 5_000)
    page.evaluate(EVALUATE, "globals().update(loading=False)")
    return [frame_rate("the dashboard of lab 15", frames, empty, 45)]


def chaos_measurements(page: Page, empty: float) -> list[Measurement]:
    """Nine servers over bad links."""
    put(page, CHAOS)
    time.sleep(SETTLE_S)
    messages = int(page.evaluate(EVALUATE, "len(cluster.view.messages)"))
    frames = page.evaluate(FRAMES, 5_000)
    return [frame_rate(f"9 servers, {messages} messages", frames, empty, 55)]


def laptop_measurements(page: Page) -> list[Measurement]:
    """Docked labs: five servers under load, and then clicks among nine servers over bad links."""
    session = page.context.new_cdp_session(page)
    empty = page.evaluate(FRAMES, 1_000)
    put(page, f"{LAB}.dock()")
    page.locator(".rl-ring [data-server][aria-label*=', leader,']").wait_for(timeout=LIMIT_MS)
    page.evaluate(EVALUATE, f"exec({LOAD!r}, globals())")
    time.sleep(SETTLE_S)
    busy = main_thread_share(session)
    with throttled(session):
        frames = page.evaluate(RING_FRAMES, 5_000)
    page.evaluate(EVALUATE, "globals().update(loading=False)")

    put(page, f"{CHAOS}.dock()")
    page.locator(".rl-ring [data-server=S9]").wait_for(timeout=LIMIT_MS)
    time.sleep(SETTLE_S)
    click = slow_click_ms(page)
    with throttled(session):
        throttled_click = slow_click_ms(page)
    slower = f"throttled {THROTTLING} times"
    return [
        at_most("5 servers, main thread busy", busy, 0.3, "{:.0%}"),
        frame_rate(f"5 servers, {slower}", frames, empty, 20),
        at_most("click to paint, 95 % within", click, 100, "{:.0f} ms"),
        at_most(f"click to paint, {slower}, 95 % within", throttled_click, 400, "{:.0f} ms"),
    ]


def measurements() -> list[Measurement]:
    with notebook() as page:
        empty = page.evaluate(FRAMES, 3_000)
        figures = [*quiet_measurements(page, empty), *chaos_measurements(page, empty)]
        slider = reruns_growth(page, SLIDER)
        growth = reruns_growth(page, LAB)
        # last, since plotly.js stays in the browser's heap
        figures += plot_measurements(page, empty) + dashboard_measurements(page, empty)
    with notebook(LAPTOP) as page:
        figures += laptop_measurements(page)
    name = f"browser's heap, {RERUNS} re-runs"
    theirs = f"{slider:+.0%} with one slider"
    return [
        *figures,
        Measurement(name, f"{growth:+.0%}", theirs, (1 + growth) / (1 + slider), is_cost=True),
    ]


def play(minutes: float) -> None:
    """Print the memory of a playing lab ten times."""
    with notebook() as page:
        put(page, LAB)
        page.evaluate(EVALUATE, f"exec({LOAD!r}, globals())")
        time.sleep(SETTLE_S)
        print("minutes  browser's heap  kernel's memory  events", flush=True)
        for tenth in range(11):
            kernel_mb = int(page.evaluate(EVALUATE, PEAK_MEMORY_KB)) / 1000
            events = page.evaluate(EVALUATE, "len(cluster.trace)")
            print(
                (
                    f"{minutes * tenth / 10:7.2f} {heap_mb(page):12.1f} MB "
                    f"{kernel_mb:13.1f} MB {events:>7}"
                ),
                flush=True,
            )
            if tenth < 10:
                time.sleep(minutes * 6)


if __name__ == "__main__":
    play(float(sys.argv[1]))
