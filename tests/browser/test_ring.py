"""The small ring and the messages panel in a real JupyterLab: menu, legend, partition, and messages
by hand.
"""

import re

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, server
from browser.screen.screen import LAPTOP

BY_HAND = """from raftcore.staging import by_hand
from widgets import Lab
cluster = by_hand({f"S{number}": "1" for number in range(1, 6)}, senders=["S1"])
for _ in range(2):
    cluster.time_out("S1")
    cluster.run_for(10)
lab = Lab(cluster, playing=False)
lab"""
IS_ON_TOP = """(node) => {
    const { left, top, right, bottom } = node.getBoundingClientRect();
    return [[left + 4, top + 4], [right - 4, bottom - 4]]
        .every(([x, y]) => node.contains(document.elementFromPoint(x, y)));
}"""
ARE_UNCOVERED = """(discs) => discs.every((disc) => {
    const { x, y, width, height } = disc.getBoundingClientRect();
    return !document.elementFromPoint(x + width / 2, y + height / 2).closest(".rl-menu");
})"""


def test_menus_and_the_legend_are_not_clipped_and_a_link_between_sides_is_restored(notebook: Page):
    lab = opened(notebook, BY_HAND)
    menu = lab.locator(".rl-menu")
    for name in ("S1", "S3", "S5"):
        server(lab, name).click()
        assert menu.evaluate(IS_ON_TOP)
        assert (
            server(lab, name)
            .locator(".name")
            .evaluate("(node) => node.closest('.server').matches(':hover')")
        )
        button(lab, "more").click()
        assert menu.evaluate(IS_ON_TOP)
        lab.keyboard.press("Escape")

    button(lab, "legend").click()
    legend = lab.locator(".rl-legend")
    expect(legend).to_contain_text("RequestVote")
    expect(legend).not_to_contain_text("PreVote")
    lab.keyboard.press("Escape")

    server(lab, "S2").click()
    button(lab, "isolate").click()
    expect(lab.locator(".rl-ring .divider")).to_have_count(1, timeout=LIMIT_MS)
    lab.locator(".rl-ring [data-link=S2-S3]").click(force=True)
    button(lab, "restore").click()
    expect(lab.locator(".rl-ring .divider")).to_have_count(0, timeout=LIMIT_MS)


def test_each_message_has_its_actions_and_outdated_ones_are_folded(notebook: Page):
    lab = opened(notebook, BY_HAND)
    expect(lab.locator(".rl-ring [data-notes=S1]")).to_contain_text(re.compile("needs 2 ?more"))
    expect(lab.locator(".rl-ring .still .flight:visible .count")).to_have_text(["2"] * 4)
    open_tab(lab, "Messages")
    rows = lab.locator(".rl-messages li")
    expect(rows).to_have_count(4, timeout=LIMIT_MS)
    expect(rows.first.locator("[data-do]:visible")).to_have_text(["Deliver", "Hold", "Drop"])

    lab.locator(".rl-messages").get_by_role("button", name="4 folded away").click()
    expect(rows).to_have_count(8)
    expect(rows.last).to_contain_text("its candidate has stopped asking")


def test_a_raft_is_named_beside_its_servers_only_in_a_mixed_cluster(notebook: Page):
    opened(
        notebook,
        "from raftcore import Cluster\nfrom raftcore.course import Tutorial\n"
        "from widgets import Ring\nRing(Cluster(size=3, node=Tutorial))",
        "Ring(Cluster(size=3, node={'S1': Tutorial}))",
    )
    expect(notebook.locator("[data-notes=S1]")).to_have_text(["", "Tutorial"], timeout=LIMIT_MS)


def test_the_ring_shows_who_can_win_and_the_logs_why(notebook: Page):
    opened(
        notebook,
        "from raftcore import by_hand\nfrom widgets import Lab\n"
        "Lab(by_hand({'S1': '1 2', 'S2': '1', 'S3': '1 3'}), playing=False)",
    )
    marks = notebook.locator(".rl-ring [data-notes]")
    expect(marks).to_have_text(
        [re.compile(f"^{verb} ?win$") for verb in ("can", "can't", "can")], timeout=LIMIT_MS
    )
    expect(notebook.locator(".rl-log .rl-fate-open:not([role])")).to_be_visible(timeout=LIMIT_MS)


def test_no_menu_of_a_server_covers_the_logs_or_a_server(notebook: Page):
    notebook.set_viewport_size({"width": LAPTOP.width, "height": LAPTOP.height})
    lab = opened(
        notebook,
        "from raftcore import Cluster\nfrom widgets import Lab\n"
        "cluster = Cluster(size=5, seed=2)\ncluster.client().set('x', 1)\n"
        "lab = Lab(cluster, playing=False).dock()",
    )
    for name in ("S1", "S2", "S3", "S4", "S5"):
        server(lab, name).click()
        menu, logs = lab.locator(".rl-menu").bounding_box(), lab.locator(".rl-log").bounding_box()
        assert menu
        assert logs
        assert menu["y"] + menu["height"] <= logs["y"], name
        assert lab.locator(".rl-ring .server .disc").evaluate_all(ARE_UNCOVERED), name
        lab.keyboard.press("Escape")


def test_no_menu_of_a_link_covers_the_scrubber(notebook: Page):
    notebook.set_viewport_size({"width": LAPTOP.width, "height": LAPTOP.height})
    lab = opened(
        notebook,
        "from raftcore import Cluster\nfrom widgets import Lab\n"
        "lab = Lab(Cluster(size=5, seed=2), playing=False).dock()",
    )
    playback = lab.locator(".rl-playback").bounding_box()
    assert playback
    links = lab.locator(".rl-ring [data-link]")
    expect(links).to_have_count(10, timeout=LIMIT_MS)
    for link in links.all():
        link.press("Enter")
        menu = lab.locator(".rl-menu").bounding_box()
        assert menu
        assert menu["y"] >= playback["y"] + playback["height"]
        lab.keyboard.press("Escape")
