"""The course in JupyterLite. Each test with a browser starts one kernel."""

import re
from collections.abc import Callable

from browser.lab_page import button, scroll_to_plot
from browser.notebook_page import READ_FAST
from helpers.notebooks import code_cells
from playwright.sync_api import Locator, Page, expect

from tools.site.paths import SITE

LIMIT_MS = 240_000

SOLUTION = """
from raftcore import RequestVoteReply
def answer_request_vote(me, request):
    granted = (
        request.term == me.current_term
        and me.voted_for in (None, request.candidate_id)
        and (request.last_log_term, request.last_log_index) >= (me.log.last_term, me.log.last_index)
    )
    if granted:
        me.voted_for = request.candidate_id
        me.reset_election_timer()
    return RequestVoteReply(me.current_term, me.id, granted)
"""

FORGETS_VOTE = SOLUTION.replace("me.voted_for = request.candidate_id", "pass")

ENDLESS = """import random
from raftcore import Cluster, Rules
def endless(me, request):
    while True: random.choice([1])
Cluster(rules=Rules(answer_request_vote=endless)).run_for(1_000)
"""

# The line is the user's, although the standard library raises the error.
MISTAKEN = ENDLESS.replace("while True: random.choice([1])", "random.choice([])")


def open_notebook(visit: Callable[..., Page], name: str) -> Page:
    page = visit(f"lite/lab/index.html?path={name}", device_scale_factor=0.5)  # fewer pixels
    page.get_by_text("Python (Pyodide) | Idle").wait_for()
    return page


def run_in_first_cell(page: Page, code: str) -> Locator:
    """Replaces the code of the first code cell, runs it, and returns its output."""
    cell = page.locator(".jp-CodeCell").first
    cell.locator(".cm-content").fill(code)
    page.keyboard.press("Control+Enter")
    return cell.locator(".jp-OutputArea")


def shows(place: Locator, text: str) -> None:
    expect(place).to_contain_text(text, timeout=LIMIT_MS)


OWN_PLOT = """from raftcore import Cluster
from widgets import Lab, LivePlot
cluster = Cluster(seed=2)
cluster.client("C1").set("city", "Paris")
cluster.crash("S4")
lab = Lab(cluster).dock()
LivePlot(cluster, lambda cluster: {"S4": cluster.servers["S4"].last_index})"""


def test_the_tour_docks_its_lab_and_plots_without_plotly(
    visit: Callable[..., Page], site: str
) -> None:
    page = open_notebook(visit, "00_tour.ipynb")
    run_in_first_cell(page, f"{READ_FAST}\n{code_cells('00_tour.ipynb')[0]}")
    shows(page.locator(".jupyterlab-sidecar"), "myvalue")
    expect(page.locator("#filebrowser")).to_be_hidden()

    run_in_first_cell(page, OWN_PLOT)
    scroll_to_plot(page)
    page.get_by_alt_text("a line for each number").wait_for()
    lab = page.locator(".jupyterlab-sidecar")
    shows(lab, "S4 is down")
    lab.get_by_role("button", name="Submit").click()  # its command has a null
    shows(lab, ", index 4")

    for name in ("more-controls", "share", "copy-link"):
        button(lab, name).click()
    link = re.compile(rf"^{re.escape(site)}lab/#\S+$")
    expect(lab.get_by_label("the run as text")).to_have_value(link, timeout=LIMIT_MS)


def test_each_link_of_a_notebook_or_document_leads_to_a_file_that_jupyterlite_has() -> None:
    files = SITE / "lite" / "files"
    targets = {
        (path.parent / link).resolve()
        for path in (*files.rglob("*.ipynb"), *files.rglob("*.md"))
        for link in re.findall(r"\]\(([\w.-]*[./][\w./-]+)[)#]", path.read_text(encoding="utf-8"))
    }
    assert [it for it in targets if not it.exists()] == []
    assert files / "reference" / "raftcore" / "consensus" / "election.py" in targets


def test_an_exercise_is_solved_with_mistakes_saved_and_started_again(
    visit: Callable[..., Page],
) -> None:
    name = "exercises/01_answer_request_vote.ipynb"
    page = open_notebook(visit, name)
    _, try_it, grade = code_cells(name)
    shows(run_in_first_cell(page, f"{SOLUTION}\n{try_it}\n{grade}"), "20 of 20")
    # Only the listing of the lines that ran quotes this line.
    shows(run_in_first_cell(page, f"{FORGETS_VOTE}\n{grade}"), "if granted:")
    shows(run_in_first_cell(page, ENDLESS), "has not returned for 2 s (line 4 of cell")
    shows(run_in_first_cell(page, MISTAKEN), "empty sequence (line 4 of cell")
    expect(run_in_first_cell(page, "cluster.recording")).to_have_text(
        "This cell needs the installed lab: on the website, Python has no pandas.", timeout=LIMIT_MS
    )

    # Renaming a saved notebook brings back the original, as docs/use/troubleshooting.md says.
    mine = "# my own work"
    first = page.locator(".jp-CodeCell .cm-content:visible").first
    first.fill(mine)
    page.keyboard.press("Control+s")
    page.get_by_text("Saving completed").wait_for()
    page.reload()
    shows(first, mine)

    page.get_by_role("menuitem", name="File", exact=True).click()
    page.get_by_role("menuitem", name="Rename Notebook").click()
    page.get_by_role("dialog").get_by_role("textbox").fill("mine.ipynb")
    page.keyboard.press("Enter")
    page.get_by_role("tab", name="mine.ipynb").wait_for()
    page.goto(f"lite/lab/index.html?path={name}")
    shows(first, "def answer_request_vote")
    page.goto("lite/lab/index.html?path=exercises/mine.ipynb")
    shows(first, mine)
