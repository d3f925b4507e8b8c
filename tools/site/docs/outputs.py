"""Turns the outputs of an executed notebook into what its page shows."""

import json
from hashlib import sha256
from html import escape
from pathlib import Path

from nbformat import NotebookNode
from nbformat.v4 import new_output
from plotly.offline import get_plotlyjs, get_plotlyjs_version

from tools.site.docs.documents import save
from tools.site.docs.execution import FOR_STUDENTS_TO_SOLVE
from tools.site.paths import ROOT
from tools.site.stills import STILL

FIGURE = "application/vnd.plotly.v1+json"
NEEDS_KERNEL = {"application/vnd.jupyter.widget-view+json", "image/svg+xml"}
"""A widget, and the picture that stands in for it in a saved notebook."""

PLOTLY = f"plotly-{get_plotlyjs_version()}.min.js"
PICTURE = "A still picture of the lab that this cell opens"


def write_plotly(html: Path) -> None:
    save(html / "_static" / PLOTLY, get_plotlyjs())


def prepare(notebook: NotebookNode, file: Path, html: Path) -> None:
    """Replace the outputs, and write their pictures and replays into the built site."""
    root = "../" * len(file.parent.relative_to(ROOT).parts)
    is_predicted = False
    for cell in notebook.cells:
        if cell.cell_type == "markdown":
            is_predicted = "**Predict" in cell.source.rpartition("</details>")[2]
            continue
        stills = []
        figures = []
        results = []
        for output in cell.outputs:
            assert output.output_type != "error", f"{file}: {output.evalue}"
            data = output.get("data", {})
            if STILL in data:
                stills.append(_html(_still(data[STILL], root, html)))
            elif FIGURE in data:
                figures.append(_html(_figure(data[FIGURE])))
            elif file.parent.name not in FOR_STUDENTS_TO_SOLVE:
                results += _results(output)
        cell.outputs = results + stills + figures
        if is_predicted and (results or figures):
            cell.metadata["tags"] = [*cell.metadata.get("tags", []), "hide-output"]


def _results(output: NotebookNode) -> list[NotebookNode]:
    """A printed text, a table or a value, without widgets and warnings."""
    if output.output_type == "stream":
        return [output] if output.name == "stdout" else []
    data = output.data
    if NEEDS_KERNEL & set(data) or "text/plain" not in data:
        return []
    if 'class="dataframe"' in data.get("text/html", ""):
        return [_html(f'<div class="wide" tabindex="0">{data["text/html"]}</div>')]
    return [new_output("stream", name="stdout", text=data["text/plain"] + "\n")]


def _still(still: dict[str, str], root: str, html: Path) -> str:
    def address_of(text: str, suffix: str) -> str:
        path = f"_runs/{sha256(text.encode()).hexdigest()[:16]}{suffix}"
        save(html / path, text)
        return root + path

    if "fragment" in still:
        address = escape(f"{root}lab/{still['fragment']}")
        way = "Open this run in the lab"
    else:
        address = address_of(still["replay"], ".html")
        way = "Watch a replay of this run"
    picture = f'<img alt="{PICTURE}" src="{address_of(still["picture"], ".svg")}">'
    return (
        f'<figure><div class="wide"><a href="{address}">{picture}</a></div>'
        f'<figcaption>{PICTURE}. <a href="{address}">{way}</a>.</figcaption></figure>'
    )


def _figure(figure: dict) -> str:
    """plots.js draws it. Its height is reserved, so that the text does not move then."""
    layout = figure["layout"]
    height = layout.get("height") or layout["template"]["layout"].get("height", 450)
    data = json.dumps(figure, separators=(",", ":")).replace("<", r"\u003c")
    return (
        f'<div class="plot" style="height: {height}px"></div>'
        f'<script type="application/json">{data}</script>'
    )


def _html(text: str) -> NotebookNode:
    return new_output("display_data", {"text/html": text})
