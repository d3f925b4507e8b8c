"""Violations and answers to Why? in the lab."""

import re

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, printed
from browser.notebook_page import EXECUTE

PLANTED = """
from raftcore import Cluster, Config, Rules
from raftcore.vocabulary.messages import RequestVoteReply
from widgets import Lab

def grant_always(me, ask):
    me.voted_for = None
    me.vote_for(ask.candidate_id)
    return RequestVoteReply(me.current_term, me.id, vote_granted=True)

cluster = Cluster(size=3, seed=3, config=Config(check_quorum=True),
                  rules=Rules(answer_request_vote=grant_always))
cluster.run_for(140)
for name in ("S1", "S2"):
    cluster.time_out(name)
lab = Lab(cluster)
lab
"""

FIGURE_8 = """
from raftcore.bugs import PLANTED_BUGS
from widgets import Lab

cluster = PLANTED_BUGS["1"].reproduce()
lab = Lab(cluster)
lab.shown_ms = cluster.now_ms
lab
"""

CUT_OFF = """
from raftcore import Cluster
from widgets import Lab

cluster = Cluster(size=5, seed=1)
cluster.run_until(lambda cluster: cluster.leader is not None)
leader = cluster.leader
cluster.client("C1").set("x", 1)
cluster.partition([leader, "S1" if leader != "S1" else "S2"])
cluster.submit("SET y 7", through=leader)
cluster.run_for(60)
lab = Lab(cluster, playing=False)
lab
"""


WRONG_ANSWER = """
from raftcore import FIGURE_2, AppendEntriesReply, Cluster, Rules
from widgets import Lab

def refuse(me, request):
    return AppendEntriesReply(me.current_term, me.id, False)

cluster = Cluster(3, config=FIGURE_2).fork(reference=Rules())
cluster.swap_rules(Rules(answer_append_entries=refuse))
cluster.run_until(lambda: cluster.rule_difference is not None)
lab = Lab(cluster)
lab
"""

NOBODY_LEADS = """
from raftcore import Cluster, Rules
from raftcore.consensus import election
from raftcore.vocabulary.reasons import Reason
from widgets import Lab

rules = Rules(answer_request_vote=lambda me, ask: election.refuse_vote(me, Reason.ALREADY_VOTED))
cluster = Cluster(size=3, rules=rules)
cluster.run_for(10_000)
lab = Lab(cluster, playing=False)
lab
"""


def strip(page: Page):
    return page.locator(".rl-checks")


def test_a_violation_pauses_the_run_and_links_to_its_evidence(notebook: Page):
    opened(notebook, PLANTED)
    expect(notebook.get_by_role("tab", name="Checks")).to_contain_text(
        "1 violated", timeout=LIMIT_MS
    )
    open_tab(notebook, "Checks")
    broken = strip(notebook).locator(".rl-violation[data-property='Vote Once']")
    expect(broken).to_contain_text("Vote Once, at ", timeout=LIMIT_MS)
    expect(strip(notebook).locator("[data-invariant='Vote Once']")).to_have_class(
        re.compile("rl-broken")
    )
    expect(strip(notebook).locator("[data-invariant='Election Safety']")).to_have_attribute(
        "aria-label", "Election Safety is not exercised"
    )
    expect(notebook.locator(".rl-status")).to_contain_text("Vote Once is violated")
    button(notebook, "narration-back").click(trial=True)  # the notice does not cover it
    expect(button(notebook, "play")).to_have_accessible_name("Play")
    expect(notebook.locator(".rl-ring .violated").first).to_be_visible()
    expect(notebook.locator(".rl-log .rl-violated").first).to_be_visible()

    sentence = broken.locator("p").inner_text()
    places = broken.locator(".rl-evidence button")
    expect(places.last).to_have_attribute("title", re.compile("its vote for S\\d in term 1"))
    law = strip(notebook).locator("[data-invariant='Vote Once']")
    compared = (
        (places.last, "Vote Once is violated"),
        (places.first, f"Vote Once is violated at {places.last.inner_text()}"),
    )
    for place, standing in compared:  # without going back to the end in between
        place.click()
        expect(notebook.locator("[data-clock]").first).to_have_text(
            re.compile(f"^{place.inner_text()}"), timeout=LIMIT_MS
        )
        expect(law).to_have_attribute("aria-label", standing, timeout=LIMIT_MS)
        expect(broken.locator("p")).to_have_text(sentence)
        expect(notebook.locator(".rl-ring .violated").first).to_be_visible()

    button(notebook, "back").click()  # to before all evidence
    expect(broken).to_have_count(0, timeout=LIMIT_MS)


def test_entries_that_show_a_violation_are_marked(notebook: Page):
    opened(notebook, FIGURE_8)
    open_tab(notebook, "Checks")

    def entry(name: str):
        return notebook.locator(f".rl-log [data-log='{name}'] [data-index='2'] .rl-entry")

    shows = re.compile("part of a violation: .*State Machine Safety")
    for name in ("S1", "S5"):  # S1 committed this entry, and S5 overwrote it
        expect(entry(name)).to_have_attribute("title", shows, timeout=LIMIT_MS)
        expect(entry(name)).to_contain_class("rl-shows")
    expect(entry("S2")).not_to_have_attribute("title", shows)
    place = (
        strip(notebook).locator("[data-property='State Machine Safety'] .rl-evidence button").first
    )
    place.click()
    expect(entry("S1")).to_have_attribute(
        "aria-label", re.compile("^entry 2 of S1 is not known .* part of"), timeout=LIMIT_MS
    )
    expect(entry("S5")).to_have_count(0)  # it has no such entry yet


def test_a_run_that_does_not_converge_is_reported(notebook: Page):
    opened(notebook, NOBODY_LEADS)
    open_tab(notebook, "Checks")
    sign = strip(notebook).locator(".rl-overdue")
    expect(sign).to_have_text(
        (
            "The run has not converged: for 10,000 ms there was no fault, "
            "but there is no leader with a majority."
        ),
        timeout=LIMIT_MS,
    )
    first = strip(notebook).locator(".rl-invariant").first
    expect(first).to_have_attribute("aria-label", "Election Safety is not exercised")
    first.click()
    expect(strip(notebook).locator(".rl-about:visible")).to_contain_text("At most one server")
    button(notebook, "back").click()  # to before the deadline
    expect(sign).to_be_hidden(timeout=LIMIT_MS)


def answer(page: Page):
    return page.locator(".rl-why:visible")


def test_an_uncommitted_entry_a_waiting_client_and_a_missing_leader_are_explained(notebook: Page):
    opened(notebook, CUT_OFF)
    entry = notebook.get_by_role(
        "button", name=re.compile(r"^entry \d+ of S\d is not known to be committed\b")
    ).first
    entry.click()
    expect(answer(notebook)).to_contain_text(
        re.compile(r"committed\?.*cut off.*can't commit.*stored it.* §5\.3"),
        timeout=LIMIT_MS,
    )
    for place in (".rl-lab-ring", ".rl-lab-logs"):
        box = notebook.locator(place).bounding_box()
        assert answer(notebook).bounding_box()["x"] >= box["x"] + box["width"] - 1
    notebook.keyboard.press("Escape")
    expect(answer(notebook)).to_have_count(0)

    button(notebook, "why-operation").click()
    expect(answer(notebook)).to_contain_text("Why does C1 wait for SET y 7?", timeout=LIMIT_MS)
    answer(notebook).get_by_role("button", name="Close the answer").click()
    expect(answer(notebook)).to_have_count(0)

    printed(notebook, "[cluster.crash(name) for name in ('S1', 'S2', 'S3')]")
    expect(notebook.locator(".rl-status")).to_contain_text(
        "No leader is possible: only 2 of 5 servers are running.", timeout=LIMIT_MS
    )
    button(notebook, "why-leader").click()
    expect(answer(notebook)).to_contain_text(
        "S1, S2 and S3 have crashed. The remaining 2 of 5 are not a majority.", timeout=LIMIT_MS
    )
    button(notebook, "back").click()  # The answer stays open, and follows the step.
    expect(answer(notebook)).to_contain_text("cut off", timeout=LIMIT_MS)


def test_why_beside_a_rule_that_differs_is_about_that_rule(notebook: Page):
    opened(notebook, WRONG_ANSWER)
    notebook.locator(".rl-lab-narration").get_by_role("button", name="Why?").click()
    expect(answer(notebook)).to_contain_text("your answer_append_entries", timeout=LIMIT_MS)
    panel = notebook.locator(".rl-panel[data-open]").bounding_box()
    assert answer(notebook).bounding_box()["y"] >= panel["y"] + panel["height"] - 1


def test_a_mistake_in_an_exercise_opens_as_a_table_until_the_next_try(notebook: Page):
    opened(notebook, WRONG_ANSWER)
    row = strip(notebook).get_by_role("row").filter(has_text="success")
    expect(row.get_by_role("cell")).to_have_text(["False", "True"], timeout=LIMIT_MS)
    expect(notebook.locator(".rl-notice")).to_be_hidden()

    notebook.evaluate(EXECUTE, ["lab.show(cluster.fork(0), 0, playing=False)", LIMIT_MS])
    expect(strip(notebook)).to_be_hidden(timeout=LIMIT_MS)
