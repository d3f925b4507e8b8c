"""The page of licences, and the build's refusal of software that it has no licence for."""

import gzip
import json
from pathlib import Path
from zipfile import ZipFile

import pytest
from helpers.samples import sample
from playwright.sync_api import expect

from tools.site import licences
from tools.site.lab import PACKAGES
from tools.site.licences import packages
from tools.site.lite import EXTENSIONS
from tools.site.lite.kernel import PURE_PYTHON
from tools.site.paths import SITE

METADATA = ("stranger-2.0.dist-info/METADATA", "Name: stranger\nVersion: 2.0\n")
EXTENSION = "lite/extensions/@some/one"


def save(file: Path, content: bytes = b"") -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)


def add_wheel(site: Path) -> None:
    with ZipFile(site / "stranger.whl", "w") as wheel:
        wheel.writestr(*METADATA)


def add_to_the_lab(site: Path) -> None:
    name, text = METADATA
    packed = f"{json.dumps([(name, len(text))])}\n{text}"
    save(site / "lab/packages-0.bin", gzip.compress(packed.encode()))


def add_extension(site: Path) -> None:
    declared = {"name": "@some/one", "version": "1.0", "license": "MIT"}
    save(site / EXTENSION / "package.json", json.dumps(declared).encode())


def add_npm_package(site: Path, licence: str = "Rare-1.0", text: str = "") -> None:
    add_extension(site)
    entry = {"name": "stranger", "versionInfo": "2.0", "licenseId": licence, "extractedText": text}
    listed = json.dumps({"packages": [entry]}).encode()
    save(site / EXTENSION / "static/third-party-licenses.json", listed)


@pytest.mark.parametrize(
    "add, facts",
    [
        (add_wheel, "stranger 2.0.*texts/stranger.txt"),
        (add_to_the_lab, "stranger 2.0.*texts/stranger.txt"),
        (add_npm_package, "stranger 2.0.*Rare-1.0.*texts/stranger.txt"),
        (add_extension, "@some/one.*contents.toml"),
        (lambda site: save(site / "_static/fonts/new.woff"), "new.woff.*STATIC"),
        (lambda site: save(site / "_static/plotly-99.min.js"), "plotly-99.*licences.plotly"),
    ],
)
def test_the_build_fails_and_says_what_to_add(tmp_path, add, facts):
    add(tmp_path)
    with pytest.raises(SystemExit, match=facts):
        licences.write(tmp_path)


def test_another_version_of_pyodide_needs_its_own_contents(tmp_path, monkeypatch):
    save(tmp_path / "pyodide.asm.wasm")
    save(tmp_path / "package.json", b'{"version": "999.0", "license": "MPL-2.0"}')
    monkeypatch.setattr(packages, "RUNTIME", tmp_path)
    with pytest.raises(SystemExit, match=r"Pyodide 999\.0.*contents\.toml"):
        licences.write(tmp_path)


def test_a_standard_text_is_marked_and_a_packages_own_is_preferred(tmp_path):
    page = tmp_path / "licences.html"
    page.write_text(licences.START + licences.END)
    add_npm_package(tmp_path, "MIT")
    licences.write(tmp_path)
    shown = page.read_text(encoding="utf-8")
    assert shown.count("standard text") == shown.count("Permission is hereby granted") == 1

    add_npm_package(tmp_path, "MIT", "Copyright <A. Stranger>")
    licences.write(tmp_path)
    shown = page.read_text(encoding="utf-8")
    assert "Copyright &lt;A. Stranger&gt;" in shown
    assert shown.count("stranger 2.0") == 1


def test_the_page_has_what_the_parts_are_built_from_and_the_search_has_none_of_it():
    page = (SITE / "licences.html").read_text(encoding="utf-8").lower().replace("_", "-")
    others = ("CPython", "Emscripten", "@jupyterlab/notebook", "plotly.js", "furo", "Sphinx")
    names = (*PACKAGES, *PURE_PYTHON, *EXTENSIONS, *others)
    assert [name for name in names if f"{name.lower().replace('_', '-')} " not in page] == []
    assert "emscripten" not in (SITE / "searchindex.js").read_text(encoding="utf-8").lower()


@pytest.mark.parametrize("start", sample(["", "docs/use/data.html", "lab/"], every=3, start=1))
def test_a_visitor_finds_the_licence_and_the_source_of_pyodide(visit, start):
    page = visit(start)
    page.get_by_role("link", name="licences").click()
    page.get_by_text("Python in the browser", exact=True).click()
    page.locator("summary", has_text="Pyodide 3").click()
    expect(page.get_by_text("Mozilla Public License Version 2.0").first).to_be_visible()
    expect(page.get_by_role("link", name="Pyodide", exact=True)).to_be_visible()
    page.set_viewport_size({"width": 390, "height": 844})
    page.locator("details").evaluate_all("all => all.forEach((it) => { it.open = true; })")
    assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
