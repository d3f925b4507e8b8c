"""One click changes a setting in a fork, and plays both runs side by side."""

from playwright.sync_api import Page, expect

from browser.lab_page import button, open_tab, opened

LIMIT_MS = 30_000
DEAF_LEADER = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=3, seed=4)
deaf = cluster.run_until_converged()
for follower in cluster.followers:
    cluster.set_link(follower, deaf, up=False)
cluster.run_for(500)
lab = Lab(cluster, playing=False)
lab"""


def expect_both_runs_to_play(lab: Page, name: str) -> None:
    expect(lab.locator(".rl-lab-compared .rl-ring")).to_be_visible(timeout=LIMIT_MS)
    expect(lab.locator(".rl-lab-title").first).to_contain_text(name)
    expect(button(lab, "pause")).to_be_visible()


def test_the_answer_to_why_offers_the_fork(notebook: Page):
    lab = opened(notebook, DEAF_LEADER)
    button(lab, "why-leader").click()
    button(lab, "what-if").filter(has_text="check-quorum").click(timeout=LIMIT_MS)
    expect_both_runs_to_play(lab, "check-quorum on")


def test_the_panel_switches_asks_what_if_and_starts_a_new_run(notebook: Page):
    lab = opened(notebook, DEAF_LEADER)
    open_tab(lab, "Settings")
    lab.get_by_role("checkbox", name="pre-vote").click()
    expect(lab.get_by_role("checkbox", name="leader guard")).to_be_checked(timeout=LIMIT_MS)
    lab.get_by_role("button", name="check-quorum: What if on?").click()
    expect_both_runs_to_play(lab, "check-quorum on")

    open_tab(lab, "Settings")
    button(lab, "in-fork").check()
    heartbeat = lab.get_by_role("spinbutton", name="heartbeat")
    heartbeat.fill("30")
    heartbeat.press("Enter")
    expect(lab.locator(".rl-lab-title").first).to_contain_text("30 ms", timeout=LIMIT_MS)
    expect_both_runs_to_play(lab, "heartbeat")
    expect(lab.locator(".rl-drawer :focus")).to_have_count(1)

    open_tab(lab, "Settings")
    lab.get_by_role("combobox", name="number of servers").select_option("7")
    button(lab, "new-run").click()
    expect(lab.locator(".rl-lab-ring [data-server=S7]").first).to_be_visible(timeout=LIMIT_MS)
