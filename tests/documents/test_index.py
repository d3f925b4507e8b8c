"""The index of the documents is complete, since the site's navigation is made from it."""

import re

from helpers.paths import ROOT

from raftcore._support.hidden_files import is_hidden

DOCS = ROOT / "docs"


def test_the_index_links_to_each_document_or_its_folder():
    index = DOCS / "README.md"
    links = re.findall(r"\]\(([^)]+)\)", index.read_text(encoding="utf-8"))
    assert len(links) == len(set(links))
    for file in DOCS.rglob("*.md"):
        page = file.relative_to(DOCS)
        if file != index and not is_hidden(page):
            assert page.as_posix() in links or page.parent.as_posix() in links
