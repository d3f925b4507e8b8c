"""A menu shows nothing from before, Escape goes back, and a solved challenge can be read."""

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, opened

LAB = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(seed=2)
cluster.run_until_elected()
lab = Lab(cluster, playing=False, views={views!r}).dock()"""
SOLVED = """from raftcore.course import CHALLENGES
from widgets.course import Challenge
spec = CHALLENGES["All servers replaced"]
attempt = spec.start(1)
spec.solution(attempt)
lab = Challenge(spec.name, 1, attempt=attempt).dock()"""


def test_share_forgets_its_text_when_it_closes(notebook: Page):
    lab = opened(notebook, LAB.format(views=None))
    for name in ("more-controls", "share", "copy-code"):
        button(lab, name).click()
    text = lab.get_by_label("the run as text")
    status = lab.locator(".rl-share [role=status]")
    expect(text).to_be_visible(timeout=LIMIT_MS)
    expect(status).not_to_be_empty()
    lab.keyboard.press("Escape")
    button(lab, "share").click()
    expect(button(lab, "copy-code")).to_be_visible()
    expect(text).to_be_hidden()
    expect(status).to_be_empty()

    button(lab, "copy-code").click()
    expect(text).to_be_visible(timeout=LIMIT_MS)


def test_escape_leaves_the_field_and_then_restores_an_enlarged_view(notebook: Page):
    lab = opened(notebook, LAB.format(views=["ring", "logs"]))
    lab.locator("[data-do=enlarge-log]").click()
    ring = lab.locator(".rl-lab-ring")
    expect(ring).to_be_hidden()
    field = lab.locator("[data-field=text]")
    field.fill("SET x 1")
    field.press("Escape")
    expect(field).not_to_be_focused()
    expect(field).to_have_value("SET x 1")
    expect(ring).to_be_hidden()

    lab.keyboard.press("Escape")
    expect(ring).to_be_visible()
    expect(lab.locator(".rl-lab-plot")).to_be_hidden()
    lab.keyboard.press(" ")
    expect(button(lab, "pause")).to_be_visible(timeout=LIMIT_MS)


def test_escape_keeps_a_view_that_the_lab_has_opened_alone(notebook: Page):
    lab = opened(notebook, LAB.format(views=["ring"]))
    lab.locator(".rl-view.rl-ring").press("Escape")
    lab.evaluate("() => new Promise(requestAnimationFrame)")
    expect(lab.locator(".rl-lab-logs")).to_be_hidden()


def test_a_solved_challenge_fits_its_strip(notebook: Page):
    lab = opened(notebook, SOLVED)
    text = lab.locator(".rl-challenge .rl-row-text")
    expect(text).to_contain_text("10 of 10 points", timeout=LIMIT_MS)
    expect(text).to_have_attribute("data-form", "short")
    assert text.evaluate("(text) => text.scrollHeight") <= 32
