"""What a person does with a notebook in JupyterLab, as functions of Playwright's page."""

import json
from pathlib import Path

import nbformat
from nbformat.v4 import new_code_cell, new_notebook
from playwright.sync_api import Page, expect

from browser.jupyter_server import Jupyter
from raftcore.cli.open_tour import WORKSPACE

LIMIT_MS = 120_000

SHARED = "shared.ipynb"
"""The notebook that stays open from test to test, with its kernel."""

NOTEBOOK = (
    "[...(window.jupyterapp?.shell.widgets('main') ?? [])].find(({ content }) => "
    "content?.model?.cells)"
)
"""The notebook in JupyterLab's own model, also after a click in a pane beside it."""

# JupyterLab's own model tells the truth earlier and more plainly than what it paints: on a busy
# machine the kernel is painted as idle before the notebook is connected to it.
CONNECTED = f"""() => {{
    const kernel = {NOTEBOOK}?.sessionContext.session?.kernel;
    return kernel?.connectionStatus === "connected" && kernel.status === "idle";
}}"""

RUN_ALL = """(limitMs) => {
    const late = new Promise((_, reject) =>
        setTimeout(() => reject(new Error(`cells still run after ${limitMs} ms`)), limitMs));
    window.runAll = Promise.race(
        [window.jupyterapp.commands.execute("notebook:run-all-cells"), late]);
    return window.runAll; // the browser may collect a promise for which only the test waits
}"""

ERRORS = f"""() => {{
    const cells = [...{NOTEBOOK}.content.model.cells].filter(({{ type }}) => type === "code");
    const skipped = cells.filter((cell) => cell.sharedModel.source.trim() && !cell.executionCount);
    const errors = cells.flatMap((cell) => cell.outputs.toJSON())
        .filter(({{ output_type }}) => output_type === "error");
    const raised = errors.map(({{ ename, evalue }}) => `${{ename}}: ${{evalue}}`);
    return [...raised, ...skipped.map((cell) => `did not run: ${{cell.sharedModel.source}}`)];
}}"""


PUT_CELLS = f"""(sources) => {{
    const notebook = {NOTEBOOK}.content.model.sharedModel;
    const before = notebook.cells.length;
    notebook.transact(() => {{
        notebook.insertCells(
            0, sources.map((source) => ({{ cell_type: "code", source, metadata: {{}} }})));
        notebook.deleteCellRange(sources.length, sources.length + before);
    }});
}}"""

EXECUTE = f"""async ([code, limitMs]) => {{
    const {{ kernel }} = {NOTEBOOK}.sessionContext.session;
    const late = new Promise((_, reject) =>
        setTimeout(() => reject(new Error(`no answer after ${{limitMs}} ms`)), limitMs));
    const {{ content }} = await Promise.race(
        [kernel.requestExecute({{ code, silent: true }}).done, late]);
    return content.status;
}}"""

OPEN_SIDE_BAR = """() => {
    const { shell } = window.jupyterapp;
    if (shell.leftCollapsed) shell.expandLeft();
}"""

LIGHT, DARK = "JupyterLab Light", "JupyterLab Dark"
CHANGE_THEME = """(theme) => {
    if (document.body.dataset.jpThemeName !== theme) {
        return window.jupyterapp.commands.execute("apputils:change-theme", { theme });
    }
}"""

READ_FAST = "from widgets.play import introduction\nintroduction.READING_MS_PER_LETTER = 5"
"""After this cell, the introduction takes two seconds instead of half a minute."""

FORGET = """
from widgets.jupyter.cell_outputs import all_outputs
from widgets.jupyter.dock_pane import dock_pane
for thing in all_outputs():
    thing.close()
dock_pane.close()
get_ipython().reset()
"""


def write_notebook(folder: Path, name: str, *cells: str) -> str:
    """Makes a notebook of these code cells; returns its name."""
    kernel = {"name": "python3", "display_name": "Python 3", "language": "python"}
    nbformat.write(
        new_notebook(
            cells=[new_code_cell(cell) for cell in cells], metadata={"kernelspec": kernel}
        ),
        folder / name,
    )
    return name


def open_notebook(page: Page, path: str, limit_ms: int = LIMIT_MS) -> None:
    """Opens a notebook of the project, "labs/00_tour.ipynb" say, and waits for its kernel.

    It has a workspace of its own: in one that another page uses, JupyterLab would load twice.
    """
    page.goto(f"/lab/workspaces/{Path(path).stem}/tree/{path}?reset", timeout=limit_ms)
    page.locator(".jp-Notebook .jp-Cell").first.wait_for(timeout=limit_ms)
    page.wait_for_function(CONNECTED, timeout=limit_ms)


def run_all(page: Page, limit_ms: int = LIMIT_MS) -> None:
    """Runs all cells; returns when each has run, and fails with the message of one that raised."""
    page.evaluate(RUN_ALL, limit_ms)
    errors = page.evaluate(ERRORS)
    assert errors == [], "\n".join(errors)


def put(page: Page, *cells: str) -> None:
    """Puts these code cells in place of all that the notebook has, and runs them."""
    page.evaluate(PUT_CELLS, cells)
    run_all(page)


def use_theme(page: Page, theme: str) -> None:
    """JupyterLab hides the page for a moment.

    If the theme changes again in this time, JupyterLab 4.6 throws an exception.
    """
    page.evaluate(CHANGE_THEME, theme)
    expect(page.locator("#jupyterlab-splash")).to_have_count(0, timeout=LIMIT_MS)


def clear(page: Page) -> None:
    """Leaves one empty cell, and a kernel in which no lab is open, that has no names and counts
    from 1.
    """
    page.evaluate(PUT_CELLS, [""])
    page.evaluate(OPEN_SIDE_BAR)
    assert page.evaluate(EXECUTE, [FORGET, LIMIT_MS]) == "ok"


def open_as_make_lab(page: Page, jupyter: Jupyter) -> None:
    """Opens the tour in the workspace of `raft-lab`, and waits for its kernel."""
    jupyter.ask("lab/api/workspaces/default", "PUT", json.loads(WORKSPACE.read_bytes()))
    page.goto("/lab/tree/labs/00_tour.ipynb", timeout=LIMIT_MS)
    page.wait_for_function(CONNECTED, timeout=LIMIT_MS)


def run_cell(page: Page, text: str) -> None:
    """Clicks the first code cell that contains this text, and presses Shift + Enter."""
    page.locator(".jp-Notebook .jp-CodeCell .cm-content", has_text=text).first.click()
    page.keyboard.press("Shift+Enter")
