"""The documents as web pages, made by Sphinx.

Its sources are collected in a folder with the layout of the repository, so that each relative link
of a Markdown file or a notebook works on the site too.
"""

import gc
import shutil
from pathlib import Path

from sphinx.cmd.build import build_main

from tools.site.docs import documents, front, navigation, notebooks
from tools.site.paths import WORK

HERE = Path(__file__).parent
SOURCES = WORK / "docs" / "sources"
HTML = WORK / "docs" / "html"


def build(folder: Path) -> None:
    """Add the pages to this folder, which may have other parts of the site."""
    gc.set_threshold(100_000)  # or Python spends half of the time looking through Sphinx's trees
    shutil.rmtree(SOURCES.parent, ignore_errors=True)
    shutil.copytree(HERE / "pages", SOURCES)
    documents.write(SOURCES)
    navigation.write(SOURCES)
    notebooks.write(SOURCES, HTML)
    documents.write_linked_files(SOURCES)
    options = ["--quiet", "--fail-on-warning", "--conf-dir", str(HERE)]
    if build_main([*options, "--doctree-dir", str(HTML.parent / "trees"), str(SOURCES), str(HTML)]):
        raise SystemExit("The documents were not built: see the warnings above.")
    front.write(HTML)
    shutil.copytree(HTML, folder, dirs_exist_ok=True)
