"""A student follows the tour, and finds the buttons and the servers that its text names."""

import re

from helpers.notebooks import code_cells
from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, leader, opened, printed, server, submit

_, _, CRASH, SPLIT, _, BROKEN_RULE, *_ = code_cells("00_tour.ipynb")


def click(page: Page, name: str) -> None:
    page.get_by_role("button", name=name, exact=True).first.click()


def test_a_crashed_leader_returns_as_a_follower(notebook: Page):
    opened(notebook, f"{CRASH}\nlab.speed = 1 / 3")
    click(notebook, "Play")
    assert leader(notebook) == "S1"
    server(notebook, "S2").click()
    click(notebook, "Restart")
    expect(server(notebook, "S2")).to_have_accessible_name(
        re.compile("follows S1"), timeout=LIMIT_MS
    )


def test_a_command_goes_to_the_leader_on_the_screen_or_to_the_clients_guess(notebook: Page):
    opened(notebook, f"{CRASH}\ncluster.run_for(400)")
    assert leader(notebook, other_than="S2") == "S1"
    submit(notebook, "x", "2")
    for choice in ("client's guess", "to S1 (leader)"):
        notebook.get_by_label("through", exact=True).select_option(label=choice)
        submit(notebook, "x", "3")
    servers = printed(notebook, "*[it.through for it in cluster.scenario.actions[-3:]]")
    assert servers == "S1 None S1"


def test_after_heal_the_old_leader_follows_the_new_one(notebook: Page):
    opened(notebook, f"{SPLIT}\nlab.speed = 1 / 3")
    expect(server(notebook, "S2")).to_have_accessible_name(re.compile("leader, term 1"))
    click(notebook, "Play")
    click(notebook, "Heal")
    expect(server(notebook, "S2")).to_have_accessible_name(
        re.compile("follows S5"), timeout=LIMIT_MS
    )


def test_play_leads_from_one_violation_to_the_next_until_there_are_two_leaders(notebook: Page):
    opened(notebook, BROKEN_RULE)
    leaders = notebook.locator(".rl-ring").get_by_role("button", name=re.compile("leader, term 1"))
    for _ in range(6):  # violations may be less than a millisecond apart
        click(notebook, "Play")  # the button is called Pause until the next violation
        notebook.wait_for_timeout(500)
        play = notebook.get_by_role("button", name="Play", exact=True).first
        expect(play).to_be_visible(timeout=LIMIT_MS)
        if leaders.count() == 2:
            break
    expect(leaders).to_have_count(2)
