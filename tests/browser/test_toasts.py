"""Toasts and the client's answer leave in sight what the user has to read or click."""

import random
import re
import string

from helpers.paths import ROOT
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, submit
from browser.notebook_page import put

IMPORTS = "from raftcore import Cluster\nfrom widgets import Lab\n"


def docked(notebook: Page, cell: str) -> Page:
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    return opened(notebook, IMPORTS + cell)


def are_apart(first: Locator, second: Locator) -> bool:
    one, other = first.bounding_box(), second.bounding_box()
    assert one
    assert other
    return any(
        one[start] + one[size] <= other[start] or other[start] + other[size] <= one[start]
        for start, size in (("x", "width"), ("y", "height"))
    )


def views_of_the_labs() -> list[str]:
    """Each value of `views` in the notebooks, as Python source."""
    texts = (path.read_text(encoding="utf-8") for path in (ROOT / "labs").glob("*.ipynb"))
    lists = {found for text in texts for found in re.findall(r"views ?= ?(\[.*?\])", text)}
    return ["None", *sorted(found.replace("\\", "") for found in lists)]


def expect_no_view_covered(lab: Page, text: str) -> None:
    boxes = lab.locator(".rl-status :is(.rl-toast, .rl-row-text):visible")
    expect(boxes.filter(has_text=text).first).to_be_visible(timeout=LIMIT_MS)
    for box in boxes.all():
        assert are_apart(box, lab.locator(".rl-lab-runs")), box.inner_text()


def test_no_violation_or_note_covers_the_views_of_any_lab(notebook: Page):
    lab = docked(notebook, "from raftcore.bugs import PLANTED_BUGS\nLab(Cluster()).dock()")
    choices = views_of_the_labs()
    assert len(choices) > 4
    for views in choices:
        put(notebook, f"Lab(PLANTED_BUGS['3'].reproduce(), views={views}).dock()")
        expect_no_view_covered(lab, "is violated")
        expect(lab.locator(".rl-state")).to_have_attribute("aria-live", "polite")
        button(lab, "undo").click()
        expect_no_view_covered(lab, "Taken back")
        lab.keyboard.press("c")
        expect_no_view_covered(lab, "select a server first")


def test_a_long_violation_can_be_read_in_full(notebook: Page):
    lab = docked(
        notebook,
        "import time\n"
        "def stamp(store, key: str): store[key] = time.perf_counter()\n"
        "cluster = Cluster(size=3, seed=1, commands=[stamp])\n"
        "cluster.submit('STAMP login')\ncluster.run_for(1_000)\n"
        "Lab(cluster).dock()",
    )
    expect_no_view_covered(lab, "is violated")
    violation = lab.locator(".rl-state").text_content()
    assert violation
    lab.locator(".rl-status .rl-read-all").click()
    expect(lab.locator(".rl-status .rl-detail:popover-open")).to_have_text(violation)


def test_the_note_after_undo_leaves_the_open_list_in_sight(notebook: Page):
    lab = docked(
        notebook,
        "cluster = Cluster()\nLab(cluster, playing=False).dock()\ncluster.crash('S1')",
    )
    open_tab(lab, "Messages")
    button(lab, "undo").click()
    note = lab.locator(".rl-note")
    expect(note).to_contain_text("Taken back", timeout=LIMIT_MS)
    assert are_apart(note, lab.locator(".rl-panel:visible"))


def test_a_long_error_can_be_closed(notebook: Page):
    lab = docked(
        notebook,
        "lab = Lab(Cluster(), playing=False).dock()\n"
        "lab._player.notice = 'a long error ' * 300\nlab._player.flush()",
    )
    expect(lab.locator(".rl-notice")).to_be_in_viewport(ratio=0.99, timeout=LIMIT_MS)
    assert are_apart(lab.locator(".rl-notice"), lab.locator(".rl-lab-actions"))
    button(lab, "dismiss").click()
    expect(lab.locator(".rl-notice")).to_be_hidden(timeout=LIMIT_MS)


def test_an_answer_is_whole_beside_the_tabs(notebook: Page):
    lab = docked(
        notebook,
        "cluster = Cluster()\ncluster.run_until_elected()\ncluster.isolate(cluster.leader)\n"
        "cluster.run_for(1_000)\nlab = Lab(cluster, playing=False).dock()\nlab.speed = 1",
    )
    answer = lab.locator(".rl-requests > div")
    expect(answer).to_contain_text("Submit a command: SET", timeout=LIMIT_MS)
    button(lab, "play").click()
    rng = random.Random(1)
    for length in (1, 10, 20, 30):
        value = "".join(rng.choices(string.ascii_lowercase, k=length))
        submit(lab, "city", value)
        expect(answer).to_contain_text(re.compile(f"{value} → ok.*took"), timeout=LIMIT_MS)
        assert answer.evaluate("(text) => text.scrollHeight < 1.2 * text.clientHeight")
        assert are_apart(answer, lab.locator(".rl-tabs"))
