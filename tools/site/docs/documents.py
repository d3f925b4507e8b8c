"""The Markdown files, and a page for each other file or folder that a page links to."""

import os
import re
import shutil
from pathlib import Path

from tools.site.downloads import offer_in
from tools.site.paths import ROOT, tracked

DOCUMENTS = ("*.md", "docs/**/*.md", "labs/README.md", "tests/transcripts/README.md")
LANGUAGES = {".py": "python", ".go": "go", ".json": "json", ".toml": "toml", ".yml": "yaml"}
UNLISTED = "---\norphan: true\nnosearch: true\n---\n"


def write(sources: Path) -> None:
    shutil.copytree(ROOT / "docs" / "pictures", sources / "docs" / "pictures")
    for file in tracked(*DOCUMENTS):
        save(sources / file.relative_to(ROOT), file.read_text(encoding="utf-8"))
    readme = sources / "README.md"
    save(readme, offer_in(readme.read_text(encoding="utf-8")))


def save(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")


def download_link(file: Path, sources: Path) -> str:
    path = Path(os.path.relpath(file, sources)).as_posix()
    return f"{{download}}`Download {file.name} </{path}>`"


def write_linked_files(sources: Path) -> None:
    """A link to `raftcore/server.py` finds the page of that name. Sphinx reports missing ones."""
    for page in [*sources.rglob("*.md"), *sources.rglob("*.ipynb")]:
        for target in re.findall(r"\]\(([\w./-]+)[)#]", page.read_text(encoding="utf-8")):
            path = (ROOT / page.parent.relative_to(sources) / target).resolve()
            if path.exists():
                _write_page_of(path, sources)


def _write_page_of(path: Path, sources: Path) -> None:
    name = path.relative_to(ROOT).as_posix()
    page = sources / f"{name}.md"
    if page.exists() or (sources / name).is_file():
        return
    if path.is_dir():
        files = sorted(file for file in path.iterdir() if file.suffix in LANGUAGES)
        body = "\n".join(f"- [`{file.name}`]({path.name}/{file.name})" for file in files)
        for file in files:
            _write_page_of(file, sources)
    else:
        language = LANGUAGES.get(path.suffix, "text")
        code = path.read_text(encoding="utf-8")
        body = f"{download_link(path, sources)}\n\n``````{language}\n{code}``````"
    save(page, f"{UNLISTED}# `{name}`\n\n{body}\n")
