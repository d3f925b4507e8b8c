"""The site that `make site` has built, and a real browser that can reach nothing else.

This folder is no package, since the standard library has a module `site`. So each file of tests
has a browser of its own.
"""

from collections.abc import Callable, Iterator
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from typing import Any

import pytest
from browser.conftest import browser_path  # noqa: F401  a fixture
from browser.jupyter_server import FLAGS
from playwright.sync_api import Browser, BrowserContext, Page, sync_playwright

from tools.site.paths import SITE

BASE = "/some/base/"
LAPTOP = {"width": 1366, "height": 657}
LIMIT_MS = 240_000

# Playwright's routes would do this too, but each request would pass through Python.
NO_OUTSIDE = ["--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


class SiteFiles(SimpleHTTPRequestHandler):
    def translate_path(self, path: str) -> str:
        self.directory = str(SITE)
        return super().translate_path(path.removeprefix(BASE)) if path.startswith(BASE) else ""

    def log_message(self, *_: Any) -> None:
        """Print no line for each request."""


@pytest.fixture(scope="module")
def site() -> Iterator[str]:
    """The address of the site's root, which ends with a slash."""
    assert SITE.is_dir(), "build the site first: make site"
    with ThreadingHTTPServer(("127.0.0.1", 0), SiteFiles) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}{BASE}"
        server.shutdown()


@pytest.fixture(scope="module")
def browser(browser_path: str) -> Iterator[Browser]:  # noqa: F811
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(executable_path=browser_path, args=FLAGS + NO_OUTSIDE)
        yield chromium
        chromium.close()


@pytest.fixture
def visit(site: str, browser: Browser) -> Iterator[Callable[..., Page]]:
    """`visit("lab/")` opens an address of the site as a new visitor, with nothing in the cache.

    Keywords are those of Playwright's `new_context`. A request to elsewhere fails the test.
    """
    visitors: list[BrowserContext] = []
    requested: list[str] = []

    def open_page(address: str, **options: Any) -> Page:
        visitor = browser.new_context(**{"base_url": site, "viewport": LAPTOP} | options)
        visitors.append(visitor)
        visitor.set_default_timeout(LIMIT_MS)
        visitor.on("request", lambda request: requested.append(request.url))
        page = visitor.new_page()
        page.goto(address)
        return page

    yield open_page
    for visitor in visitors:
        visitor.close()
    # JupyterLite's service worker answers this address itself, whatever the base path is
    own = (site, "blob:", "data:", site.replace(BASE, "/api/service-worker-heartbeat"))
    assert [url for url in requested if not url.startswith(own)] == []
