"""A challenge in the lab, solved by clicks."""

from playwright.sync_api import Page, expect

from browser.lab_page import LIMIT_MS, button, open_tab, opened, server

CELL = """from widgets.course import Challenge
lab = Challenge("Two leaders", seed=3)
lab.speed = 1 / 3
lab"""
NOT_ALLOWED = "This challenge does not allow it"


def test_a_challenge_is_solved_and_started_again(notebook: Page):
    lab = opened(notebook, CELL)
    panel = lab.locator(".rl-challenge")
    status = panel.get_by_role("status")
    expect(status).to_have_text("No more than one leader so far", timeout=LIMIT_MS)

    expect(
        lab.locator(".jp-RenderedHTML", has_text="Get two servers to lead").first
    ).to_be_visible()
    button(lab, "goal").click()
    button(lab, "hint").click()
    button(lab, "hint").click()
    expect(panel.get_by_role("listitem")).to_have_count(2, timeout=LIMIT_MS)
    expect(panel.get_by_role("listitem").last).to_contain_text(
        "S4 leads until it hears of a later term"
    )

    server(lab, "S1").click()
    # all others would end the attempt
    expect(lab.locator(".rl-menu .rl-buttons button:visible")).to_have_text(["Crash", "Isolate"])
    lab.keyboard.press("Escape")
    expect(button(lab, "submit")).to_be_disabled()
    button(lab, "partition-menu").click()
    lab.locator(".rl-command").get_by_text("Leader in the majority").click()
    expect(panel).to_contain_text("Actions used: 1", timeout=LIMIT_MS)
    button(lab, "goal").click()
    button(lab, "start-again").click()
    expect(panel).to_contain_text("Actions used: 0", timeout=LIMIT_MS)
    expect(status).to_have_text("No more than one leader so far", timeout=LIMIT_MS)

    server(lab, "S4").click()
    button(lab, "isolate").click()
    expect(panel).to_contain_text("Actions used: 1", timeout=LIMIT_MS)
    expect(lab.locator(".rl-lab-narration .rl-row-text:visible")).to_contain_text("S4")
    expect(panel.locator(".rl-long-form")).to_be_visible()
    button(lab, "play").click()
    expect(status).to_contain_text("Solved. S4 led term 1 while", timeout=LIMIT_MS)
    expect(panel).to_contain_text("10 of 10 points")
    expect(panel.locator(".rl-task")).to_be_hidden()  # it would cover the second leader
    panel.get_by_role("button", name="Lesson").click()
    expect(panel.locator(".rl-task-lesson")).to_be_visible()
    expect(panel.get_by_role("listitem")).to_have_count(0)


def test_the_menus_offer_only_what_the_challenge_allows(notebook: Page):
    lab = opened(notebook, CELL.replace("Two leaders", "Figure 8 (e)"))
    button(lab, "partition-menu").click()  # it allows Isolate, but not Partition
    for name in ("in the minority", "Choose the sides"):
        expect(lab.locator(".rl-command").get_by_role("button", name=name)).to_be_disabled()


def test_forbidden_controls_are_disabled_and_say_why(notebook: Page):
    lab = opened(notebook, CELL.replace("Two leaders", "Expired on arrival"))
    forbidden = f'[title="{NOT_ALLOWED}"]:disabled'
    button(lab, "submit").click()
    open_tab(lab, "Messages")
    expect(button(lab, "DropMessage").first).to_be_enabled(timeout=LIMIT_MS)
    others = ".rl-messages [data-do]:not([data-do=DropMessage], [data-do=unfold])"
    expect(lab.locator(f"{others}:not({forbidden})")).to_have_count(0)
    open_tab(lab, "Links")
    expect(lab.locator(".rl-matrix button").first).to_be_visible(timeout=LIMIT_MS)
    open_tab(lab, "Settings")
    expect(lab.locator(".rl-dials input").first).to_be_visible(timeout=LIMIT_MS)
    controls = ":is(.rl-matrix, .rl-shapes, .rl-settings .rl-list-body) :is(button, input)"
    expect(lab.locator(f"{controls}:not({forbidden})")).to_have_count(0)
    for name in ("workload", "faults", "recipes"):
        expect(lab.locator(f"[data-do={name}]{forbidden}")).to_have_count(1)
    server(lab, "S1").click()
    lab.keyboard.press("c")
    expect(lab.locator(".rl-refusal")).to_have_text(NOT_ALLOWED)


def test_the_timing_is_in_reach_and_says_why_it_stops(notebook: Page):
    lab = opened(notebook, CELL.replace("Two leaders", "Fast failover"))
    open_tab(lab, "Settings")
    timeout = lab.get_by_role("spinbutton", name="election timeout")
    expect(timeout).to_have_value("150", timeout=LIMIT_MS)
    pre_vote = lab.get_by_role("checkbox", name="pre-vote")
    assert timeout.bounding_box()["y"] < pre_vote.bounding_box()["y"]
    expect(pre_vote).to_be_disabled()
    timeout.fill("20")
    timeout.press("Enter")
    expect(lab.locator(".rl-limit")).to_contain_text("longer than the heartbeat")
    expect(timeout).to_have_value("51", timeout=LIMIT_MS)
    expect(lab.locator(".rl-dials .rl-alarming")).to_be_in_viewport(ratio=0.99)
    expect(lab.locator(".rl-challenge")).to_contain_text("Actions used: 1", timeout=LIMIT_MS)
    lab.locator(".rl-command .rl-field input").press("Enter")
    expect(lab.locator(".rl-refusal")).to_have_text(NOT_ALLOWED)
