"""Every link of a docked ring can be clicked, however the servers are grouped."""

from collections.abc import Iterator
from math import comb
from random import Random

import pytest
from helpers.samples import sample
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, opened
from browser.notebook_page import EXECUTE
from browser.screen.screen import LAPTOP

LAB = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size={size}, seed=2)
cluster.client().set("city", "Oslo")
lab = Lab(cluster, playing=False).dock()"""
CLICKABLE_LENGTHS = """(links) => Object.fromEntries(links.map((link) => {
    let length = 0;
    for (let along = 0; along < link.getTotalLength(); along++) {
        const { x, y } = link.getPointAtLength(along).matrixTransform(link.getScreenCTM());
        // A message covers its link only until it has moved on.
        const top = document.elementsFromPoint(x, y).find((node) => !node.closest(".flight"));
        if (top === link) length += 1;
        if (length === 20) break;
    }
    return [link.dataset.link, length];
}))"""


def partitions(names: list[str], min_size: int = 1) -> Iterator[list[list[str]]]:
    """One partition for each combination of group sizes."""
    yield [names]
    for size in range(min_size, len(names) // 2 + 1):
        for other_groups in partitions(names[size:], size):
            yield [names[:size], *other_groups]


@pytest.mark.parametrize("size, min_px", sample([(3, 12), (5, 12), (9, 8)], every=3, start=1))
def test_each_link_has_a_part_that_selects_it(notebook: Page, size: int, min_px: int):
    notebook.set_viewport_size({"width": LAPTOP.width, "height": LAPTOP.height})
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, LAB.format(size=size))
    names = [f"S{number + 1}" for number in range(size)]
    Random(size).shuffle(names)
    dividers = notebook.locator(".rl-ring .divider")
    links = notebook.locator(".rl-ring [data-link]")
    expect(links).to_have_count(comb(size, 2), timeout=LIMIT_MS)
    hidden_links = []
    for groups in partitions(names):
        assert notebook.evaluate(EXECUTE, ["cluster.heal()", LIMIT_MS]) == "ok"
        expect(dividers).to_have_count(0, timeout=LIMIT_MS)
        if len(groups) > 1:
            assert notebook.evaluate(EXECUTE, [f"cluster.partition(*{groups})", LIMIT_MS]) == "ok"
            expect(dividers).to_have_count(len(groups) - 1, timeout=LIMIT_MS)
        lengths = links.evaluate_all(CLICKABLE_LENGTHS)
        hidden_links += [(groups, name, px) for name, px in lengths.items() if px < min_px]
    assert hidden_links == []


def test_a_click_beside_a_link_selects_it(notebook: Page):
    opened(notebook, LAB.format(size=3))
    box = notebook.locator(".rl-ring [data-link=S2-S3]").bounding_box()
    notebook.mouse.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2 + 7)
    expect(notebook.locator(".rl-menu-title")).to_contain_text("S2 – S3")
