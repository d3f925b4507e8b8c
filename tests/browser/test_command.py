"""`raft-lab` opens the tour from the wheel, although the user has a kernel for another Python."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from zipfile import ZipFile

import pytest
from helpers.paths import RAFT_LAB
from helpers.waiting import wait_until_listening
from playwright.sync_api import Browser, Page, expect

from browser.jupyter_server import WINDOW, free_port, stop_server
from browser.notebook_page import CONNECTED, LIMIT_MS, run_cell
from raftcore._support.lab_files import lab_files
from tools.dist import build


@pytest.fixture
def from_the_wheel(browser: Browser, tmp_path: Path) -> Iterator[Page]:
    """What `raft-lab` opens in an empty folder, with the code and the labs of the wheel."""
    build(tmp_path)
    with ZipFile(next(tmp_path.glob("*.whl"))) as wheel:
        wheel.extractall(tmp_path / "installed")
    own_files = {
        "kernels/python3/kernel.json": {"argv": ["another-python"], "display_name": "Another"},
        "jupyter_lab_config.json": {
            "LabApp": {"expose_app_in_browser": True, "extension_manager": "readonly"}
        },
    }
    for name, contents in own_files.items():
        (path := tmp_path / "jupyter" / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(contents), encoding="utf-8")
    env = os.environ | dict.fromkeys(
        ("JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR"), str(tmp_path / "jupyter")
    )
    env |= {"PYTHONPATH": str(tmp_path / "installed"), "JUPYTER_PREFER_ENV_PATH": "0"}
    (tmp_path / "empty").mkdir()
    command = [RAFT_LAB, "--no-browser", f"--port={free_port()}"]
    with (
        subprocess.Popen(
            command, cwd=tmp_path / "empty", env=env, stderr=subprocess.PIPE, encoding="utf-8"
        ) as process,
        browser.new_context(viewport=WINDOW, device_scale_factor=0.5) as context,
    ):
        try:
            addresses = (re.search(r"http://127\.0\.0\.1\S+", line) for line in process.stderr)
            page = context.new_page()
            url = next(filter(None, addresses))[0]
            wait_until_listening(url)
            page.goto(url, timeout=LIMIT_MS)
            page.wait_for_function(CONNECTED, timeout=LIMIT_MS)
            yield page
        finally:
            stop_server(process)


def test_the_tour_opens_and_its_first_cell_shows_the_lab(from_the_wheel: Page, tmp_path: Path):
    for name, as_from_a_clone in lab_files().items():
        assert (tmp_path / "empty" / "labs" / name).read_bytes() == as_from_a_clone
    page = from_the_wheel
    expect(page.locator("#filebrowser")).to_be_hidden()

    run_cell(page, "introduction=True")

    expect(page.locator(".rl-lab [aria-label='the cluster']")).to_be_visible(timeout=LIMIT_MS)
    expect(page.get_by_text("Jupyter news")).to_have_count(0)
