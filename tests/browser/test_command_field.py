"""The command field: a user's own command, input methods, and the choice of the client."""

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, opened, printed

SHOP = """
from raftcore import Cluster, Refused
from widgets import Lab

def buy(store, item: str, amount: int):
    raise Refused("sold out")

cluster = Cluster(size=3, seed=1, commands=[buy])
cluster.client("C1").set("tea", 0)
lab = Lab(cluster)
lab
"""


def test_the_field_shows_the_parameters_then_a_mistake_then_the_answer(notebook: Page):
    bar = opened(notebook, SHOP).locator(".rl-command")
    field = bar.get_by_label("command", exact=True)
    hint = bar.locator(".rl-usage")
    expect(bar.get_by_label("client", exact=True)).to_have_value("C1", timeout=LIMIT_MS)

    field.fill("bu")
    expect(hint).to_have_text("BUY item amount")
    field.fill("SET x")
    expect(hint).to_be_hidden()

    field.fill("buy tea lots")
    field.press("Enter")
    expect(bar.get_by_role("alert")).to_contain_text("amount", timeout=LIMIT_MS)

    field.fill("buy tea 2")
    expect(hint).to_be_visible()
    field.press("Enter")
    expect(bar.get_by_text("sold out")).to_be_visible(timeout=LIMIT_MS)


def test_the_keys_of_an_input_method_do_nothing_and_submit_keeps_the_client(notebook: Page):
    lab = opened(notebook, SHOP.replace("Lab(cluster)", "Lab(cluster, playing=False)"))
    field = lab.locator("[data-field=text]")
    button(lab, "maximise").click()
    field.fill("SET city なら")
    for text_field in lab.locator(".rl-lab input[type=text]").all():
        for key in ("Enter", "Escape", "ArrowDown"):
            text_field.dispatch_event("keydown", {"key": key, "isComposing": True})
            text_field.dispatch_event("keydown", {"key": key, "keyCode": 229})  # as in Safari
    expect(button(lab, "maximise")).to_have_attribute("aria-pressed", "true")
    expect(lab.locator(".rl-lab :popover-open")).to_have_count(0)

    # An earlier command would have kept C1 waiting.
    field.fill("SET city 奈良")
    for client in ("C1", "C2"):
        field.press("Enter")
        expect(lab.locator(".rl-command")).to_contain_text(f"{client} SET city", timeout=LIMIT_MS)
        expect(lab.locator(".rl-command")).to_contain_text("奈良")
        expect(lab.locator(".rl-command [aria-label=client]")).to_have_value("C1")
    field.press("Escape")


def test_a_narrow_lab_shows_the_limit_of_a_long_command(notebook: Page):
    narrow_lab = 'Lab(cluster, playing=False, layout={"width": "640px"})'
    bar = opened(notebook, SHOP.replace("Lab(cluster)", narrow_lab)).locator(".rl-command")
    field = bar.get_by_label("command", exact=True)
    field.fill(f"SET {'a_long_key_' * 8} {'a_long_value_' * 8}")
    field.press("Enter")
    expect(bar).to_contain_text("waiting", timeout=LIMIT_MS)
    # The limit is shown once the command is late.
    printed(notebook, "[cluster.crash('S1'), cluster.crash('S2'), cluster.run_for(400)]")
    outcome = bar.get_by_text("of at most 10 s")
    outcome.wait_for(timeout=LIMIT_MS)
    outcome_box = outcome.bounding_box()
    bar_box = bar.bounding_box()
    assert outcome_box["x"] + outcome_box["width"] <= bar_box["x"] + bar_box["width"]
