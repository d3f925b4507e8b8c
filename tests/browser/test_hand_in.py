"""A fix that was graded but not saved is in the ZIP file, and the receipt says so."""

from helpers.votes import RIGHT, WRONG
from playwright.sync_api import Page, expect

from browser.jupyter_server import Jupyter
from browser.lab_page import LIMIT_MS, wait_until
from browser.notebook_page import PUT_CELLS, SHARED, put, run_cell

GRADE = "from raftcore.course import grade\ngrade(answer_request_vote=answer_request_vote)"
HAND_IN = 'from raftcore.course import hand_in\nhand_in("week", student="ada", exercises=["01"])'


def test_the_last_cell_packs_the_graded_fix_until_it_is_saved(notebook: Page, jupyter: Jupyter):
    def save(text: str) -> None:
        notebook.evaluate("window.jupyterapp.commands.execute('docmanager:save')")
        wait_until(notebook, lambda: text in (jupyter.folder / SHARED).read_text(encoding="utf-8"))

    notebook.evaluate(PUT_CELLS, [WRONG])
    save("and free")
    put(notebook, RIGHT, GRADE)
    outputs = notebook.locator(".jp-OutputArea")
    expect(outputs.get_by_text("20 of 20 points")).to_be_visible(timeout=LIMIT_MS)
    notebook.evaluate(PUT_CELLS, [RIGHT, HAND_IN])

    run_cell(notebook, "hand_in")
    receipt = outputs.get_by_text("Exercise 01: graded, 20 of 20")
    expect(receipt).to_contain_text("THE CODE THAT YOU LAST GRADED", timeout=LIMIT_MS)
    (jupyter.folder / "week.zip").unlink()

    save("and not behind")
    run_cell(notebook, "hand_in")
    expect(receipt).to_contain_text(f"of {SHARED}", timeout=LIMIT_MS)
    expect(receipt).not_to_contain_text("LAST GRADED")
    (jupyter.folder / "week.zip").unlink()
