"""Makes the pictures of README.md and docs in a real browser: `make pictures`.

Those of the lab show what `make lab` opens in a page of 1366 x 657. The dashboard needs a
taller page. The text is set in Inter, which must be installed (on Debian: fonts-inter).
One picture needs Go.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from io import BytesIO
from pathlib import Path
from typing import NamedTuple

from PIL import Image, ImageDraw, ImageFont, ImageOps
from playwright.sync_api import Browser, Page, ViewportSize, sync_playwright

ROOT = Path(__file__).parents[1]
PICTURES = ROOT / "docs" / "pictures"
sys.path[:0] = [str(ROOT), str(ROOT / "tests")]

# needs the path above
from browser.jupyter_server import FLAGS, Jupyter, find_browser, run_jupyter  # noqa: E402
from browser.notebook_page import (  # noqa: E402
    DARK,
    EXECUTE,
    LIGHT,
    open_as_make_lab,
    open_notebook,
    run_cell,
    use_theme,
)
from helpers.article_raft import COMMITS_EARLIER_TERMS, changed_article  # noqa: E402
from helpers.example_class import download  # noqa: E402

from widgets import palette  # noqa: E402
from widgets.example_stories import raft_in_five_minutes  # noqa: E402

LAPTOP = ViewportSize(width=1366, height=657)
ANIMATION = [
    *["cluster.run_for(4)"] * 20,
    'cluster.submit("SET city Paris", client="C1", through="S2")',
    'cluster.submit("SET color red", client="C2", through="S2")',
    *["cluster.run_for(7)"] * 35,
    'cluster.crash("S2")',
    *["cluster.run_for(10)"] * 32,
    'cluster.restart("S2")',
    *["cluster.run_for(10)"] * 12,
    'old = cluster.leader; cluster.partition({old, "S2", "C1"})',
    *["cluster.run_for(12)"] * 36,
    'cluster.submit("SET city Berlin", client="C1", through=old)',
    'cluster.submit("SET color green", client="C2", through=cluster.leader)',
    *["cluster.run_for(4)"] * 45,
    "cluster.heal()",
    *["cluster.run_for(10)"] * 35,
]
"""What happens between one frame of the animation and the next."""
FRAME_MS = 90
SETTINGS = {
    "service/api/image": "api:2.4.1",
    "service/api/port": 8080,
    "service/api/replicas": 3,
    "service/web/image": "web:1.9.0",
    "service/web/port": 443,
    "service/web/replicas": 2,
    "service/worker/image": "worker:0.7.3",
    "service/worker/replicas": 8,
    "database/host": "db1.internal",
    "database/port": 5432,
    "database/pool_size": 20,
    "cache/host": "cache.internal",
    "cache/ttl_seconds": 300,
    "feature/dark_mode": True,
    "feature/new_checkout": False,
    "limits/upload_mb": 25,
    "limits/requests": 1200,
    "lock/migration": "worker-3",
    "log/level": "info",
    "region": "eu-west",
}
"""Keys and values as a real application would store them."""
FONTS = """<fontconfig>
  <include>/etc/fonts/fonts.conf</include>
  <alias binding="strong"><family>system-ui</family><prefer><family>Inter</family></prefer></alias>
  <alias binding="strong"><family>sans</family><prefer><family>Inter</family></prefer></alias>
  <alias binding="strong"><family>sans-serif</family><prefer><family>Inter</family></prefer></alias>
</fontconfig>"""
"""Makes Inter the system's font for the browser, whose default on Linux is much wider."""


class Label(NamedTuple):
    """A label in the tour's picture, with a vertical line to an element of the lab.

    Attributes:
        rise_px: How far above the element the label stands; negative for below.
        across: Where the line meets the element, from 0 (left) to 1 (right).
    """

    text: str
    selector: str
    rise_px: int
    across: float = 0.5


LABELS = (
    Label("follower", ".rl-ring [data-server=S5] .disc", rise_px=22),
    Label("election timer", ".rl-ring [data-server=S1] .disc", rise_px=25, across=0.8),
    Label("leader", ".rl-ring [data-server=S2] .disc", rise_px=30),
    Label("client", ".rl-ring [data-client=C1]", rise_px=35),
    Label("S5's log", "[data-log=S5]", rise_px=-22, across=0.04),
    Label("log entry", "[data-log=S5] [data-index='2']", rise_px=-22),
    Label("commit index", "[data-log=S5] [data-index='3']", rise_px=-22, across=1),
    Label("in all five stores", ".rl-kv [data-key=mykey] [data-value]", rise_px=-60),
)
LABEL_COLOUR = palette.LIGHT.ink
LABEL_MARGIN_PX = 36


@contextmanager
def jupyterlab() -> Iterator[tuple[Jupyter, Browser]]:
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        server = stack.enter_context(run_jupyter(home))
        fonts = home / "fonts.conf"
        fonts.write_text(FONTS, encoding="utf-8")
        playwright = stack.enter_context(sync_playwright())
        program = find_browser()
        browser = playwright.chromium.launch(
            executable_path=program, args=FLAGS, env={**os.environ, "FONTCONFIG_FILE": str(fonts)}
        )
        stack.callback(browser.close)
        yield server, browser


def open_tour(server: Jupyter, browser: Browser) -> Page:
    page = browser.new_context(
        base_url=server.url, viewport=LAPTOP, device_scale_factor=1.25
    ).new_page()
    page.emulate_media(reduced_motion="reduce")  # the picture shows a moment, not the way to it
    open_as_make_lab(page, server)
    return page


def execute(page: Page, code: str, wait_ms: int = 1_500) -> None:
    """Run this in the tour's kernel, and let the lab draw it."""
    assert page.evaluate(EXECUTE, [code, 20_000]) == "ok"
    page.mouse.move(5, 400)
    page.wait_for_timeout(wait_ms)


def photograph_first_minute(page: Page) -> None:
    """The whole window at the end of the introduction."""
    run_cell(page, "introduction=True")
    page.locator(".rl-caption p[data-current]", has_text="Your turn").wait_for(timeout=90_000)
    page.locator(".jp-WindowedPanel-outer").evaluate("(notebook) => notebook.scrollTo(0, 0)")
    execute(page, "lab.pause()")
    page.screenshot(path=PICTURES / "tour.png")


def photograph_with_labels(page: Page) -> None:
    """The four views after the introduction, with the tour's terms."""
    scale = page.evaluate("devicePixelRatio")
    ring = page.locator(".rl-ring").bounding_box()
    store = page.locator(".rl-kv").bounding_box()
    last_log = page.locator("[data-log=S5]").bounding_box()
    assert ring
    assert store
    assert last_log
    clip = ring.copy()
    clip["width"] = store["x"] + store["width"] - ring["x"]
    clip["height"] = last_log["y"] + last_log["height"] - ring["y"]
    views = Image.open(BytesIO(page.screenshot(clip=clip))).convert("RGB")
    picture = ImageOps.expand(views, round(LABEL_MARGIN_PX * scale), "white")
    canvas = ImageDraw.Draw(picture)
    font_file = subprocess.check_output(["fc-match", "--format=%{file}", "Inter:bold"], text=True)
    font = ImageFont.truetype(font_file, 16 * scale)
    for label in LABELS:
        box = page.locator(label.selector).first.bounding_box()
        assert box
        edge_y = box["y"] if label.rise_px > 0 else box["y"] + box["height"]
        x = (box["x"] + label.across * box["width"] - clip["x"] + LABEL_MARGIN_PX) * scale
        y = (edge_y - clip["y"] + LABEL_MARGIN_PX) * scale
        centre = (x, y - label.rise_px * scale)
        canvas.line([(x, y), centre], LABEL_COLOUR, width=2)
        outline = canvas.textbbox(centre, label.text, font, anchor="mm", stroke_width=6)
        canvas.rounded_rectangle(outline, radius=6, fill=LABEL_COLOUR)
        canvas.text(centre, label.text, "white", font, anchor="mm")
    picture.save(PICTURES / "labelled_lab.png")


def animate(page: Page) -> None:
    """An election, two writes, a failover, and a partition with a write on each side."""
    execute(
        page,
        "lab.close(); cluster = Cluster(seed=2); lab = Lab(cluster, playing=False).dock()",
        3_000,
    )
    clip = page.locator(".rl-lab").bounding_box()
    frames = []
    for code in ANIMATION:
        execute(page, code, 280)
        frames.append(Image.open(BytesIO(page.screenshot(clip=clip, scale="css"))).convert("RGB"))
    frames[0].save(
        PICTURES / "failover.webp",
        save_all=True,
        append_images=frames[1:],
        duration=FRAME_MS,
        loop=0,
        quality=70,
        method=4,
    )


def photograph_partition(page: Page) -> None:
    """The lab of the tour's third step, in both themes."""
    run_cell(page, "cluster.partition")
    page.get_by_text("Two servers believe").wait_for(state="attached")
    execute(page, "cluster.run_for(150)")
    page.locator(".rl-lab").screenshot(path=PICTURES / "lab_light.png")
    use_theme(page, DARK)
    page.locator(".rl-lab").screenshot(path=PICTURES / "lab_dark.png")


def photograph_real_data(page: Page) -> None:
    """Twenty keys, and a crashed follower that has missed a deployment."""
    code = f"""
lab.close()
cluster = Cluster(seed=2)
client = cluster.client()
for key, value in {SETTINGS!r}.items():
    client.set(key, value)
cluster.run_for(100)
cluster.crash("S5")
client.set("service/api/replicas", 5)
client.set("service/api/image", "api:2.5.0")
cluster.run_for(100)
lab = Lab(cluster, playing=False).dock()"""
    execute(page, code, 5_000)
    page.locator(".rl-lab").screenshot(path=PICTURES / "real_data.png")


def photograph_dashboard(page: Page) -> None:
    """The dashboard of lab 15, after a crash and during a partition."""
    page.set_viewport_size({"width": 1366, "height": 1000})
    open_notebook(page, "labs/15_your_own_dashboard.ipynb")
    page.evaluate("window.jupyterapp.shell.collapseLeft()")
    run_cell(page, "crash_or_restart")
    dashboard = page.locator(".widget-vbox").first
    page.locator(".rl-live-plot").nth(2).wait_for(timeout=60_000)
    execute(page, "bar.playing = False; cluster.run_for(300)")
    dashboard.evaluate("(dashboard) => dashboard.scrollIntoView()")
    for name in ("Submit", "Submit", "Crash", "Submit", "Crash", "Partition", "Submit", "Submit"):
        dashboard.locator(".widget-button", has_text=name).click()
        execute(page, "cluster.run_for(450)")
    # On a busy machine the plots lag behind the playback bar, whose clock comes first.
    now = dashboard.get_by_text(re.compile(r"^[\d,]+\sms$")).first.inner_text()
    for plot in dashboard.locator(".rl-live-plot").all():
        plot.get_by_text(now).first.wait_for()
    dashboard.screenshot(path=PICTURES / "dashboard.png")


def photograph_mit(page: Page) -> None:
    """The shrunk failure of a Raft with goroutines, for the guide to MIT's lab. It needs Go."""
    with tempfile.TemporaryDirectory() as folder:
        changed_article(Path(folder), COMMITS_EARLIER_TERMS)
        code = f"""
from raftcore.conformance import check_node
from raftcore.nodes import MitRaft
[result] = check_node(MitRaft({folder!r}), "figure-8", min_size=3, on_progress=bool)
lab.close(); lab = Lab(result.cluster()).dock()"""
        assert page.evaluate(EXECUTE, [code, 600_000]) == "ok"
    execute(page, "lab.pause()", 5_000)
    page.locator(".rl-lab").screenshot(path=PICTURES / "mit.png")


def photograph_story(browser: Browser) -> None:
    """An exported story, at the step in which only one of two leaders can commit."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "story.html")
        story = raft_in_five_minutes()
        # With links, the page has the button "Open the whole lab", which the guide names.
        story.to_html(path, links=["lab/"] * len(story.steps))
        page = browser.new_page(viewport=LAPTOP, device_scale_factor=1.25, reduced_motion="reduce")
        page.goto(f"{path.as_uri()}#19")
        page.locator("[data-arrived] p[data-current]", has_text="S3 commits “Rome”").wait_for()
        page.wait_for_timeout(1_500)
        page.screenshot(path=PICTURES / "story.png")


def photograph_grades(browser: Browser) -> None:
    """The teacher's page and a student's, for the class of docs/teach/grade_a_class.md."""
    with tempfile.TemporaryDirectory() as name:
        course = shutil.copytree(ROOT / "docs/teach/example", Path(name, "course"))
        (course / "rules.zip").write_bytes(download())
        grade = "-m raftcore grade rules.zip --course course.toml --assignment rules"
        subprocess.run([sys.executable, *grade.split()], cwd=course, check=False)  # has problems
        page = browser.new_page(viewport={"width": 1200, "height": 616})
        page.goto((course / "grades-rules/feedback/1010/index.html").as_uri())
        page.screenshot(path=PICTURES / "feedback.png")
        page.goto((course / "grades-rules/grades.html").as_uri())
        table = page.locator("table").first.bounding_box()
        assert table
        page.set_viewport_size({"width": 1200, "height": int(table["y"] + table["height"]) + 20})
        page.screenshot(path=PICTURES / "grades.png")


def main() -> None:
    if not subprocess.check_output(["fc-list", "Inter"]):
        sys.exit("The pictures need the font Inter. On Debian: apt install fonts-inter")
    PICTURES.mkdir(exist_ok=True)
    with jupyterlab() as (server, browser):
        page = open_tour(server, browser)
        photograph_first_minute(page)
        photograph_with_labels(page)
        animate(page)
        photograph_partition(page)
        use_theme(page, LIGHT)
        photograph_real_data(page)
        photograph_mit(page)
        photograph_dashboard(page)
        photograph_story(browser)
        photograph_grades(browser)


if __name__ == "__main__":
    main()
