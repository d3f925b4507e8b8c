"""The documents of the site, as a visitor reads them."""

import re
from html import unescape
from importlib import import_module
from pathlib import Path
from urllib.parse import unquote, urlsplit

from helpers.public_modules import PUBLIC
from playwright.sync_api import Page, expect

from tools.site.lite import LABS
from tools.site.paths import SITE

PATIENT = {"timeout": 60_000}


def pages() -> list[Path]:
    others = (SITE / "lab", SITE / "lite")
    return [page for page in SITE.rglob("*.html") if not any(map(page.is_relative_to, others))]


def fits_the_window(page: Page) -> bool:
    return page.evaluate("document.documentElement.scrollWidth <= innerWidth")


def test_a_visitor_goes_from_the_front_page_to_a_lab_and_searches_the_api(visit):
    page = visit("")
    page.get_by_role("link", name="Learn Raft").click()
    page.get_by_role("main").get_by_role("link", name="Elections", exact=True).click()
    page.wait_for_url("**/labs/01_elections.html")
    picture = page.get_by_role("img", name="A still picture").first
    assert picture.evaluate("image => image.decode().then(() => image.naturalWidth)") > 1000
    expect(page.get_by_role("link", name="Run it in your browser")).to_have_attribute(
        "href", "../lite/lab/index.html?path=01_elections.ipynb"
    )

    page.get_by_placeholder("Search").fill("run_until_elected")
    page.keyboard.press("Enter")
    page.get_by_role("link", name="raftcore.Cluster.run_until_elected").click()
    page.wait_for_url("**/api/raftcore.html#*")
    expect(page.get_by_role("listitem").filter(has_text="size: 1 to 9 servers")).to_be_visible()
    expect(page.locator("pre").first).to_contain_text("cluster.crash(cluster.leader)")

    page.set_viewport_size({"width": 390, "height": 844})
    assert fits_the_window(page)
    for address in ("labs/01_elections.html", "docs/data.html", ""):
        page.goto(address)
        assert fits_the_window(page), address


def test_each_link_leads_to_a_file_of_the_site_and_nothing_is_loaded_from_elsewhere():
    """Sphinx checks neither HTML in the sources, nor the links to the other parts."""
    links = {
        (page.parent, tag, unescape(address))
        for page in pages()
        for tag, address in re.findall(
            r'<(\w+) [^>]*?(?:href|src)="([^"#]+)', page.read_text(encoding="utf-8")
        )
    }
    assert len(links) > 1000
    for folder, tag, address in links:
        url = urlsplit(address)
        if url.scheme:
            assert tag == "a", address
            continue
        assert (folder / unquote(url.path)).resolve().is_relative_to(SITE.resolve()), address
        assert (folder / unquote(url.path)).exists(), f"{folder}: {address}"
        if url.query.startswith("path="):
            assert (SITE / "lite" / "files" / url.query.removeprefix("path=")).is_file()


def test_each_tutorial_has_a_picture_and_says_how_to_run_it():
    for pattern in ("*.ipynb", "exercises/*.ipynb", "project/*.ipynb"):
        for notebook in LABS.glob(pattern):
            page = (SITE / "labs" / notebook.relative_to(LABS)).with_suffix(".html")
            text = page.read_text(encoding="utf-8")
            assert re.search('alt="(A still picture|The dashboard)', text), page
            assert ("Run it in your browser" in text) != ("Install the lab to run it" in text), page


def test_the_reference_has_each_public_name():
    for module in PUBLIC:
        text = (SITE / "api" / f"{module}.html").read_text(encoding="utf-8")
        names = import_module(module).__all__
        assert [name for name in names if f">{name}<" not in text] == []


def test_the_site_has_no_model_solution():
    solutions = ("tests/helpers", "tests/nodes/go_raft", "tests/nodes/article")
    assert [name for name in solutions if (SITE / name).exists()] == []
