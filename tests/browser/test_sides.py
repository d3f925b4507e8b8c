"""Choosing the sides of a partition by hand."""

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, opened, printed
from browser.notebook_page import put

LAB = """from raftcore.staging import cluster_with_leader
from widgets import Lab
cluster = cluster_with_leader(seed=1)
lab = Lab(cluster, playing=False).dock()"""
WRITE = """for name in ("C1", "C2", "C3"):
    cluster.submit("SET x 1", client=name)
cluster.run_for(2_000)"""


def test_only_the_client_in_the_minority_waits(notebook: Page):
    def press(*names: str) -> None:
        for name in names:
            notebook.locator(".rl-command button:visible", has_text=name).first.click()

    opened(notebook, LAB)
    press("Partition", "Choose the sides", "S1", "S2", "C1", "C2", "C2", "C3", "C3", "C3", "Split")
    expect(notebook.locator("[data-do=heal-all]")).to_be_enabled(timeout=LIMIT_MS)

    press("Partition", "Choose the sides")
    buttons = notebook.locator(".rl-sides button").all()
    top = {button.inner_text(): button.bounding_box()["y"] for button in buttons}
    assert top["S1"] == top["C1"] < top["C3"] < top["C2"] == top["S3"]
    press("Split")

    put(notebook, WRITE)
    assert printed(notebook, "*cluster.view.pending") == "C1"
