"""A person acts out the paper's Figure 8: delivers single messages, lets timers run out, and
crashes and restarts servers.
"""

import re

import pytest
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, printed, server

FIGURE_2 = """
from raftcore import Cluster, Config
from widgets import Lab
config = Config(election_timeout_ms=(500_000, 1_000_000), heartbeat_ms=50_000,
                max_entries_per_message=1)
cluster = Cluster(size=5, seed=1, config=config)
cluster.time_out("S3")
cluster.run_for(200)
lab = Lab(cluster)
lab.speed = 1 / 3
lab
"""
TERMS = (
    "[[server.log[index].term for index in range(1, server.log.last_index + 1)] for server in "
    "cluster.view.servers.values()]"
)


def press(page: Page, name: str, key: str) -> None:
    """Selects a server by its number, and presses a key."""
    server(page, name).focus()
    page.keyboard.press(name[1])
    page.keyboard.press(key)


def restart(page: Page, name: str) -> None:
    press(page, name, "r")
    expect(server(page, name)).to_have_attribute(
        "aria-label", re.compile("follower"), timeout=LIMIT_MS
    )


def deliver_now(page: Page, message: str) -> Locator:
    return page.locator(".rl-messages").get_by_role("button", name=f"Deliver: {message}")


def deliver(page: Page, source: str, target: str, kind: str) -> None:
    """Delivers the latest message of this kind."""
    deliver_now(page, f"{source} → {target}, {kind}").last.click(timeout=LIMIT_MS)


def elect(page: Page, candidate: str, term: int, *voters: str) -> None:
    """Lets the candidate's timer run out, and delivers its requests and the votes."""
    press(page, candidate, "t")
    for voter in voters:
        deliver(page, candidate, voter, f"RequestVote, term {term}")
    for voter in voters:
        deliver(page, voter, candidate, f"RequestVote reply +, term {term}")
    expect(server(page, candidate)).to_have_attribute(
        "aria-label", re.compile(f"^{candidate}, leader, term {term}"), timeout=LIMIT_MS
    )


def time_out_alone(page: Page, name: str, term: int) -> None:
    """Starts an election in which nobody votes."""
    press(page, name, "t")
    deliver_now(page, f"{name} → S2, RequestVote, term {term}").wait_for(timeout=LIMIT_MS)


@pytest.fixture
def lab(notebook: Page) -> Page:
    """All servers have one entry, of term 1. From now on, messages wait in the panel."""
    opened(notebook, FIGURE_2)
    open_tab(notebook, "Messages")
    button(notebook, "by-hand").click()
    expect(button(notebook, "by-hand")).to_have_attribute("aria-pressed", "true", timeout=LIMIT_MS)
    return notebook


def test_an_entry_on_a_majority_is_overwritten(lab: Page):
    elect(lab, "S1", 2, "S2", "S4")  # (a) S1 replicates its entry to S2 only
    deliver(lab, "S1", "S2", "AppendEntries no-op, term 2")
    deliver(lab, "S2", "S1", "AppendEntries reply +, has the log up to entry 2")
    press(lab, "S1", "c")

    # (b) S5 is elected with the votes of S3 and S4, and has another entry at index 2
    time_out_alone(lab, "S5", 2)
    elect(lab, "S5", 3, "S3", "S4")
    press(lab, "S5", "c")

    restart(lab, "S1")  # (c) S1 is elected again, and S3 receives the entry of term 2
    time_out_alone(lab, "S1", 3)
    elect(lab, "S1", 4, "S2", "S3")
    deliver(lab, "S1", "S3", "AppendEntries no-op, term 4")
    deliver(lab, "S3", "S1", "AppendEntries reply −")
    deliver(lab, "S1", "S3", "AppendEntries no-op, term 4, after entry 1 of term 1")
    deliver(lab, "S3", "S1", "AppendEntries reply +, has the log up to entry 2")
    assert printed(lab, TERMS) == "[[1, 2, 4], [1, 2], [1, 2], [1], [1, 3]]"

    # (d) S5 overwrites it, although it was on a majority: it was not committed
    press(lab, "S1", "c")
    restart(lab, "S5")
    time_out_alone(lab, "S5", 4)
    elect(lab, "S5", 5, "S2", "S3")
    for follower in ("S2", "S3"):  # S1 could bring the entry back until S5 commits
        deliver(lab, "S5", follower, "AppendEntries no-op, term 5")
        deliver(lab, follower, "S5", "AppendEntries reply −")
        for before, index in (("entry 1 of term 1", 2), ("entry 2 of term 3", 3)):
            deliver(lab, "S5", follower, f"AppendEntries no-op, term 5, after {before}")
            deliver(lab, follower, "S5", f"AppendEntries reply +, has the log up to entry {index}")
    expect(lab.locator(".rl-narration")).to_contain_text("S5 commits entries", timeout=LIMIT_MS)
    assert printed(lab, f"{TERMS}[1:3], cluster.violations") == "[[1, 3, 5], [1, 3, 5]] ()"
