"""Fills licences.html with other people's software in the site.

packages.py     finds it, with the help of contents.toml and plotly.json
texts           for packages that come without one, named after the package, its npm scope or its
                licence; the first line says where the text is from

The list is added after Sphinx has run, so it covers all parts and stays out of the search.
"""

from collections import defaultdict
from html import escape
from pathlib import Path

from tools.site.licences.packages import Package, in_site

START = "<!-- list -->"
END = "<!-- end -->"
NAMES_IN_SUMMARY = 3


def write(site: Path) -> None:
    parts = "".join(_part(title, packages) for title, packages in in_site(site).items() if packages)
    if (file := site / "licences.html").exists():  # not if only other parts were built
        page = file.read_text(encoding="utf-8")
        page = page[: page.index(START)] + START + parts + page[page.index(END) :]
        file.write_text(page, encoding="utf-8")


def _part(title: str, packages: list[Package]) -> str:
    groups = defaultdict(list)
    for package in packages:
        groups[package.licence, package.note, *package.text.split()].append(package)
    summary = f"<strong>{title}</strong> ({len(packages)})"
    return _folded(summary, "".join(map(_group, groups.values())))


def _group(packages: list[Package]) -> str:
    """Packages with the same text."""
    first = packages[0]
    names = [escape(f"{package.name} {package.version}".strip()) for package in packages]
    summary = ", ".join(names[:NAMES_IN_SUMMARY])
    paragraphs = ""
    if others := names[NAMES_IN_SUMMARY:]:
        summary += f" and {len(others)} more"
        paragraphs += f"<p>Also: {', '.join(others)}.</p>"
    if first.note:
        paragraphs += f"<p><em>{escape(first.note)}</em></p>"
    return _folded(
        f"{summary}: <strong>{escape(first.licence or 'see the text')}</strong>",
        f"{paragraphs}<pre>{escape(first.text.strip())}</pre>",
    )


def _folded(summary: str, content: str) -> str:
    return f"<details><summary>{summary}</summary>{content}</details>\n"
