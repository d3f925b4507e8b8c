"""What a student does on Windows, from the README's commands on."""

import re
import subprocess
from threading import Thread

import pytest
from browser.jupyter_server import FLAGS, WINDOW, find_browser, free_port
from browser.lab_page import button, leader
from browser.notebook_page import CONNECTED, EXECUTE, LIMIT_MS, run_cell
from helpers.paths import ROOT
from helpers.waiting import wait_until, wait_until_listening
from playwright.sync_api import expect, sync_playwright
from windows import wine

MAX_PATH = 259
"""Windows refuses longer paths by default. Wine does not."""


def test_no_installed_file_has_too_long_a_path():
    paths = [wine.windows_path(path) for path in wine.VENV.rglob("*")]
    longest = max(paths, key=len)
    assert len(longest) <= MAX_PATH, longest
    assert len(longest) - len(str(wine.HOME)) + len(f"{wine.SOURCE}/.venv") > MAX_PATH


def test_the_examples_of_the_readme_run():
    folder = wine.DOCUMENTS / "Übung"
    folder.mkdir()
    readme = (ROOT / "README.md").read_text("utf-8")
    explore, teach, analyse, test = re.findall(r"(?s)```python\n(.*?)```", readme)
    (folder / "examples.py").write_text(f"{explore}\nlab.close()\n{teach}\n{analyse}", "utf-8")
    (folder / "test_example.py").write_text(test, "utf-8")
    output = wine.run(wine.PYTHON, "examples.py", folder=folder)
    assert re.search(r"\d+ of 20 points.*winner", output, re.DOTALL)
    assert "10 passed" in wine.run(wine.PYTHON, "-m", "pytest", folder=folder)


@pytest.fixture
def tour(monkeypatch):
    """The page of the tour, as the README's last command serves it."""
    monkeypatch.setattr("helpers.waiting.LIMIT_S", 300)  # imports are slow under Wine
    port = free_port()
    *_, start = wine.readme_commands()
    options = "--no-browser", f"--port={port}", "--expose-app-in-browser"
    server = subprocess.Popen(
        wine.command(*start, *options),
        cwd=wine.SOURCE,
        env=wine.ENVIRONMENT,
        stdin=subprocess.PIPE,  # Wine can't hand on a file of Linux
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="cp1252",
        errors="replace",
    )
    lines = []
    reader = Thread(target=lines.extend, args=[server.stdout])
    reader.start()

    def addresses():
        return re.findall(rf"http://127.0.0.1:{port}/\S*token=\w+", "".join(lines))

    with server, sync_playwright() as playwright:
        try:
            wait_until(lambda: addresses() or server.poll() is not None)
            assert addresses(), lines
            wait_until_listening(addresses()[0])
            browser = playwright.chromium.launch(executable_path=find_browser(), args=FLAGS)
            page = browser.new_page(viewport=WINDOW)
            page.set_default_timeout(LIMIT_MS)
            page.goto(addresses()[0])
            page.wait_for_function(CONNECTED)
            yield page
            page.screenshot(path=wine.FOLDER / "tour.png")
        finally:
            wine.start()  # anew, which ends the server and its kernel
            reader.join()


def test_the_tour_plays_in_a_browser_and_a_campaign_is_interrupted(tour):
    assert (wine.SOURCE / "my-labs/00_tour.ipynb").is_file()
    run_cell(tour, "Lab(")
    old_leader = leader(tour)
    expect(tour.get_by_role("region", name="kvStore")).to_contain_text("myvalue", timeout=LIMIT_MS)
    button(tour, "crash-menu").click()
    tour.locator(".rl-lab").get_by_text("Crash the leader").first.click()
    assert leader(tour, other_than=old_leader)

    tour.evaluate(
        f"(task) => {{ window.answer = ({EXECUTE})(task); }}", [ENDLESS_CAMPAIGN, LIMIT_MS]
    )
    wait_until((wine.SOURCE / "my-labs/started").exists)
    tour.evaluate("window.jupyterapp.commands.execute('notebook:interrupt-kernel')")
    assert tour.evaluate("window.answer") == "error"
    assert tour.evaluate(EXECUTE, ["assert sys.platform == 'win32' and stopped", LIMIT_MS]) == "ok"


ENDLESS_CAMPAIGN = """
import pathlib, sys, time
from raftcore.study import campaign

def run(seed):
    pathlib.Path("started").touch()
    time.sleep(1_000)

try:
    campaign(run, measure=lambda cluster: {"ms": cluster.now_ms}, seeds=1, limit_s=1_000)
except KeyboardInterrupt:
    stopped = True
    raise
"""
