"""A student works through exercise 01: sees where the function as given differs from Raft, corrects
it, and gets all points.
"""

import re

from helpers.notebooks import code_cells
from playwright.sync_api import Page, expect
from solutions.exercises.answer_request_vote import SOURCE

from browser.lab_page import LIMIT_MS, button, server
from browser.notebook_page import PUT_CELLS

FUNCTION, TRY_IT, GRADE = code_cells("exercises/01_answer_request_vote.ipynb")
EMPTY = FUNCTION[FUNCTION.index("def ") :]


def run(page: Page, number: int) -> None:
    """Runs this cell, and waits for its end."""
    cell = page.locator(".jp-CodeCell").nth(number)
    cell.locator(".cm-content").click()
    page.keyboard.press("Control+Enter")
    expect(cell.locator(".jp-InputArea-prompt")).to_have_text(
        re.compile(r"\[\d+\]:"), timeout=LIMIT_MS
    )


def test_a_student_sees_the_first_difference_and_then_gets_all_points(notebook: Page):
    notebook.evaluate(PUT_CELLS, [FUNCTION, TRY_IT, GRADE])
    run(notebook, 0)
    run(notebook, 1)
    server(notebook, "S1").wait_for(timeout=LIMIT_MS)
    button(notebook, "play").click()
    row = notebook.locator(".rl-panel").get_by_role("row").filter(has_text="vote_granted")
    expect(row.get_by_role("cell")).to_have_text(["False", "True"], timeout=LIMIT_MS)

    notebook.evaluate(PUT_CELLS, [FUNCTION.replace(EMPTY, SOURCE.strip()), GRADE])
    run(notebook, 0)
    run(notebook, 1)
    expect(notebook.locator(".jp-CodeCell").nth(1)).to_contain_text("20 of 20 points")
