"""A real JupyterLab and a real browser.

Tests take `notebook`, and find in it what a person would find.

It is open already, with a kernel: a test puts its cells into it. To open one takes seconds, so all
tests share it, one after the other, and nothing of a test is left for the next one. It fails its
test at the end if the browser's console said an error.
"""

from collections.abc import Iterator

import pytest
from helpers.needs import skip_or_fail
from playwright.sync_api import Browser, Page, sync_playwright

from browser.jupyter_server import FLAGS, WINDOW, Jupyter, find_browser, run_jupyter
from browser.notebook_page import LIGHT, SHARED, clear, open_notebook, use_theme, write_notebook


@pytest.fixture(scope="session")
def browser_path() -> str:
    found = find_browser()
    if not found:
        skip_or_fail("install Chromium (Debian, Ubuntu: apt install chromium) or Google Chrome")
    return found


@pytest.fixture(scope="package")
def jupyter(browser_path: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Jupyter]:
    assert browser_path, "without a browser nothing needs to start"
    with run_jupyter(tmp_path_factory.mktemp("jupyter")) as server:
        yield server


# Not for the whole session: while Playwright is in use, no other test of this process could run an
# event loop.
@pytest.fixture(scope="package")
def browser(browser_path: str) -> Iterator[Browser]:
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(
            executable_path=browser_path, args=FLAGS, headless=True
        )
        yield chromium
        chromium.close()


@pytest.fixture(scope="package")
def console() -> list[str]:
    """The errors that all consoles have said."""
    return []


@pytest.fixture
def browser_errors(console: list[str]) -> list[str]:
    """What the browser's console has said in this test.

    A test that provokes an error clears the list.
    """
    console.clear()
    return console


class SharedNotebook:
    """The page that the tests share. It has a touch screen, and knows nothing of others."""

    TESTS_PER_PAGE = 30
    """JupyterLab keeps thousands of nodes of each closed lab, which slow down the later tests."""

    def __init__(self, jupyter: Jupyter, browser: Browser, console: list[str]) -> None:
        self._jupyter = jupyter
        self._browser = browser
        self._console = console
        self._page: Page | None = None
        self._uses = 0

    def page_for_next_test(self) -> Page:
        if self._uses % self.TESTS_PER_PAGE == 0:
            if self._page:
                self._page.context.close()
                self._jupyter.end_kernels()
            self._page = self._open()
        self._uses += 1
        return self._page

    def _open(self) -> Page:
        # fewer pixels to draw
        context = self._browser.new_context(
            base_url=self._jupyter.url, viewport=WINDOW, has_touch=True, device_scale_factor=0.5
        )
        page = context.new_page()
        errors = self._console
        page.on("console", lambda said: errors.append(said.text) if said.type == "error" else None)
        page.on("pageerror", lambda error: errors.append(f"exception: {error.stack}"))
        open_notebook(page, write_notebook(self._jupyter.folder, SHARED, ""))
        return page


@pytest.fixture(scope="package")
def shared_notebook(jupyter: Jupyter, browser: Browser, console: list[str]) -> SharedNotebook:
    return SharedNotebook(jupyter, browser, console)


@pytest.fixture
def notebook(shared_notebook: SharedNotebook, browser_errors: list[str]) -> Iterator[Page]:
    page = shared_notebook.page_for_next_test()
    browser_errors.clear()  # what JupyterLab says as it starts is not about this test
    yield page
    clear(page)
    page.set_viewport_size(WINDOW)
    use_theme(page, LIGHT)
    # anywidget reports each model that starts late, as on a busy machine. Our views recover.
    errors = [error for error in browser_errors if "Failed to initialize model" not in error]
    assert errors == [], "the browser's console said this"
