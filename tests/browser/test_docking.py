"""The lab beside the notebook, in a pane of JupyterLab, and what a cell shows without one."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.metadata import version

from playwright.sync_api import Browser, Page, expect

from browser.jupyter_server import WINDOW, Jupyter
from browser.lab_page import LIMIT_MS, button, leader, opened, printed, wait_until
from browser.notebook_page import (
    EXECUTE,
    NOTEBOOK,
    RUN_ALL,
    SHARED,
    open_notebook,
    put,
    run_all,
    run_cell,
    write_notebook,
)
from browser.pane_page import CURRENT_IS_CONNECTED, OPEN, TAB, assert_halves
from widgets.jupyter.dock_output import REPLACED_TEXT

SIDECAR = "@jupyter-widgets/jupyterlab-sidecar"
AS_SAVED = f"() => {NOTEBOOK}.content.model.toString()"
INSERT_CELLS = f"(cells) => void {NOTEBOOK}.content.model.sharedModel.insertCells(0, cells)"
TOGGLE_SIMPLE_INTERFACE = "void jupyterapp.commands.execute('application:toggle-mode')"
DOCKED = (
    "from raftcore import Cluster\nfrom widgets import Lab\n"
    "cluster = Cluster(size=5, seed=7)\n"
    "lab = Lab(cluster).dock()"
)


def test_in_the_simple_interface_the_lab_is_below_its_cell(notebook: Page):
    notebook.evaluate(TOGGLE_SIMPLE_INTERFACE)
    try:
        put(notebook, DOCKED + "\nlab.pause()")
        notebook.locator(".jp-Notebook .rl-ring").wait_for(timeout=LIMIT_MS)
        expect(notebook.locator(".rl-lab")).to_have_count(1)
    finally:
        notebook.evaluate(TOGGLE_SIMPLE_INTERFACE)


def test_docking_folds_the_sidebar_only_if_room_is_short(notebook: Page):
    sidebar = notebook.locator("#jp-left-stack")
    for width, stays_open in ((1920, True), (1366, False)):
        notebook.set_viewport_size({"width": width, "height": 657})
        notebook.evaluate("jupyterapp.shell.expandLeft()")
        opened(notebook, DOCKED)
        expect(sidebar).to_be_visible(visible=stays_open)
        notebook.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
        assert printed(notebook, "lab.playing") == "False"


def test_a_docked_lab_is_seen_beside_the_cells_that_act_on_it(notebook: Page):
    opened(
        notebook,
        DOCKED,
        "cluster.run_until(lambda cluster: cluster.leader)\ncluster.crash('S1')\ncluster",
    )
    lab, cell = (
        notebook.locator(".rl-lab").bounding_box(),
        notebook.locator(".jp-CodeCell").last.bounding_box(),
    )
    assert lab is not None
    assert cell is not None
    assert lab["x"] >= cell["x"] + cell["width"]
    assert leader(notebook) != "S1"
    expect(notebook.locator(".jp-CodeCell").last.locator(".rl-static")).to_be_visible()

    opened(notebook, DOCKED)  # again: the new lab takes the old one's place
    expect(notebook.locator(TAB)).to_have_count(1)
    expect(notebook.locator(".rl-lab")).to_have_count(1)

    notebook.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
    expect(notebook.locator(".rl-lab")).to_have_count(0)
    assert printed(notebook, "lab.playing") == "False"
    opened(notebook, "lab.dock().playing")
    expect(notebook.locator(TAB)).to_have_count(1, timeout=LIMIT_MS)

    # After a reload, the kernel counts a view of the old page, and so misses that the pane closes.
    notebook.locator(f"{TAB} .lm-TabBar-tabCloseIcon").click()
    wait_until(notebook, lambda: printed(notebook, "lab.may_be_visible") == "False")
    opened(notebook, "lab._watch(watched=True)\nlab.dock()")
    expect(notebook.locator(TAB)).to_have_count(1)
    expect(notebook.locator(".rl-lab")).to_have_count(1)
    # a saved widget would become "model not found"
    wait_until(notebook, lambda: "widget-view" not in notebook.evaluate(AS_SAVED))


def test_the_pane_names_its_part_and_a_replaced_lab_says_how_to_get_it_back(notebook: Page):
    cells = [
        {"cell_type": "markdown", "source": "## 1. Votes"},
        {"cell_type": "code", "source": f"{DOCKED}\n## a comment"},
        {"cell_type": "markdown", "source": "An answer.\n\n## 2. What a crash takes away"},
        {"cell_type": "code", "source": DOCKED},
        {"cell_type": "markdown", "source": "## Summary"},
    ]
    notebook.evaluate(INSERT_CELLS, cells)
    run_all(notebook)
    first = notebook.locator(".jp-CodeCell").nth(0)
    second = notebook.locator(".jp-CodeCell").nth(1)
    expect(notebook.locator(TAB)).to_contain_text("2. What a crash takes away", timeout=LIMIT_MS)
    label = notebook.locator(f"{TAB} .lm-TabBar-tabLabel")
    assert label.evaluate("(label) => label.scrollWidth <= label.clientWidth")
    expect(first.get_by_text(REPLACED_TEXT)).to_be_visible(timeout=LIMIT_MS)
    expect(first.locator(".rl-static")).to_be_hidden()
    expect(second.get_by_text(REPLACED_TEXT)).to_have_count(0)

    run_cell(notebook, "a comment")
    expect(notebook.locator(TAB)).to_contain_text("1. Votes", timeout=LIMIT_MS)
    expect(second.get_by_text(REPLACED_TEXT)).to_be_visible(timeout=LIMIT_MS)
    expect(first.get_by_text(REPLACED_TEXT)).to_have_count(0)


def test_a_lab_gets_half_the_window_whichever_pane_was_clicked_last(
    browser: Browser, jupyter: Jupyter
):
    story = (
        "from raftcore import Cluster\nfrom widgets import Step, Story\n"
        "Story('Start', Cluster(), [Step(0, 'Nobody leads.')]).lab().dock()"
    )
    write_notebook(jupyter.folder, "next.ipynb", story)
    try:
        with browser.new_context(base_url=jupyter.url, viewport=WINDOW) as context:
            page = context.new_page()
            open_notebook(page, write_notebook(jupyter.folder, "first.ipynb", DOCKED))
            run_all(page)
            assert_halves(page, "Raft lab: first", "first.ipynb")

            page.locator(TAB).click()
            page.evaluate(OPEN, "next.ipynb")
            page.wait_for_function(CURRENT_IS_CONNECTED, arg="next.ipynb", timeout=LIMIT_MS)
            page.evaluate(RUN_ALL, LIMIT_MS)
            assert_halves(page, "Raft lab: next", "next.ipynb")

            page.get_by_role("tab", name="next.ipynb").click()
            page.evaluate("jupyterapp.shell.currentWidget.context.rename('renamed.ipynb')")
            assert_halves(page, "Raft lab: renamed", "renamed.ipynb")
    finally:
        jupyter.end_kernels(but=SHARED)


def test_each_notebook_gets_its_lab_back_and_a_hidden_lab_stops(browser: Browser, jupyter: Jupyter):
    def switch_to(name: str) -> None:
        page.locator("#jp-main-dock-panel .lm-TabBar-tab", has_text=f"{name}.ipynb").click()
        assert_halves(page, f"Raft lab: {name}", f"{name}.ipynb")
        page.wait_for_function("document.activeElement.closest('.jp-NotebookPanel')")

    def wait_in_lesson(condition: str) -> None:
        wait_until(page, lambda: page.evaluate(EXECUTE, [f"assert {condition}", LIMIT_MS]) == "ok")

    write_notebook(jupyter.folder, "exercise.ipynb", f"{DOCKED}\nlab.pause()")
    try:
        with browser.new_context(base_url=jupyter.url, viewport=WINDOW) as context:
            page = context.new_page()
            open_notebook(page, write_notebook(jupyter.folder, "lesson.ipynb", DOCKED))
            run_all(page)
            assert_halves(page, "Raft lab: lesson", "lesson.ipynb")
            page.evaluate(OPEN, "exercise.ipynb")
            page.wait_for_function(CURRENT_IS_CONNECTED, arg="exercise.ipynb", timeout=LIMIT_MS)
            page.evaluate(RUN_ALL, LIMIT_MS)
            assert_halves(page, "Raft lab: exercise", "exercise.ipynb")
            wait_in_lesson("not lab.playing")
            switch_to("lesson")
            wait_in_lesson("lab.playing")
            button(page, "pause").click()
            switch_to("exercise")
            wait_until(page, lambda: saved_front_tab(jupyter) == "notebook:exercise.ipynb")

            # Reload without the notebook's path in the address. JupyterLab would bring that
            # notebook to the front again seconds later, possibly after the next click.
            page.goto("/lab/workspaces/lesson", timeout=3 * LIMIT_MS)
            assert_halves(page, "Raft lab: exercise", "exercise.ipynb")
            switch_to("lesson")
    finally:
        jupyter.end_kernels(but=SHARED)


def saved_front_tab(jupyter: Jupyter) -> str | None:
    """The current tab of the lesson's workspace, which JupyterLab saves after a delay."""
    workspace = jupyter.ask("lab/api/workspaces/lesson")["data"]
    return workspace["layout-restorer:data"]["main"].get("current")


@contextmanager
def docked_without(browser: Browser, jupyter: Jupyter, *extensions: str) -> Iterator[Page]:
    """A page in which these extensions of JupyterLab are disabled, after a cell with `dock()`."""
    config = jupyter.folder.parent / "config" / "labconfig" / "page_config.json"
    config.parent.mkdir(parents=True, exist_ok=True)
    disabled = {"disabledExtensions": dict.fromkeys(extensions, True)}
    config.write_text(json.dumps(disabled), encoding="utf-8")
    try:
        with browser.new_context(base_url=jupyter.url, viewport=WINDOW) as context:
            page = context.new_page()
            open_notebook(page, write_notebook(jupyter.folder, "lacking.ipynb", DOCKED))
            run_all(page)
            yield page
    finally:
        config.unlink()
        jupyter.end_kernels(but=SHARED)


def test_without_a_pane_the_lab_appears_below_the_cell(browser: Browser, jupyter: Jupyter):
    with docked_without(browser, jupyter, SIDECAR) as page:
        cell = page.locator(".jp-CodeCell").first
        assert leader(cell)
        expect(page.locator(".rl-lab")).to_have_count(1)
        expect(cell.get_by_text("anywidget")).to_be_hidden()
        expect(cell.locator(".rl-static")).to_be_hidden()


def test_without_anywidget_the_cell_says_what_to_install(browser: Browser, jupyter: Jupyter):
    with docked_without(browser, jupyter, SIDECAR, "anywidget") as page:
        advice = page.locator(".jp-CodeCell").get_by_text(f"anywidget=={version('anywidget')}")
        expect(advice).to_be_visible(timeout=LIMIT_MS)
