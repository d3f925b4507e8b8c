"""Scrolling and filtering kvStore, which works alike in a docked lab and in an exported page."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from helpers.store_names import servers_named
from playwright.sync_api import Browser, Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, wait_until
from browser.notebook_page import put
from browser.screen import moments
from browser.screen.screen import LAPTOP, LARGE, Screen, Size
from raftcore import Cluster
from raftcore.texts.commands import server_ranges
from widgets import to_html
from widgets.views.stores.store_rows import heading
from widgets.views.stores.stores import StoreKeys

TOP_KEY = """(box) => {
    const { left, top } = box.getBoundingClientRect();
    const line = document.elementFromPoint(left + 20, top + 8).closest("[data-key]");
    return line && [line.dataset.key, Math.round(line.getBoundingClientRect().top)];
}"""
HOLDS_PLACEHOLDER = """(input) => {
    input.value = input.placeholder;
    return input.scrollWidth <= input.clientWidth;
}"""
LINE_ENDS = """(key) => {
    const texts = [...key.childNodes].filter((node) => node.data);
    const letters = texts.flatMap((node) => [...node.data].map((letter, place) => {
        const range = new Range();
        range.setStart(node, place);
        range.setEnd(node, place + 1);
        return { letter, top: range.getBoundingClientRect().top };
    }));
    return letters.filter((it, place) => letters[place + 1]?.top > it.top).map((it) => it.letter);
}"""
LOOKS_WHILE_PLAYING = """async (stores) => {
    const looks = new Set();
    const contents = new Set();
    while (contents.size < 8 && stores.textContent.includes("newest")) {
        const nodes = [...stores.querySelectorAll("[role=button], .rl-values > *")];
        const boxes = nodes.map((node) => node.getBoundingClientRect());
        const heads = [...stores.querySelectorAll("header, .rl-key-columns")];
        looks.add(JSON.stringify([boxes, heads.map((head) => head.textContent)]));
        contents.add(stores.textContent);
        await new Promise(requestAnimationFrame);
    }
    return { looks: looks.size, contents: contents.size };
}"""
KEYS_IN_SIGHT = """(keys) => keys.filter((key) => {
    const { x, y, height } = key.getClientRects()[0];
    if (!key.checkVisibility({ opacityProperty: true })) return false;
    return key.contains(document.elementFromPoint(x + 4, y + height / 2));
}).map((key) => key.ariaLabel)"""
LINES = """(box) => {
    const row = box.querySelector("[role=listitem]");
    return Math.floor(box.clientHeight / row.getBoundingClientRect().height);
}"""


@pytest.fixture(params=["lab", "page"])
def stores(request: pytest.FixtureRequest, browser: Browser, tmp_path: Path) -> Iterator[Locator]:
    """The table of a run with 100 keys, in which user:1050:plan changed last."""
    if request.param == "lab":
        page = request.getfixturevalue("notebook")
        Screen(page).open("100 keys")
        yield page.get_by_role("region", name="kvStore")
        return
    to_html(moments.many_keys(), tmp_path / "run.html")
    with browser.new_page() as page:
        page.goto((tmp_path / "run.html").as_uri())
        expect(page.locator(".rl-kv [data-store=S1]")).to_be_visible(timeout=LIMIT_MS)
        page.keyboard.press("End")
        yield page.get_by_role("region", name="kvStore")


def key(stores: Locator, name: str) -> Locator:
    return stores.get_by_role("button", name=name, exact=True)


def expect_in_sight(stores: Locator, name: str) -> None:
    expect(key(stores, name)).to_be_in_viewport(ratio=0.9, timeout=LIMIT_MS)


def scroll_to(stores: Locator, share: float) -> None:
    box = stores.locator(".rl-keys")
    box.evaluate("(box, share) => { box.scrollTop = share * box.scrollHeight }", share)


def test_any_key_is_found_by_scrolling_or_filtering(stores: Locator):
    expect_in_sight(stores, "user:1007:plan")
    expect_in_sight(stores, "user:1050:plan")
    scroll_to(stores, 1)
    expect_in_sight(stores, "user:1100:plan")
    scroll_to(stores, 0)
    expect_in_sight(stores, "user:1007:plan")
    key(stores, "user:1001:plan").scroll_into_view_if_needed()
    expect_in_sight(stores, "user:1001:plan")

    names = stores.get_by_role("listitem").get_by_role("button")
    stores.get_by_role("button", name="3 of 100").click()
    expect(names).to_contain_text(["1007", "1050", "1080"], timeout=LIMIT_MS)
    expect(names).to_have_count(3, timeout=LIMIT_MS)
    stores.get_by_role("textbox").fill("R:108")
    expect(names).to_have_text(["user:1080:plan"], timeout=LIMIT_MS)
    stores.get_by_role("button", name="1 of 10 ").click()
    expect_in_sight(stores, "user:1083:plan")
    key(stores, "user:1083:plan").click()
    expect(stores.page.locator(".rl-kv .rl-detail")).to_contain_text('"trial": 1083')


def test_the_table_follows_the_latest_key_until_the_user_scrolls(notebook: Page):
    Screen(notebook).open("100 keys")
    stores = notebook.get_by_role("region", name="kvStore")
    box = stores.locator(".rl-keys")

    def write(name: str, differing: int) -> None:
        put(notebook, f"stage.lab.cluster.client().set({name!r}, 'long ' * 500); stage.flush()")
        expect(stores.get_by_role("button", name=f"{differing} of 10")).to_be_visible(
            timeout=LIMIT_MS
        )

    write("user:1095:plan", differing=4)
    expect_in_sight(stores, "user:1095:plan")
    key(stores, "user:1095:plan").click()
    detail = notebook.locator(".rl-kv .rl-detail")
    wait_until(notebook, lambda: detail.text_content().count("long") == 500)
    notebook.keyboard.press("Escape")

    scroll_to(stores, 0.3)
    wait_until(notebook, lambda: box.evaluate(TOP_KEY))
    top = box.evaluate(TOP_KEY)
    write("a key above all others", differing=5)
    assert box.evaluate(TOP_KEY) == top


def test_the_table_still_follows_after_maximise_has_scrolled_it(notebook: Page):
    screen = Screen(notebook)
    screen.open("5 servers")
    stores = notebook.get_by_role("region", name="kvStore")

    def write(*names: str) -> None:
        writes = f"for name in {names}: stage.lab.cluster.client().set(name, 'user@example.org')"
        put(notebook, f"{writes}\nstage.lab.cluster.run_for(200); stage.flush()")
        expect_in_sight(stores, names[-1])

    # Maximise has room for more rows, so the browser scrolls the list back.
    write(*(f"tenants/acme-corporation/eu-central-1/users/{user}" for user in range(30)), "zzz")
    button(notebook, "maximise").click()
    screen.logs_in_view()  # This waits until the page has caught up.
    notebook.keyboard.press("Escape")
    screen.logs_in_view()
    write("aaa")


def lines_docked_and_maximised(notebook: Page, size: Size) -> list[int]:
    screen = Screen(notebook, size)
    screen.open("5 servers")
    lines = []
    for _ in range(2):
        lines.append(notebook.locator(".rl-kv .rl-keys").evaluate(LINES))
        screen.toggle_maximised()
    put(notebook, "stage.lab.remove()")
    return lines


def test_a_larger_or_maximised_lab_has_room_for_no_fewer_keys(notebook: Page):
    docked, maximised = lines_docked_and_maximised(notebook, LAPTOP)
    large, large_maximised = lines_docked_and_maximised(notebook, LARGE)
    # On a large screen, Maximise spends some of the room on larger text.
    assert min(maximised, large, large_maximised) >= docked


def test_a_narrow_table_has_a_whole_placeholder_and_wraps_differing_keys_at_separators(
    browser: Browser, tmp_path: Path
):
    name = "tenant/20260417/20260418:20260419-20260420/20260421:20260422"
    cluster = Cluster(size=5)
    cluster.run_for(1_000)
    cluster.isolate(cluster.followers[0])
    cluster.client().set(name, 1)
    cluster.run_for(200)
    to_html(cluster.recording, tmp_path / "run.html")
    with browser.new_page() as page:
        page.goto((tmp_path / "run.html").as_uri())
        expect(page.locator(".rl-kv [data-store=S1]")).to_be_visible(timeout=LIMIT_MS)
        page.keyboard.press("End")
        stores = page.get_by_role("region", name="kvStore")
        page.add_style_tag(content="[aria-label=kvStore] { width: 195px }")
        expect(stores.get_by_role("textbox")).to_have_attribute("placeholder", "Filter")
        assert stores.get_by_role("textbox").evaluate(HOLDS_PLACEHOLDER)
        ends = key(stores, name).evaluate(LINE_ENDS)
        assert ends
        assert set(ends) <= set("/:-")


@pytest.mark.parametrize("size", [3, 5, 9])
def test_the_table_has_the_heading_and_the_columns_of_the_pictures(
    browser: Browser, tmp_path: Path, size: int
):
    cluster = moments.six_keys(size)
    first, second, *_ = cluster.followers
    with browser.new_page() as page:

        def compare() -> None:
            keys = StoreKeys()
            keys.follow(cluster.view)
            to_html(cluster, tmp_path / "run.html")
            page.goto((tmp_path / "run.html").as_uri())
            expect(page.locator(".rl-kv [data-store=S1]")).to_be_visible(timeout=LIMIT_MS)
            page.keyboard.press("End")
            expect(page.locator("[data-do=differing]")).to_have_text(heading(keys))
            headings = page.locator(".rl-key-columns .rl-values > *").all_inner_texts()
            assert list(map(servers_named, headings)) == keys.groups
            values = page.locator("[data-key] .rl-values > :first-child").all()
            assert len({value.bounding_box()["x"] for value in values}) == 1

        compare()
        cluster.isolate(first)
        for command in ("DELETE city", "SET plan pro", "SET color green"):
            cluster.client().run(command)
        cluster.crash(second)
        compare()


def test_the_keys_out_of_sight_are_counted(stores: Locator):
    differing = {f"user:{it}:plan" for it in (1007, 1050, 1080)}

    def is_counted() -> bool:
        seen = stores.locator("[role=listitem] [role=button]").evaluate_all(KEYS_IN_SIGHT)
        numbers = re.findall(r"\d+", stores.locator("footer").text_content())
        counts = [str(count) for count in (100 - len(seen), len(differing - set(seen))) if count]
        return numbers[: len(counts)] == counts

    for name in differing:
        expect_in_sight(stores, name)
    wait_until(stores.page, is_counted)
    scroll_to(stores, 1)
    expect_in_sight(stores, "user:1100:plan")
    wait_until(stores.page, is_counted)


def test_the_note_is_right_below_the_last_key(notebook: Page):
    Screen(notebook, LARGE).open("5 servers")
    put(notebook, "stage.lab.cluster.crash('S1'); stage.flush()")
    note = notebook.locator(".rl-kv footer")
    expect(note).to_contain_text("S1", timeout=LIMIT_MS)
    row = notebook.locator(".rl-kv [data-key]").last.bounding_box()
    assert note.bounding_box()["y"] == pytest.approx(row["y"] + row["height"], abs=2)


def test_only_values_change_while_a_busy_run_plays(browser: Browser, tmp_path: Path):
    cluster = Cluster(seed=2, pre_vote=True)
    cluster.start_workload(rate=50, keys=3)
    cluster.run_for(800)
    follower = cluster.followers[0]
    cluster.isolate(follower)
    cluster.run_for(5_000)
    to_html(cluster, tmp_path / "run.html")
    with browser.new_page() as page:
        page.goto((tmp_path / "run.html").as_uri())
        button(page, "play").click()
        stores = page.get_by_role("region", name="kvStore")
        words = stores.locator(".rl-key-columns small")
        others = server_ranges(set(cluster.server_ids) - {follower})
        expect(words).to_have_text(
            ["key", others, "(newest)", follower, "stale"], timeout=4 * LIMIT_MS
        )
        assert stores.evaluate(LOOKS_WHILE_PLAYING) == {"looks": 1, "contents": 8}
        page.keyboard.press("End")
        expect(stores.locator("[data-store]")).to_have_count(5, timeout=LIMIT_MS)


def test_compared_runs_show_their_stores_below_the_logs_while_there_is_room(notebook: Page):
    screen = Screen(notebook, Size(1920, 950, ring_px=220))
    screen.open("5 servers")
    screen.fork()
    stores = notebook.locator(".rl-kv:visible")
    expect(stores).to_have_count(2, timeout=LIMIT_MS)
    expect(notebook.locator(".rl-log:visible")).to_have_count(2)
    expect(notebook.locator("[data-do=compare-stores]")).to_have_attribute("aria-pressed", "true")
    screen.check("both parts")
    assert not screen.defects, screen.report()

    notebook.set_viewport_size({"width": 1920, "height": LAPTOP.height})
    expect(stores).to_have_count(0, timeout=LIMIT_MS)
    expect(notebook.locator("[data-do=compare-stores]")).to_be_visible()
