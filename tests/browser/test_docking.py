"""The lab beside the notebook, in a pane of JupyterLab."""

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, leader, opened, printed

DOCKED = (
    "from raftcore import Cluster\nfrom widgets import Lab\ncluster = Cluster(size=5, seed=7)\n"
    "lab = Lab(cluster).dock()"
)
TAB = ".lm-TabBar-tab:has-text('Raft lab')"


def test_a_docked_lab_is_seen_beside_the_cells_that_act_on_it(notebook: Page):
    opened(
        notebook,
        DOCKED,
        "cluster.run_until(lambda view: view.leader)\ncluster.crash('S1')\ncluster",
    )
    lab, cell = (
        notebook.locator(".rl-lab").bounding_box(),
        notebook.locator(".jp-CodeCell").last.bounding_box(),
    )
    assert lab is not None
    assert cell is not None
    assert lab["x"] >= cell["x"] + cell["width"]
    assert leader(notebook) != "S1"
    expect(notebook.locator(".jp-CodeCell").last.locator(".rl-static")).to_be_visible()

    opened(notebook, DOCKED)  # again: the new lab takes the old one's place
    expect(notebook.locator(TAB)).to_have_count(1)
    expect(notebook.locator(".rl-lab")).to_have_count(1)

    notebook.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
    expect(notebook.locator(".rl-lab")).to_have_count(0)
    assert printed(notebook, "lab.playing") == "False"
    opened(notebook, "lab.dock().playing")
    expect(notebook.locator(TAB)).to_have_count(1, timeout=LIMIT_MS)
