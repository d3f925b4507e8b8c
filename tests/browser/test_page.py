"""The exported page of a run in a browser, opened as a file and without a network."""

import re
from collections.abc import Callable, Iterator
from itertools import combinations
from math import dist
from pathlib import Path
from random import Random

import pytest
from helpers.node_mistakes import KeepsVote
from playwright.sync_api import Browser, Locator, Page, expect

from browser.jupyter_server import WINDOW
from raftcore import RECIPES, Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.conformance import check_node
from widgets import to_html

LIMIT_MS = 30_000


@pytest.fixture
def open_page(
    browser: Browser, browser_errors: list[str], tmp_path: Path
) -> Iterator[Callable[..., Page]]:
    """Exports a run and opens its page.

    Fails at the end if the page wrote to the console or sent a request.
    """
    context = browser.new_context(viewport=WINDOW, offline=True)
    page = context.new_page()
    asked: list[str] = []
    page.on("console", lambda said: browser_errors.append(said.text))
    page.on("pageerror", lambda error: browser_errors.append(f"exception: {error}"))
    page.on("request", lambda request: asked.append(request.url))

    def open_run(cluster: Cluster, first_script: str = "") -> Page:
        if first_script:
            page.add_init_script(first_script)
        path = tmp_path / "run.html"
        to_html(cluster, path)
        page.goto(path.as_uri())
        expect(server(page, "S1")).to_be_visible(timeout=LIMIT_MS)
        return page

    yield open_run
    urls = [url for url in asked if not url.startswith("blob:")]
    context.close()
    assert browser_errors == [], "the browser's console said this"
    assert [url.rpartition("/")[2] for url in urls] == ["run.html"]


@pytest.fixture(scope="module")
def failover() -> Cluster:
    """A leader crashes at 2,000 ms; a command before, and one after."""
    cluster = Cluster(size=5, seed=7)
    cluster.run_for(1_500)
    cluster.submit("SET colour <b>green</b>")
    cluster.run_for(500)
    cluster.crash(cluster.leader)
    cluster.run_for(1_500)
    cluster.submit("SET colour blue")
    cluster.run_for(800)
    return cluster


def server(page: Page, name: str) -> Locator:
    return page.locator(f".rl-ring [data-server={name}]")


def leaders(page: Page) -> Locator:
    return page.get_by_role("button", name=re.compile(r"^S\d, leader, term \d+"))


def clock_ms(page: Page) -> int:
    return int(re.sub(r"\D", "", page.locator("[data-clock]").inner_text()))


def expect_time(page: Page, at_ms: float, within_ms: float = 0) -> None:
    """Waits until the page shows this moment; it draws in the next animation frame."""
    shown = (
        "([at, within]) => "
        "Math.abs(document.querySelector('[data-clock]').textContent.replace(/\\D/g, "
        "'') - at) <= within"
    )
    page.wait_for_function(shown, arg=[at_ms, within_ms], timeout=LIMIT_MS)


def point_at(page: Page, share: float) -> None:
    """Click the timeline at this share of the run."""
    page.locator("[data-track]").scroll_into_view_if_needed()
    box = page.locator("[data-track]").bounding_box()
    page.mouse.click(box["x"] + share * box["width"], box["y"] + 60)


def test_the_story_is_told_in_both_directions(open_page, failover):
    page = open_page(failover)
    told = page.locator(".rl-narration .rl-sentence")
    forward, back = (
        page.get_by_role("button", name=f"{which} notable event") for which in ("Next", "Previous")
    )
    expect(told).to_contain_text("All servers start as followers")
    forward.click()
    expect(told).to_contain_text("becomes a candidate in term 1")
    for _ in range(4):
        sentence = told.text_content()
        forward.click()
        expect(told).not_to_have_text(sentence)
        expect(told).to_contain_text("votes for")
    forward.click()
    expect(told).to_contain_text("leads term 1")
    back.click()
    expect(told).to_contain_text("votes for")


EARLY_FRAMES = (
    "() => { const next = requestAnimationFrame; window.requestAnimationFrame = (draw) => "
    "next((now) => draw(now - 200)); }"
)
"""A frame may have begun before the click that it shows, in a busy browser."""

WIDEST_SHAPE = """() => {
    const canvas = document.querySelector(".rl-ring canvas");
    const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext("2d");
    copy.drawImage(canvas, 0, 0);
    let [widest, run] = [0, 0];
    const { data } = copy.getImageData(0, 0, canvas.width, canvas.height);
    for (const value of data.filter((_, place) => place % 4 === 3)) {
        run = value ? run + 1 : 0;
        widest = Math.max(widest, run);
    }
    return widest;
}"""
"""The width of the widest message drawn, in pixels."""


def test_the_page_plays_and_a_leader_is_elected(open_page, failover):
    page = open_page(failover)
    expect(leaders(page)).to_have_count(0)
    page.evaluate(EARLY_FRAMES)
    page.get_by_role("button", name="Play").click()
    expect(leaders(page)).to_have_count(1, timeout=LIMIT_MS)
    page.wait_for_function(WIDEST_SHAPE, timeout=LIMIT_MS)

    page.get_by_role("button", name="Pause").click()
    stands = clock_ms(page)
    page.wait_for_timeout(300)
    assert clock_ms(page) == stands


NO_WORKERS = {
    "a policy forbids them": """new MutationObserver(() => {
        if (!document.head || document.querySelector("#policy")) return;
        const attributes = { id: "policy", httpEquiv: "Content-Security-Policy" };
        const policy = Object.assign(document.createElement("meta"), attributes);
        policy.content = "worker-src 'none'";
        document.head.append(policy);
    }).observe(document, { childList: true, subtree: true });""",
    "the browser throws": "window.Worker = class { constructor() { throw new Error('no'); } };",
}


@pytest.mark.parametrize("obstacle", ["", *NO_WORKERS])
def test_messages_move_with_a_worker_and_without(obstacle, open_page, failover, browser_errors):
    page = open_page(failover, NO_WORKERS.get(obstacle, ""))
    page.get_by_role("button", name="Play").click()
    page.wait_for_function(WIDEST_SHAPE, timeout=LIMIT_MS)
    assert len(page.workers) == (0 if obstacle else 1)

    page.get_by_role("button", name="Pause").click()
    page.wait_for_function(f"!({WIDEST_SHAPE})()", timeout=LIMIT_MS)
    browser_errors[:] = [error for error in browser_errors if "worker-src" not in error]


HIDE_BRIEFLY = """async () => {
    const ring = document.querySelector(".rl-ring");
    const nextFrame = () => new Promise(requestAnimationFrame);
    document.querySelector("[data-do=play]").click();
    ring.style.display = "none";
    await nextFrame();
    await nextFrame();
    ring.style.display = "";
}"""
"""Starts a run while its ring is hidden, as JupyterLab hides everything for a moment when its theme
changes.
"""


REPORT_LATE = """window.IntersectionObserver = class extends IntersectionObserver {
    constructor(report, options) {
        const entries = [];
        super((news) => {
            if (!entries.length) setTimeout(() => report(entries.splice(0)), 500);
            entries.push(...news);
        }, options);
    }
}"""
"""Reports several changes of visibility at once, as a busy browser does."""


@pytest.mark.parametrize("is_busy", [False, True])
def test_messages_have_their_shape_after_the_page_was_hidden(open_page, failover, is_busy: bool):
    page = open_page(failover, REPORT_LATE if is_busy else "")
    sent = next(
        event
        for event in failover.trace
        if type(event).__name__ == "MessageSent" and event.at_ms > 1_000
    )
    point_at(page, (sent.at_ms + 4) / failover.now_ms)
    expect(page.locator(".rl-ring .messages .flight")).not_to_have_count(0)
    page.wait_for_timeout(600 if is_busy else 0)  # until the first report has been made
    page.evaluate(HIDE_BRIEFLY)
    page.wait_for_timeout(600 if is_busy else 0)
    page.wait_for_function(f"() => !({WIDEST_SHAPE})()", timeout=LIMIT_MS)  # it still moves
    assert page.wait_for_function(WIDEST_SHAPE, timeout=LIMIT_MS).json_value() > 10


def test_a_click_on_the_timeline_shows_the_leader_before_and_after_a_crash(open_page, failover):
    page = open_page(failover)
    crash = next(event for event in failover.trace if type(event).__name__ == "Crashed")
    point_at(page, (crash.at_ms - 20) / failover.now_ms)
    expect(server(page, crash.server)).to_have_attribute("aria-label", re.compile("leader"))
    expect(page.locator(".rl-kv [data-key=colour]").first).to_contain_text("<b>green</b>")

    point_at(page, 0.999)
    expect(server(page, crash.server)).to_have_attribute("aria-label", re.compile("crashed"))
    expect(leaders(page)).to_have_attribute("data-server", failover.leader)
    expect(page.locator(".rl-status")).to_contain_text(f"{failover.leader} leads term")
    expect(page.locator(".rl-kv [data-key=colour] [data-value]").first).to_have_text("blue")
    expect(page.locator(".rl-key-columns .rl-values > *").first).to_contain_text(failover.leader)

    point_at(page, (crash.at_ms - 20) / failover.now_ms)  # and back
    expect(server(page, crash.server)).to_have_attribute("aria-label", re.compile("leader"))


SLOW_FRAMES = (
    "() => { const next = requestAnimationFrame; window.requestAnimationFrame = (draw) => "
    "setTimeout(() => next(draw), 500); }"
)


def test_a_key_does_not_overtake_a_click_on_the_timeline(open_page, failover):
    page = open_page(failover)
    page.evaluate(SLOW_FRAMES)
    point_at(page, 0.5)
    page.keyboard.press("End")
    page.wait_for_timeout(1_000)
    assert clock_ms(page) == failover.now_ms


def test_the_arrows_go_from_event_to_event_and_space_plays(open_page, failover):
    page = open_page(failover)
    heartbeats = page.locator(".rl-events li[data-kind='idle heartbeats']")
    point_at(page, 0.5)
    expect(heartbeats).to_have_count(0)
    page.get_by_role("button", name="idle heartbeats", exact=True).dispatch_event("click")
    expect(heartbeats.first).to_be_attached()
    before = clock_ms(page)
    newest = page.locator(".rl-events li").first
    page.keyboard.press("ArrowRight")
    page.keyboard.press("ArrowRight")
    at = clock_ms(page)
    assert at > before
    expect(newest).to_have_text(re.compile(f"^{at:,}"))
    told = newest.text_content()

    page.keyboard.press("ArrowLeft")
    expect(newest).not_to_have_text(told)
    page.keyboard.press("ArrowRight")
    expect(newest).to_have_text(told)

    page.keyboard.press("End")
    expect_time(page, int(failover.now_ms))
    page.keyboard.press("Home")
    page.keyboard.press("Space")
    page.wait_for_function(
        "() => parseInt(document.querySelector('[data-clock]').textContent) > 0", timeout=LIMIT_MS
    )


def test_a_click_on_an_event_goes_to_its_moment(open_page, failover):
    page = open_page(failover)
    page.keyboard.press("End")
    # of what is not a message, the list goes further back
    page.locator(".rl-events [data-kind]").filter(has_text="messages").click()
    crash = page.locator(".rl-events li", has_text=re.compile(r"S\d crashed"))
    crash.get_by_role("button").first.click()
    expect_time(
        page,
        int(next(event.at_ms for event in failover.trace if type(event).__name__ == "Crashed")),
    )
    expect(page.locator(".rl-ring [data-server][aria-label*=crashed]")).to_have_count(1)


def test_the_page_opens_shortly_before_a_violation_and_a_click_goes_there(open_page):
    bug = PLANTED_BUGS["10"]
    cluster = bug.reproduce()
    page = open_page(cluster)
    broken = page.locator(".replay-violation").first
    expect(broken).to_contain_text(
        f"{cluster.violations[0].property} is violated. {cluster.violations[0].sentence}"
    )
    expect_time(page, cluster.violations[0].at_ms - 50, within_ms=1)
    broken.get_by_role("button").click()
    expect_time(page, int(cluster.violations[0].at_ms))
    expect(leaders(page)).to_have_count(2)


def test_the_page_of_a_failed_election_shows_the_report_and_the_votes_at_once(open_page):
    [result] = check_node(KeepsVote, "lost-leader", shrink=False, cores=1, on_progress=bool)
    page = open_page(result.cluster())
    page.set_viewport_size({"width": 1366, "height": 657})
    expect_time(page, result.found.cause.at_ms, within_ms=1)
    expect(page.locator(".replay-violation").last).to_be_in_viewport()
    expect(page.locator(".rl-events li", has_text="RequestVote").first).to_be_in_viewport()
    expect(page.locator(".rl-kinds [data-kind=clients]")).to_have_attribute("aria-pressed", "false")
    expect(page.locator(".rl-log")).to_be_hidden()


def test_a_recorded_run_refuses_actions_and_says_why(open_page, failover):
    page = open_page(failover)
    words = page.locator(".replay").inner_text()
    assert "undefined" not in words
    assert "Fork" not in words
    expect(page.locator("[data-part=status] button:visible")).to_have_count(0)
    page.keyboard.press("1")
    expect(server(page, "S1")).to_have_attribute("aria-pressed", "true")
    for name in ("Crash", "Heal", "Partition", "Links", "More"):
        expect(page.get_by_role("button", name=name, exact=True)).to_have_count(0)
    page.keyboard.press("c")
    expect(page.locator(".rl-status")).to_contain_text("This is a recorded run")


def test_the_scenario_can_be_copied_and_the_theme_changed(open_page, failover):
    page = open_page(failover)
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.get_by_role("button", name="Copy scenario").click()
    expect(page.get_by_text("Copied.")).to_be_visible()
    assert page.evaluate("() => navigator.clipboard.readText()") == failover.scenario.to_json()

    ground = "() => getComputedStyle(document.body).backgroundColor"
    before = page.evaluate(ground)
    page.get_by_role("button", name="Light or dark").click()
    assert page.evaluate(ground) != before


def test_a_run_of_100_000_events_opens_and_can_be_navigated(open_page):
    cluster = Cluster(size=5, seed=7)
    while len(cluster.trace) < 100_000:
        cluster.submit("SET x 1")
        cluster.run_for(1_000)
    page = open_page(cluster)
    page.keyboard.press("End")
    expect(page.locator(".rl-log").get_by_title("SET x 1").last).to_be_visible()
    applied = str(cluster.view.servers["S1"].last_applied)
    expect(page.locator(".rl-kv [data-store=S1]")).to_have_attribute(
        "title", f"S1 has applied its log up to entry {applied}."
    )
    for share in (0.7, 0.2, 0.9):
        point_at(page, share)
        expect(leaders(page)).to_have_count(1)
        expect_time(page, share * cluster.now_ms, within_ms=0.01 * cluster.now_ms)


def test_a_click_on_the_commit_plot_goes_to_its_moment(open_page, failover):
    page = open_page(failover)
    page.keyboard.press("End")
    plot = page.get_by_role("img", name="commit index")
    expect(plot).to_contain_text("down")
    tick = plot.get_by_text("3 s", exact=True).bounding_box()
    page.mouse.click(tick["x"] + tick["width"] / 2, tick["y"] - 40)
    expect_time(page, 3_000, within_ms=20)
    commits = [
        f"{it.id}: {it.commit_index}"
        for it in failover.trace.view_at(3_000).servers.values()
        if it.alive
    ]
    expect(plot).to_have_attribute("aria-description", ", ".join(commits))


def test_on_a_phone_servers_do_not_overlap_and_nothing_scrolls_sideways(open_page, failover):
    page = open_page(failover)
    page.set_viewport_size({"width": 390, "height": 844})
    page.keyboard.press("End")
    expect(page.locator(".rl-kv [data-key=colour]").last).to_be_in_viewport()
    discs = [disc.bounding_box() for disc in page.locator(".server .disc").all()]
    assert all(
        dist((a["x"], a["y"]), (b["x"], b["y"])) >= a["width"] for a, b in combinations(discs, 2)
    )
    assert page.evaluate("document.documentElement.scrollWidth") == 390


def test_a_commit_index_at_the_end_of_a_snapshot_is_marked(open_page):
    cluster = Cluster(size=3, seed=7)
    cluster.client("C1").set("city", "Paris")
    cluster.run_for(200)
    for name in cluster.server_ids:
        cluster.take_snapshot(name)
    cluster.run_for(200)
    page = open_page(cluster)
    page.keyboard.press("End")
    expect(page.locator(".rl-log [data-commit] [data-snapshot]")).to_have_count(3)


def test_the_commit_bar_of_a_snapshot_is_right_of_the_indexes_that_it_covers(open_page):
    cluster = RECIPES["Snapshot for a follower"].cluster()
    cluster.run_to(945)
    page = open_page(cluster)
    page.keyboard.press("End")
    block = page.locator("[data-log=S1] [data-commit]:has([data-snapshot='10'])").bounding_box()
    column = page.locator("[data-column='10']").bounding_box()
    assert block["x"] + block["width"] == pytest.approx(column["x"] + column["width"], abs=1)


def test_a_page_scrolls_to_the_first_entries(open_page):
    cluster = Cluster(size=3, seed=7)
    for number in range(150):
        cluster.client("C1").set(f"order:{number}", number)
    page = open_page(cluster)
    page.keyboard.press("End")
    expect(page.locator("[data-line='152']")).to_contain_text("SET order:149 149")
    page.get_by_role("slider", name="scroll through the logs").press("Home")
    expect(page.locator("[data-line='3']")).to_contain_text("SET order:0 0")


STOP_ENDLESS_REQUESTS = """{
    let count = 0;
    setInterval(() => { count = 0; }, 10);
    const queue = queueMicrotask;
    window.queueMicrotask = (task) => {
        count += 1;
        if (count > 100) throw new Error("a view keeps asking for other rows");
        queue(task);
    };
}"""


@pytest.mark.sample(every=2)
@pytest.mark.parametrize("seed", range(3))
def test_the_views_of_a_page_come_to_rest_at_any_width(open_page, seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=7)
    for number in range(random.randrange(100, 150)):
        cluster.client("C1").set(f"order:{number}", "x" * random.randrange(12 * seed + 1) or number)
    page = open_page(cluster, STOP_ENDLESS_REQUESTS)
    page.keyboard.press("End")
    for width in (WINDOW["width"], *random.sample(range(500, 1900), 6)):
        page.set_viewport_size({"width": width, "height": WINDOW["height"]})
        page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")
        expect(page.locator("[data-key]").first).to_be_attached()


def test_the_newest_command_and_the_key_that_differs_can_be_read(open_page):
    cluster = Cluster(size=5, seed=7)
    for key in (*(f"account:{number}" for number in range(12)), "total"):
        cluster.client("C1").set(key, "first")
    cluster.run_for(200)
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.client("C1").set("total", "second")
    cluster.run_for(200)
    page = open_page(cluster)
    page.set_viewport_size({"width": 660, "height": 900})
    page.keyboard.press("End")
    logs, stores = (page.get_by_role("region", name=name) for name in ("logs", "kvStore"))
    newest = logs.get_by_role("listitem").last
    expect(newest.locator("span, b")).to_have_text(["SET total", "second"])
    lines = stores.locator("[data-key=total]")
    expect(lines.locator("[data-value]")).to_have_text(["second", "first"])
    headings = stores.locator(".rl-key-columns .rl-values > *")
    expect(headings.first.locator("[data-store]")).to_have_count(3)
    expect(headings.last.locator("[data-store]")).to_have_count(2)
    expect(stores).to_contain_text("S1 and S2")
    for cell in (newest, stores.get_by_text("second").last):
        expect(cell).to_be_in_viewport(ratio=0.99)
        assert cell.evaluate("cell => cell.scrollWidth <= cell.clientWidth")
    newest.click()
    expect(page.locator(".rl-log .rl-detail:popover-open")).to_contain_text("SET total second")
    page.keyboard.press("Escape")
    stores.get_by_role("button", name="differs").click()
    expect(stores.get_by_role("listitem")).to_have_count(1)


def test_a_page_whose_scripts_are_blocked_says_what_to_do(browser: Browser, tmp_path: Path):
    to_html(Cluster(size=3), tmp_path / "run.html")
    viewer = tmp_path / "viewer.html"  # like JupyterLab's, for a file that is not trusted
    viewer.write_text('<iframe sandbox src="run.html"></iframe>', encoding="utf-8")
    with browser.new_context() as context:
        page = context.new_page()
        page.goto(viewer.as_uri())
        assert "Trust HTML" in page.frame_locator("iframe").locator("main").inner_text()


def test_the_wheel_and_the_arrows_scroll_the_list_wherever_the_pointer_is(open_page):
    cluster = Cluster(size=5, seed=7)
    for number in range(27):
        cluster.client("C1").set(f"order:{number}", number)
    page = open_page(cluster)
    page.keyboard.press("End")
    newest = page.locator("[data-line='29']")
    newest.hover()
    page.mouse.wheel(0, -120)
    expect(newest).to_be_hidden()

    slider = page.get_by_role("slider", name="scroll through the logs")
    position = int(slider.input_value())
    time_ms = clock_ms(page)
    page.locator(f"[data-line='{position}']").click()
    page.keyboard.press("Escape")
    for key, steps in (("Left", 1), ("Up", 2), ("Down", 1), ("Right", 0)):
        page.keyboard.press(f"Arrow{key}")
        expect(slider).to_have_value(str(position - steps))
        assert clock_ms(page) == time_ms

    slider.press("Home")
    expect(slider).to_have_css("outline-style", "none")  # it would cross the first line
