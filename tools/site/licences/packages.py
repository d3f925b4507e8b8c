"""Finds other people's software in the built site, and the text of each licence."""

import gzip
import json
import re
import tomllib
from collections.abc import Iterable, Iterator
from email import message_from_bytes
from importlib.metadata import distribution
from io import BytesIO
from pathlib import Path
from typing import NamedTuple
from zipfile import ZipFile

from tools.site.pyodide import RUNTIME

HERE = Path(__file__).parent
CONTENTS = tomllib.loads((HERE / "contents.toml").read_text(encoding="utf-8"))
LICENCE_FILE = re.compile(r"/(LICEN[CS]E|COPYING|NOTICE)[^/]*$")

SAME_PROJECT = {
    "@jupyter-widgets": "ipywidgets",
    "@jupyterlab": "jupyterlab",
    "@jupyterlite": "jupyterlite-core",
} | {name: name for name in ("anywidget", "snowballstemmer", "sphinx-basic-ng")}
"""For a package or an npm scope without a text, the installed Python package that has it."""

STATIC = {
    "Sphinx": r"basic\.css|(file|minus|plus)\.png|(\w+-stemmer|doctools|documentation_options"
    r"|language_data|searchtools|sphinx_highlight)\.js",
    "furo": r"furo[-.].*|debug\.css|skeleton\.css",
    "myst-nb": r"mystnb\..*",
    "Pygments": r"pygments\.css",
}
"""The files in _static that each Python package has put there."""


class Package(NamedTuple):
    name: str
    version: str
    licence: str
    text: str = ""
    note: str = ""
    """Where the text is from, if it did not come with the package."""


def in_site(site: Path) -> dict[str, list[Package]]:
    """The packages of each part. Exits if a file is unknown or a package has no text."""
    parts = {
        "Python in the browser": _runtime(site),
        "Python packages": _python_packages(site),
        "JupyterLite and its extensions": _jupyterlite(site),
        "The pages of the documents": _static_files(site),
        "plotly.js, which draws the figures": _plotly(site),
    }
    return {
        title: list(dict.fromkeys(map(_with_text, _with_contents(packages))))
        for title, packages in parts.items()
    }


def _with_contents(packages: Iterable[Package]) -> Iterator[Package]:
    for package in packages:
        yield package
        yield from (Package(*it) for it in CONTENTS.get(package.name, ()))


def _with_text(package: Package) -> Package:
    if package.text.strip():
        return package
    scope = package.name.partition("/")[0]
    if scope in SAME_PROJECT:
        other = _installed(SAME_PROJECT[scope])
        note = f"This text is from the PyPI package {other.name} {other.version}."
        return package._replace(text=other.text, note=note)
    for name in (scope, package.licence):
        if (file := HERE / "texts" / f"{name}.txt").is_file():
            note, _, text = file.read_text(encoding="utf-8").partition("\n\n")
            return package._replace(text=text, note=note)
    raise SystemExit(
        f"{package.name} {package.version} is in the site without the text of its licence"
        f" ({package.licence or 'unknown'}). Write tools/site/licences/texts/{scope}.txt:"
        " a line that says where the text is from, an empty line, and the text."
    )


def _contents_of(name: str) -> list[Package]:
    if name not in CONTENTS:
        raise SystemExit(
            f"The site has {name}, which does not say what it contains. Find that out, and give"
            f' tools/site/licences/contents.toml an entry "{name}".'
        )
    return [Package(*it) for it in CONTENTS[name]]


def _runtime(site: Path) -> Iterator[Package]:
    if any(site.rglob("pyodide*.wasm")):
        declared = json.loads((RUNTIME / "package.json").read_bytes())
        yield Package("Pyodide", declared["version"], declared["license"])
        yield from _contents_of(f"Pyodide {declared['version']}")


def _python_packages(site: Path) -> Iterator[Package]:
    for files in _archives(site):
        licence_files = sorted(filter(LICENCE_FILE.search, files))
        for path in sorted(files):
            if path.endswith(".dist-info/METADATA") and not path.startswith("raft_lab"):
                # also the texts of what it has copied into its own folder
                own = (path.removesuffix("METADATA"), f"{path.partition('-')[0]}/")
                texts = (files[it] for it in licence_files if it.startswith(own))
                yield _python_package(files[path], texts)


def _archives(site: Path) -> Iterator[dict[str, bytes]]:
    """The files of each, by their paths."""
    for file in sorted([*site.rglob("*.whl"), *site.rglob("*.zip")]):
        with ZipFile(file) as archive:
            yield {name: archive.read(name) for name in archive.namelist()}
    for file in site.glob("lab/packages-*.bin"):  # see tools/site/lab/pack.py
        stream = BytesIO(gzip.decompress(file.read_bytes()))
        yield {name: stream.read(size) for name, size in json.loads(stream.readline())}


def _installed(name: str) -> Package:
    files = [it for it in distribution(name).files or () if it.parts[0].endswith(".dist-info")]
    [metadata] = (it.read_binary() for it in files if it.name == "METADATA")
    texts = (it.read_binary() for it in files if LICENCE_FILE.search(it.as_posix()))
    return _python_package(metadata, texts)


def _python_package(metadata: bytes, texts: Iterable[bytes]) -> Package:
    fields = message_from_bytes(metadata)
    text = b"\n\n".join(dict.fromkeys(texts)).decode()
    classified = [it for it in fields.get_all("Classifier", ()) if it.startswith("License ::")]
    named = fields["License-Expression"] or fields["License"] or "".join(classified[:1]) or text
    licence = str(named).strip().partition("\n")[0].rpartition(":: ")[2]
    return Package(fields["Name"], fields["Version"], licence, text)


def _jupyterlite(site: Path) -> Iterator[Package]:
    extensions = sorted(site.glob("lite/extensions/**/package.json"))
    for file in (*site.glob("lite/package.json"), *extensions):
        declared = json.loads(file.read_bytes())
        yield Package(declared["name"], declared["version"], declared.get("license", ""))
        lists = [*file.parent.glob("*/third-party-licenses.json")]
        if not lists:
            yield from _contents_of(f"the extension {declared['name']}")
        for listed in lists:
            for it in json.loads(listed.read_bytes())["packages"]:
                yield Package(it["name"], it["versionInfo"], it["licenseId"], it["extractedText"])


def _static_files(site: Path) -> Iterator[Package]:
    own = {file.name for file in (HERE.parent / "docs" / "static").iterdir()}
    names = set()
    for file in site.glob("_static/**/*"):
        if file.is_file() and file.name not in own and not file.match("plotly-*.min.js"):
            owners = {name for name, pattern in STATIC.items() if re.fullmatch(pattern, file.name)}
            if not owners:
                raise SystemExit(
                    f"The licence of {file.relative_to(site)} is unknown. Add the file and its"
                    " package to STATIC in tools/site/licences/packages.py."
                )
            names |= owners
    return map(_installed, sorted(names))


def _plotly(site: Path) -> Iterator[Package]:
    listed = json.loads((HERE / "plotly.json").read_bytes())
    packages = [Package(*it, text) for text, group in listed for it in group]
    for file in site.glob("_static/plotly-*.min.js"):
        if file.name != f"plotly-{packages[0].version}.min.js":
            raise SystemExit(
                f"The licences for {file.name} are missing. To get them, run:"
                " build/site-env/bin/python -m tools.site.licences.plotly"
            )
        yield from packages
