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
THREE_GROUPS = """from raftcore import FIGURE_2, Cluster
from widgets import Lab
cluster = Cluster(seed=8, config=FIGURE_2, client_sessions=True)
cluster.run_for(400)
cluster.partition({"S1", "S2"}, {"S3", "S4"}, {"S5"})
lab = Lab(cluster, playing=False).dock()"""
HALFWAY = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(seed=2, delay_ms=(10, 10))
cluster.set_timers({"S1": 20})
cluster.run_for(25.5)
lab = Lab(cluster, playing=False).dock()"""
IS_MIDDLE_FREE = """(links) => links.map((link) => {
    const middle = link.getPointAtLength(link.getTotalLength() / 2);
    const { x, y } = middle.matrixTransform(link.getScreenCTM());
    return document.elementFromPoint(x, y) === link;
})"""
CLICKABLE_LENGTHS = """(links, ignoresMessages) => Object.fromEntries(links.map((link) => {
    let length = 0;
    for (let along = 0; along < link.getTotalLength(); along++) {
        const { x, y } = link.getPointAtLength(along).matrixTransform(link.getScreenCTM());
        const nodes = document.elementsFromPoint(x, y);
        const top = nodes.find((node) => !(ignoresMessages && node.closest(".flight")));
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
        # A message covers its link only until it has moved on.
        lengths = links.evaluate_all(CLICKABLE_LENGTHS, arg=True)
        hidden_links += [(groups, name, px) for name, px in lengths.items() if px < min_px]
    assert hidden_links == []


def test_a_paused_message_and_its_cut_link_can_both_be_clicked(notebook: Page):
    notebook.set_viewport_size({"width": LAPTOP.width, "height": LAPTOP.height})
    notebook.evaluate("window.jupyterapp.shell.collapseLeft()")
    opened(notebook, THREE_GROUPS)
    message = notebook.locator(".rl-ring .flight[aria-label*=S2][aria-label*=S5]")
    message.hover(timeout=LIMIT_MS)
    lengths = notebook.locator(".rl-ring [data-link]").evaluate_all(CLICKABLE_LENGTHS, arg=False)
    del lengths["S1-S2"], lengths["S3-S4"]  # These are not cut.
    assert min(lengths.values()) >= 12, lengths

    box = message.bounding_box()
    notebook.mouse.click(box["x"] + box["width"] / 2 + 9, box["y"] + box["height"] / 2)
    expect(message).to_contain_class("chosen")


def test_a_click_beside_a_link_selects_it(notebook: Page):
    opened(notebook, LAB.format(size=3))
    box = notebook.locator(".rl-ring [data-link=S2-S3]").bounding_box()
    notebook.mouse.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2 + 7)
    expect(notebook.locator(".rl-menu-title")).to_contain_text("S2 – S3")


def test_a_click_on_the_middle_of_a_link_misses_the_message_there(notebook: Page):
    opened(notebook, HALFWAY)
    expect(notebook.locator(".rl-ring .still [data-flight]:visible")).to_have_count(
        4, timeout=LIMIT_MS
    )
    assert notebook.locator(".rl-ring [data-link^=S1]").evaluate_all(IS_MIDDLE_FREE) == [True] * 4
