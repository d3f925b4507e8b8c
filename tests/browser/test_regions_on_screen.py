"""A docked lab names each server's region, and cuts a region off."""

import pytest
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, opened
from browser.screen.screen import LAPTOP

LAB = """from itertools import combinations
from raftcore import Cluster
from widgets import Lab
names = ["us-east-1", "eu-central-1", "ap-southeast-2"]
servers = [f"S{{number + 1}}" for number in range({size})]
cluster = Cluster(
    size={size},
    regions={{name: servers[place::3] for place, name in enumerate(names)}},
    round_trips_ms=dict.fromkeys(combinations(names, 2), 70),
    election_timeout_ms=(1_000, 2_000),
    client_retry_ms=1_000,
)
cluster.client().set("city", "Oslo")
lab = Lab(cluster, playing=False).dock()"""


@pytest.mark.parametrize("size", [3, 9])
def test_a_region_is_named_and_can_be_cut_off(notebook: Page, size: int):
    notebook.set_viewport_size({"width": LAPTOP.width, "height": LAPTOP.height})
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, LAB.format(size=size))
    regions = notebook.get_by_role("group", name="regions")
    expect(regions).to_contain_text("ap-southeast-2: S3", timeout=LIMIT_MS)
    notebook.locator("[data-do=partition-menu]").click()
    notebook.get_by_role("button", name="Cut off ap-southeast-2").click()
    expect(notebook.locator(".rl-ring .divider")).to_have_count(1, timeout=LIMIT_MS)
