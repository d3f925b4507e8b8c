"""A student works through parts of lab 01, and the kernel crashes in between."""

import nbformat
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, leader, server
from browser.notebook_page import CONNECTED, PUT_CELLS
from raftcore._support.lab_files import LABS

CELLS = [
    cell.source
    for cell in nbformat.read(LABS / "01_elections.ipynb", 4).cells
    if cell.cell_type == "code"
]
QUESTION = "Which servers become candidates in the next term?"
CRASH = (
    "() => { window.jupyterapp.shell.currentWidget.sessionContext.session.kernel.requestExecute({ "
    "code: 'import os; os._exit(1)' }); }"
)


def run_cell(page: Page, text: str) -> Locator:
    """Runs the first code cell that contains this text."""
    cell = page.locator(".jp-CodeCell", has_text=text).first
    cell.locator(".cm-content").click()
    page.keyboard.press("Control+Enter")
    return cell


def play(page: Page) -> None:
    """Ten times as fast as by default."""
    page.locator("[data-do=speed]:visible").select_option("333 ms/s")
    page.get_by_role("button", name="Play", exact=True).click()


def test_a_wrong_answer_a_hint_a_solved_challenge_and_a_crash(
    notebook: Page, browser_errors: list[str]
):
    notebook.evaluate(PUT_CELLS, CELLS)
    cell = run_cell(notebook, QUESTION)
    cell.get_by_role("button", name="S1", exact=True).click(timeout=LIMIT_MS)
    cell.get_by_role("button", name="Answer").click()
    expect(cell.get_by_role("status")).to_contain_text("Correct answer: S2.")
    play(notebook)
    assert leader(notebook) == "S2"

    run_cell(notebook, 'Challenge("Two leaders"')
    button(notebook, "goal").click(timeout=LIMIT_MS)
    notebook.get_by_role("button", name="Hint").click(timeout=LIMIT_MS)
    expect(notebook.get_by_role("list", name="Hints")).to_contain_text(
        "servers can be in different terms"
    )
    server(notebook, leader(notebook)).click()
    button(notebook, "isolate").click()
    play(notebook)
    expect(notebook.locator(".rl-challenge")).to_contain_text("Solved.", timeout=LIMIT_MS)
    expect(notebook.locator(".rl-challenge")).to_contain_text("10 of 10 points")

    assert browser_errors == []
    # now the notebook is JupyterLab's current widget, and not the lab
    cell.locator(".cm-content").click()
    notebook.evaluate(CRASH)
    notebook.get_by_role("button", name="Ok").click(timeout=LIMIT_MS)
    notebook.wait_for_function(CONNECTED, timeout=LIMIT_MS)
    expect(run_cell(notebook, QUESTION).get_by_role("status")).to_contain_text(
        "Correct answer: S2.", timeout=LIMIT_MS
    )
    browser_errors.clear()  # JupyterLab reports the requests that the crash has interrupted
