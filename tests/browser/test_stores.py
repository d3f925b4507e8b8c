"""Scrolling and filtering kvStore, which works alike in a docked lab and in an exported page."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, wait_until
from browser.notebook_page import put
from browser.screen import moments
from browser.screen.screen import LAPTOP, LARGE, Screen, Size
from raftcore import Cluster
from widgets import to_html

TOP_KEY = """(box) => {
    const { left, top } = box.getBoundingClientRect();
    const line = document.elementFromPoint(left + 20, top + 8).closest("[data-key]");
    return line && [line.dataset.key, Math.round(line.getBoundingClientRect().top)];
}"""
HOLDS_PLACEHOLDER = """(input) => {
    input.value = input.placeholder;
    input.nextElementSibling.style.display = "block";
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
    expect_in_sight(stores, "user:1050:plan")
    scroll_to(stores, 1)
    expect_in_sight(stores, "user:1100:plan")
    scroll_to(stores, 0)
    expect_in_sight(stores, "user:1001:plan")

    names = stores.get_by_role("listitem").get_by_role("button")
    stores.get_by_role("button", name="3 differ").click()
    expect(names).to_have_text([f"user:{it}:plan" for it in (1007, 1050, 1080)], timeout=LIMIT_MS)
    stores.get_by_role("textbox").fill("R:108")
    expect(names).to_have_text(["user:1080:plan"], timeout=LIMIT_MS)
    stores.get_by_role("button", name="1 differs").click()
    expect_in_sight(stores, "user:1083:plan")
    key(stores, "user:1083:plan").click()
    expect(stores.page.locator(".rl-kv .rl-detail")).to_contain_text('"trial": 1083')


def test_the_table_follows_the_latest_key_until_the_user_scrolls(notebook: Page):
    Screen(notebook).open("100 keys")
    stores = notebook.get_by_role("region", name="kvStore")
    box = stores.locator(".rl-keys")

    def write(name: str, differing: int) -> None:
        put(notebook, f"stage.lab.cluster.client().set({name!r}, 'long ' * 500); stage.flush()")
        expect(stores.get_by_role("button", name=f"{differing} differ")).to_be_visible(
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

    # These rows wrap only in the docked lab, so Maximise makes the list shorter.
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
    assert min(maximised, large) >= docked
    assert large_maximised >= large


def test_a_narrow_table_has_a_whole_placeholder_and_wraps_keys_at_separators(
    browser: Browser, tmp_path: Path
):
    name = "tenant/20260417/20260418:20260419-20260420/20260421:20260422"
    cluster = Cluster(size=5)
    cluster.client().set(name, 1)
    cluster.run_for(200)
    to_html(cluster.recording, tmp_path / "run.html")
    with browser.new_page() as page:
        page.goto((tmp_path / "run.html").as_uri())
        expect(page.locator(".rl-kv [data-store=S1]")).to_be_visible(timeout=LIMIT_MS)
        page.keyboard.press("End")
        stores = page.get_by_role("region", name="kvStore")
        stores.evaluate("(region) => { region.style.width = '195px' }")
        expect(stores.get_by_role("textbox")).to_have_attribute("placeholder", "Filter")
        assert stores.get_by_role("textbox").evaluate(HOLDS_PLACEHOLDER)
        ends = key(stores, name).evaluate(LINE_ENDS)
        assert ends
        assert set(ends) <= set("/:-")
