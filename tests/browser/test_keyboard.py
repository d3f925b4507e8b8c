"""The lab without a mouse: what Tab reaches, and which keys act."""

import re
import string

from playwright.sync_api import Page, expect

from browser.lab_page import LAB, LIMIT_MS, button, leader, opened, server

# the browser itself has the others
FUNCTIONS = [f"F{number}" for number in (2, 3, 4, 6, 7, 8, 9, 10)]
NAMED = [
    "ArrowLeft",
    "ArrowRight",
    "ArrowUp",
    "ArrowDown",
    "Home",
    "End",
    "PageUp",
    "PageDown",
    "Enter",
    "Escape",
    "Delete",
    "Backspace",
]
EVERY_KEY = [*string.digits, *string.ascii_letters, *string.punctuation, " ", *NAMED, *FUNCTIONS]

NOTE_KEYS = """() => {
    window.keyEvents = [];
    window.noteKey = (event) => window.keyEvents.push(event);
    window.addEventListener("keydown", window.noteKey, true); // the lab lets few keys bubble
}"""
NOTED_KEYS = """() => {
    window.removeEventListener("keydown", window.noteKey, true);
    return window.keyEvents.filter((event) => event.defaultPrevented).map(({ key }) => key);
}"""
KEY_NAMES = {"Space": " ", "←": "ArrowLeft", "→": "ArrowRight"}


def listed_keys(page: Page) -> set[str]:
    """The keys that "?" lists, as the browser names them."""
    expect(page.locator(".rl-help")).to_be_visible()  # it has no text before it is placed
    shortcuts = page.locator(".rl-help section", has_text="Shortcuts").first
    labels = shortcuts.locator("dt").all_inner_texts()
    words = " ".join(labels).replace("1–9", " ".join("123456789")).split()
    return {KEY_NAMES.get(word, word) for word in words}


def test_exactly_the_listed_keys_act(notebook: Page):
    lab = opened(notebook, LAB.replace("size=5", "size=9"))  # one for each digit
    button(lab, "pause").click()  # the focus is on the view now
    lab.keyboard.press("?")
    listed = listed_keys(lab)
    lab.keyboard.press("Escape")
    lab.evaluate(NOTE_KEYS)
    for key in EVERY_KEY:
        lab.keyboard.press(key)
    assert set(lab.evaluate(NOTED_KEYS)) == listed
    # nor does JupyterLab act on them
    expect(lab.locator(".jp-Notebook .jp-CodeCell")).to_have_count(1)


def test_a_leader_is_isolated_healed_and_partitioned_by_keyboard(notebook: Page):
    lab = opened(notebook, LAB)
    first = leader(lab)
    button(lab, "pause").focus()
    steps = 0
    while not lab.locator(".rl-ring :focus").count():
        lab.keyboard.press("Tab")
        steps += 1
        assert steps < 12
    expect(lab.locator(".rl-ring :focus")).to_have_role("button")
    lab.keyboard.press(first[1:])
    lab.keyboard.press("i")
    second = leader(lab, other_than=first)
    lab.keyboard.press("h")
    expect(server(lab, first)).to_have_attribute(
        "aria-label", re.compile(f"follower.*follows {second}"), timeout=LIMIT_MS
    )

    button(lab, "partition-menu").press("Enter")
    expect(lab.locator(".rl-dropdown :focus")).to_contain_text("minority")
    lab.keyboard.press("ArrowDown")
    expect(lab.locator(".rl-dropdown :focus")).to_contain_text("majority")
    lab.keyboard.press("Enter")
    expect(lab.locator(".rl-ring .link.across")).to_have_count(2 * 3, timeout=LIMIT_MS)
    expect(button(lab, "partition-menu")).to_be_focused()
