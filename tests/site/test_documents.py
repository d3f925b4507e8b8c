"""The documents of the site, as a visitor reads them."""

import json
import re
from html import escape, unescape
from importlib import import_module
from pathlib import Path
from tempfile import NamedTemporaryFile
from urllib.parse import unquote, urlsplit

import pytest
from helpers.public_modules import PUBLIC
from playwright.sync_api import Page, expect

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.cluster.api.shared_run import SharedRun
from tools.site.paths import ROOT, SITE, tracked
from widgets import figure_8, raft_in_five_minutes

PATIENT = {"timeout": 60_000}


def pages() -> list[Path]:
    others = (SITE / "lab", SITE / "lite", SITE / "_runs")
    return [page for page in SITE.rglob("*.html") if not any(map(page.is_relative_to, others))]


def article(page: Path) -> str:
    """The HTML of a page without its navigation."""
    return page.read_text(encoding="utf-8").partition("<article")[2].partition("</article>")[0]


def test_the_api_shows_no_constructor_that_only_the_lab_calls():
    html = "".join(article(page) for page in (SITE / "api").glob("*.html"))
    headings = dict(re.findall(r'(?s)<dt [^>]*id="([\w.]+)">(.*?)</dt>', html))
    assert "sig-param" in headings["raftcore.Cluster"]
    for name in ("Client", "Recording", "course.Report", "conformance.ScenarioResult"):
        assert "sig-param" not in headings[f"raftcore.{name}"]


def words(html: str) -> list[str]:
    return re.findall(r"[^\W_]+|%", unescape(re.sub(r"(?s)<script.*?</script>|<[^>]*>", "", html)))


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
    page.wait_for_url("**/api/raftcore.Cluster.html#*")
    expect(page.get_by_role("listitem").filter(has_text=re.compile(r"^size\b"))).to_be_visible()
    page.get_by_role("main").get_by_role("link", name="raftcore", exact=True).first.click()
    expect(page.locator("pre").first).to_contain_text("cluster.crash(cluster.leader)")

    page.set_viewport_size({"width": 390, "height": 844})
    assert fits_the_window(page)
    for address in ("labs/01_elections.html", "docs/use/data.html", ""):
        page.goto(address)
        assert fits_the_window(page), address


@pytest.mark.parametrize("heading", ["run.elections", "run.operations"])
def test_the_search_puts_a_matching_heading_first(visit, heading: str):
    page = visit("about:blank")
    errors = []
    page.on("pageerror", lambda error: errors.append(error.message))
    page.goto(f"search.html?q={heading}")
    expect(page.get_by_text("Search finished")).to_be_visible(**PATIENT)
    page.wait_for_load_state("networkidle")
    expect(page.locator("ul.search li > a").first).to_contain_text(heading)
    assert errors == []


def test_only_files_that_git_tracks_are_published():
    with NamedTemporaryFile(dir=ROOT, suffix=".md") as notes:
        files = tracked("*.md")
        assert Path(notes.name) not in files
    assert ROOT / "README.md" in files
    assert {file.parent for file in files} == {ROOT}


def test_the_links_of_a_story_hide_what_its_steps_hide(visit):
    for name, story in (("index.html", raft_in_five_minutes()), ("figure-8.html", figure_8())):
        page = visit(name)
        for number, step in enumerate(story.steps, 1):
            page.goto(f"{name}#{number}")
            expect(page.get_by_text(f"{number} of {len(story.steps)}", exact=True)).to_be_visible()
            link = page.get_by_role("link", name="Open the whole lab").get_attribute("href")
            assert SharedRun.read(link).hide_fates == step.hide_fates, (name, number)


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
        parts = (SITE / "api").glob(f"{module}.[A-Z]*.html")
        text = "".join(map(article, (SITE / "api" / f"{module}.html", *parts)))
        names = import_module(module).__all__
        assert [name for name in names if f">{name}<" not in text] == []


def test_no_page_has_a_model_solution():
    solutions = ("tests/helpers", "tests/solutions")
    assert [name for name in solutions if (SITE / name).exists()] == []


def test_the_reference_begins_with_cluster_and_lab():
    listed = re.findall(r'<td><p><a [^>]*title="([^"]*)"', article(SITE / "api.html"))
    assert listed[:2] == ["raftcore.Cluster", "widgets.Lab"]


def test_no_sentence_of_a_docstring_is_mistaken_for_a_type():
    field = re.compile(r'<dt class="field-\w+">(Type|Return type)<')
    assert [
        page.name for page in (SITE / "api").glob("*.html") if field.search(article(page))
    ] == []


NOT_TEXT = re.compile(
    r"!\[[^]]*\]\([^)]*\)"  # a picture
    r"|(?<=\])\([^)\s]*\)"  # where a link leads
    r"|^ *```\w+$|^ *\d+\. "  # the language of a block, the number of an item
    r"|</?(details|summary|b|br|sup|img|picture|source)\b[^>]*>|<!--.*?-->|&\w+;",
    re.MULTILINE,
)


def test_each_word_of_a_document_or_notebook_is_on_its_page():
    """Sphinx gives a meaning to some plain Markdown, such as "%" at the start of a line."""
    lost = {}
    for pattern in (
        "*.md",
        "docs/**/*.md",
        "tests/transcripts/*.md",
        "labs/*.md",
        "labs/**/*.ipynb",
    ):
        for source in ROOT.glob(pattern):
            if ".ipynb_checkpoints" in source.parts:
                continue
            text = source.read_text(encoding="utf-8")
            if source.suffix == ".ipynb":
                text = "\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])
            shown = "".join(words(article(SITE / source.relative_to(ROOT).with_suffix(".html"))))
            position = 0
            for line in NOT_TEXT.sub("", text).splitlines():
                wanted = "".join(words(escape(line)))
                if (found := shown.find(wanted, position)) < 0:
                    lost[source.name] = line
                    break
                position = found + len(wanted)
    assert lost == {}


def test_each_study_shows_results_and_only_pages_with_figures_load_plotly():
    for notebook in LABS.glob("studies/*.ipynb"):
        text = article(SITE / "labs" / "studies" / f"{notebook.stem}.html")
        assert re.search('class="(plot|dataframe)"', text), notebook
    for page in pages():
        text = page.read_text(encoding="utf-8")
        assert ("data-plotly=" in text) == ('<div class="plot"' in text), page


def test_an_exercise_shows_no_output_but_its_stills():
    for page in (*SITE.glob("labs/exercises/*.html"), *SITE.glob("labs/project/0*.html")):
        text = article(page)
        assert text.count('<div class="output ') == text.count("<figure>"), page


def test_each_still_leads_to_its_run():
    ways = [
        unescape(address)
        for page in SITE.glob("labs/**/*.html")
        for address in re.findall(r'(?:<a href="([^"]*)">)?<img alt="A still', article(page))
    ]
    links = [way for way in ways if "lab/#" in way]
    assert len(links) > 50
    assert all("_runs/" in way for way in ways if way not in links)
    for link in links:
        Cluster.from_url(link)  # raises if the run turns out differently


@pytest.mark.parametrize("width", [1366, 390])
def test_a_visitor_sees_the_figures_of_a_study(visit, width):
    page = visit("labs/studies/figure_16.html", viewport={"width": width, "height": 657})
    page.locator(".plot").first.scroll_into_view_if_needed()
    expect(page.locator(".plot:has(.scatterlayer .trace)")).to_have_count(2, **PATIENT)
    expect(page.get_by_role("columnheader", name="published_ms")).to_be_visible()
    assert fits_the_window(page)


def test_a_visitor_uncovers_a_predicted_result_and_watches_a_replay(visit):
    page = visit("labs/01_elections.html")
    result = page.get_by_text("150–150 ms: 0 of 20")
    expect(result).to_be_hidden()
    page.get_by_text("Predict first").click()
    expect(result).to_be_visible()
    page.get_by_role("link", name="Watch a replay").click()
    expect(page.locator(".replay-violation").first).to_be_visible(**PATIENT)
