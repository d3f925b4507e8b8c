"""The lab's page on servers that fail in some way. Only the first test starts Python."""

import re
from collections.abc import Callable, Iterator
from hashlib import sha256
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread
from typing import Any

import pytest
from helpers.importing_link import importing_link
from playwright.sync_api import Browser, Page, expect

from raftcore import Cluster
from tools.site.paths import SITE

LAB = SITE / "lab"
LIMIT_MS = 120_000
LINK = Cluster(size=3).to_url("site").removeprefix("site/lab/")
NEEDED = ("pyodide-*.js", "pyodide.asm-*.js", "*.wasm", "library-*", "packages-*", "*.wasm")
FACTS = {
    "missing": "404",
    "refused": "503",
    "broken off": "broke off",
    "shortened": "incomplete",
    "replaced": "web page",
    "garbled": "damaged",
}


def name_of(pattern: str) -> str:
    [file] = LAB.glob(pattern)
    return file.name


@pytest.fixture
def host(browser: Browser) -> Iterator[Callable[..., tuple[Page, Event]]]:
    """Opens the page from a server with one fault, which knows no media type but that of HTML.

    Gives the page, and an event that ends a stall.
    """
    faults: dict[str, str] = {}
    resumed = Event()

    class Files(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            name = self.path[1:] or "index.html"
            content, fault = (LAB / name).read_bytes(), faults.get(name)
            if fault == "replaced":
                content = b"\n<!doctype html><p>Please sign in."
            if fault == "garbled":
                content = bytes(len(content))
            half = len(content) // 2
            self.send_response({"missing": 404, "refused": 503}.get(fault or "", 200))
            self.send_header("Content-Type", "text/html" if "html" in name else "text/plain")
            self.send_header("Content-Length", str(half if fault == "shortened" else len(content)))
            self.end_headers()
            self.wfile.write(content[:half])
            if fault == "stalled":
                resumed.wait()
            if fault not in ("broken off", "shortened"):
                self.wfile.write(content[half:])

        def log_message(self, *_: Any) -> None:
            """Print no line for each request."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Files) as server, browser.new_context() as visitor:
        Thread(target=server.serve_forever, daemon=True).start()
        page = visitor.new_page()

        def open_page(fragment: str, wanted: dict[str, str]) -> tuple[Page, Event]:
            page.goto("about:blank")
            faults.clear()
            faults.update(wanted)
            page.goto(f"http://127.0.0.1:{server.server_port}/{fragment}", wait_until="commit")
            return page, resumed

        yield open_page
        resumed.set()
        server.shutdown()


def says(page: Page, *facts: str) -> None:
    for fact in facts:
        expect(page.locator("#problem")).to_contain_text(fact, timeout=LIMIT_MS)


def test_python_starts_without_media_types_or_a_recording_and_after_a_stall(host):
    recording, wasm, library = map(name_of, ("introduction-*", "*.wasm", "python_stdlib-*"))
    page, resumed = host("", {recording: "missing", wasm: "stalled", library: "replaced"})
    says(page, recording, "404", "stalled", wasm)
    resumed.set()
    page.locator("body[data-phase=live] .rl-lab").wait_for(timeout=LIMIT_MS)
    expect(page.locator("#problem")).to_be_empty()

    page.evaluate("(fragment) => { location.hash = fragment; }", importing_link())
    says(page, library, "web page")


@pytest.mark.parametrize("pattern, fault", list(zip(NEEDED, FACTS, strict=True)))
def test_a_file_that_does_not_arrive_is_named_with_the_reason(host, pattern: str, fault: str):
    page, _ = host(LINK, {name_of(pattern): fault})
    says(page, name_of(pattern), FACTS[fault])
    assert ("connection" in page.inner_text("#problem")) == (fault == "broken off")
    expect(page.locator("#preview")).to_be_hidden()


def test_half_a_page_says_so(host):
    page, _ = host("", {"index.html": "shortened"})
    expect(page.get_by_text("has not arrived completely")).to_be_visible(timeout=LIMIT_MS)


def test_each_file_but_the_page_has_its_hash_in_its_name():
    for file in set(LAB.iterdir()) - {LAB / "index.html"}:
        assert sha256(file.read_bytes()).hexdigest()[:10] in file.name


def test_jupyterlite_says_when_it_has_no_service_worker_or_a_wrong_media_type(visit):
    page = visit("about:blank")
    page.add_init_script("delete Navigator.prototype.serviceWorker")
    page.route(re.compile("/build/"), lambda route: route.abort())  # JupyterLab is not needed
    page.route("**/pyodide.mjs", lambda route: route.fulfill(content_type="text/plain"))
    page.goto("lite/lab/index.html")
    expect(page.locator(".rl-host-notice")).to_contain_text(["service worker", "text/plain"])
