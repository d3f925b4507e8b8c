"""A user's own command in the command field."""

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, opened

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
