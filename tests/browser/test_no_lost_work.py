"""No careless click or key loses work: saving, double clicks, and a pane that leaves the page."""

from uuid import uuid4

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from browser.jupyter_server import WINDOW, Jupyter
from browser.lab_page import LIMIT_MS, button, open_tab, opened, printed, server, wait_until
from browser.notebook_page import (
    NOTEBOOK,
    SHARED,
    open_notebook,
    put,
    run_cell,
    write_notebook,
)
from browser.pane_page import CURRENT_IS_CONNECTED, OPEN, TAB, assert_halves
from widgets.jupyter.dock_output import REPLACED_TEXT
from widgets.play.slow_motion import MAX_HIDDEN_S

CLUSTER = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=5, seed=7)
cluster.client().set("city", "Oslo")
"""
DOCKED = CLUSTER + "lab = Lab(cluster, playing=False).dock()"
BELOW_CELL = CLUSTER + "lab = Lab(cluster, playing=False)\nlab"
QUIZ = 'from widgets.course import predict\npredict("Who can win the election?")'
CHALLENGE = 'from widgets.course import Challenge\nChallenge("Three split votes", seed=7).dock()'
LOOP = """with lab.slow_motion():
    cluster.client().set("town", "Bergen")
"""
EDIT = f"(text) => {NOTEBOOK}.content.model.setMetadata('edit', text)"
NOTE_SAVE = """() => {
    window.hasRunSave = false;
    window.jupyterapp.commands.commandExecuted.connect((_, { id }) => {
        window.hasRunSave ||= id === "docmanager:save";
    });
}"""
FIELD = "[data-field=text]"


def expect_saving(page: Page, jupyter: Jupyter) -> None:
    edit = uuid4().hex
    page.evaluate(EDIT, edit)

    def saves() -> bool:
        page.keyboard.press("Control+s")  # JupyterLab ignores it until an earlier save has ended.
        return edit in (jupyter.folder / SHARED).read_text(encoding="utf-8")

    wait_until(page, saves)


@pytest.mark.parametrize(
    "cell", [DOCKED, BELOW_CELL, CHALLENGE], ids=["docked", "cell", "challenge"]
)
def test_ctrl_s_saves_wherever_the_focus_is_in_a_lab(
    notebook: Page, jupyter: Jupyter, cell: str, subtests: pytest.Subtests
):
    opened(notebook, cell)
    server(notebook, "S1").click()
    expect_saving(notebook, jupyter)
    for selector in ("input", "[role=tab]", ".rl-enlarge", "[role=separator]"):
        with subtests.test(selector):
            notebook.locator(f".rl-lab {selector}:visible").last.focus()
            expect_saving(notebook, jupyter)


def test_after_a_click_in_the_docked_lab_jupyterlab_acts_on_its_notebook(
    notebook: Page, jupyter: Jupyter
):
    opened(notebook, DOCKED)
    server(notebook, "S1").click()
    for command in ("docmanager:save", "kernelmenu:interrupt", "kernelmenu:restart"):
        assert notebook.evaluate("(id) => window.jupyterapp.commands.isEnabled(id)", command)
    assert notebook.evaluate("document.activeElement.closest('.rl-lab') !== null")
    # JupyterLab's own command ignores a second press during a save, and knows read-only files.
    notebook.evaluate(NOTE_SAVE)
    expect_saving(notebook, jupyter)
    assert notebook.evaluate("window.hasRunSave")


def test_the_longest_delay_follows_the_shortest_and_a_dial_keeps_both(notebook: Page):
    opened(notebook, DOCKED)
    open_tab(notebook, "Links")
    notebook.locator("[data-matrix=S1-S2]").press("Enter")
    longest = notebook.locator(".rl-numbers [data-field=longest]")
    notebook.locator(".rl-numbers [data-field=shortest]").fill("120")
    notebook.keyboard.press("Tab")
    expect(longest).to_have_value("120", timeout=LIMIT_MS)
    open_tab(notebook, "Settings")
    notebook.locator("[aria-label='latency, ms']").fill("30")
    notebook.keyboard.press("Tab")
    expect(notebook.locator(".rl-sentence")).to_contain_text("From now on", timeout=LIMIT_MS)
    open_tab(notebook, "Links")
    expect(longest).to_have_value("120")


def test_ctrl_s_saves_after_a_click_in_a_quiz(notebook: Page, jupyter: Jupyter):
    put(notebook, QUIZ)
    notebook.locator(".rl-prediction button", has_text="S2").click(timeout=LIMIT_MS)
    expect_saving(notebook, jupyter)


def test_a_closed_pane_comes_back_with_its_run_and_its_tab_saves(notebook: Page, jupyter: Jupyter):
    opened(notebook, DOCKED, "cluster.crash('S1')")
    reopen_button = notebook.locator(".jp-CodeCell").first.get_by_text("Open the lab again")
    for _ in range(2):
        notebook.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
        expect(notebook.locator(".rl-lab")).to_have_count(0)
        reopen_button.click(timeout=LIMIT_MS)
        expect(reopen_button).to_have_count(0)
        expect(notebook.locator("[data-server=S1][aria-label*=crashed]")).to_be_visible()

    notebook.locator(TAB).click()
    expect_saving(notebook, jupyter)
    button(notebook, "play").click()
    expect(button(notebook, "pause")).to_be_visible(timeout=LIMIT_MS)
    assert printed(notebook, "lab.playing") == "True"


def double_click(control: Locator) -> None:
    """With a person's pause between the clicks, so the page may change before the second."""
    control.click()
    control.page.wait_for_timeout(150)
    control.page.mouse.down(click_count=2)
    control.page.mouse.up(click_count=2)


def test_a_double_click_submits_once_and_two_clicks_twice(notebook: Page):
    opened(notebook, DOCKED)
    action_count = "len(cluster.scenario.actions)"
    notebook.locator(FIELD).fill("APPEND word a")
    button(notebook, "submit").dblclick()
    assert printed(notebook, action_count) == "2"
    button(notebook, "submit").click()
    button(notebook, "submit").click()
    assert printed(notebook, action_count) == "4"

    notebook.locator(FIELD).focus()
    for _ in range(3):
        notebook.keyboard.down("Enter")
    notebook.keyboard.up("Enter")
    assert printed(notebook, action_count) == "5"

    double_click(button(notebook, "undo"))
    expect(notebook.locator(".rl-note")).to_contain_text("Taken back", timeout=LIMIT_MS)
    assert printed(notebook, action_count) == "4"


def test_a_double_click_forks_once_and_deletes_one_run(notebook: Page):
    opened(notebook, DOCKED, "lab.shown_ms = 100")
    notebook.locator(FIELD).fill("SET town Bergen")
    button(notebook, "submit").click()
    notebook.locator(".rl-lab").get_by_text("Fork and do it").dblclick(timeout=LIMIT_MS)
    expect(button(notebook, "runs")).to_contain_text("2 runs", timeout=LIMIT_MS)
    assert printed(notebook, "len(lab.runs)") == "2"

    button(notebook, "undo").click()
    expect(button(notebook, "runs")).to_contain_text("3 runs", timeout=LIMIT_MS)
    button(notebook, "runs").click()
    double_click(notebook.locator("[data-do=delete-run]:visible").first)
    question = notebook.locator(".rl-question")
    expect(question).to_contain_text("Delete the run named", timeout=LIMIT_MS)
    button(notebook, "leave-it").click()
    expect(question).to_be_hidden(timeout=LIMIT_MS)
    assert printed(notebook, "len(lab.runs)") == "3"

    button(notebook, "runs").click()
    notebook.locator("[data-do=delete-run]:visible").first.click()
    expect(button(notebook, "leave-it")).to_be_focused(timeout=LIMIT_MS)
    double_click(button(notebook, "confirm-delete"))
    expect(notebook.locator(".rl-note")).to_contain_text("Deleted the run", timeout=LIMIT_MS)
    assert printed(notebook, "len(lab.runs)") == "2"


def test_typing_after_a_click_on_submit_or_a_suggestion_goes_into_the_field(notebook: Page):
    def expect_typing(text: str) -> None:
        notebook.keyboard.type(text)
        expect(field).to_have_value(text)

    opened(notebook, DOCKED)
    field = notebook.locator(FIELD)
    for number, click in enumerate([Locator.click, double_click]):
        click(button(notebook, "submit"))
        expect_typing(f"SET zip 015{number}")

        notebook.locator(".rl-field > span > button").click()
        click(notebook.locator(".rl-field .rl-dropdown button").first)
        expect(field).to_be_focused()
    assert printed(notebook, "len(lab.runs), len(cluster.scenario.actions)") == "1 3"

    assert printed(notebook, "setattr(lab, 'shown_ms', 100)") == "None"
    for answer in ("leave-it", "fork-and-do"):
        button(notebook, "submit").click()
        button(notebook, answer).click(timeout=LIMIT_MS)
        expect(notebook.locator(".rl-question")).to_be_hidden(timeout=LIMIT_MS)
        expect_typing(f"SET zip {answer}")


def test_a_second_lab_on_a_cluster_has_the_runs_of_the_first(notebook: Page):
    opened(notebook, DOCKED, "lab.undo()", "lab = Lab(cluster, playing=False).dock()")
    expect(notebook.get_by_text(REPLACED_TEXT)).to_be_visible(timeout=LIMIT_MS)
    button(notebook, "runs").click(timeout=LIMIT_MS)
    notebook.locator(".rl-fork-rows [data-run='1']").click()
    assert printed(notebook, "cluster.servers[cluster.leader].kv_store['city']") == "Oslo"


def test_a_double_click_on_a_step_button_takes_two_steps(notebook: Page):
    opened(notebook, DOCKED)
    button(notebook, "back").click()
    button(notebook, "back").click()
    shown_ms = printed(notebook, "lab._player.playhead.shown_ms")
    assert printed(notebook, "lab._player.playhead.go_to_end()") == "None"
    button(notebook, "back").dblclick()
    assert printed(notebook, "lab._player.playhead.shown_ms") == shown_ms


def test_a_paused_loop_waits_while_its_pane_is_away(browser: Browser, jupyter: Jupyter):
    def expect_waiting() -> None:
        page.wait_for_timeout(3 * MAX_HIDDEN_S * 1_000)
        assert prompt.text_content() == "[*]:"

    write_notebook(jupyter.folder, "other.ipynb", DOCKED)
    try:
        with browser.new_context(base_url=jupyter.url, viewport=WINDOW) as context:
            page = context.new_page()
            open_notebook(page, write_notebook(jupyter.folder, "loop.ipynb", DOCKED, LOOP))
            run_cell(page, "dock()")
            assert_halves(page, "Raft lab: loop", "loop.ipynb")
            run_cell(page, "slow_motion")
            cell = page.locator(".jp-CodeCell", has_text="slow_motion")
            expect(cell).to_contain_text("The lab is paused", timeout=LIMIT_MS)
            prompt = cell.locator(".jp-InputPrompt")

            page.evaluate(OPEN, "other.ipynb")
            page.wait_for_function(CURRENT_IS_CONNECTED, arg="other.ipynb", timeout=LIMIT_MS)
            page.keyboard.press("Control+Enter")
            assert_halves(page, "Raft lab: other", "other.ipynb")
            expect_waiting()

            page.locator("#jp-main-dock-panel .lm-TabBar-tab", has_text="loop.ipynb").click()
            assert_halves(page, "Raft lab: loop", "loop.ipynb")
            page.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
            expect_waiting()

            page.get_by_text("Open the lab again").click()
            button(page, "play").click()
            expect(prompt).to_have_text("[2]:", timeout=LIMIT_MS)

            # A restart ends the run, so the notebook must stop offering it.
            page.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
            expect(page.get_by_text("Its run is kept")).to_be_visible()
            page.evaluate(f"{NOTEBOOK}.sessionContext.session.kernel.restart()")
            expect(page.get_by_text("Its run is kept")).to_have_count(0, timeout=LIMIT_MS)
    finally:
        jupyter.end_kernels(but=SHARED)
