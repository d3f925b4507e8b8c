"""Given the same columns and rows, the lab and the pictures choose the same entries and marks."""

import json
from pathlib import Path

import pytest
from playwright.sync_api import Browser

import widgets
from raftcore import Cluster
from widgets.models.log_layout import LogLayout
from widgets.models.shapes import Space
from widgets.views.log.log_grid import log_state

ORIGIN = "http://widgets.test/"
CHOICES_OF_LAB = """async (json) => {
    const { LogLayout } = await import("/views/log/log_layout.js");
    const { LogLines } = await import("/views/log/log_lines.js");
    const { TextFitter } = await import("/js/text_fitter.js");
    const [state, indexes, listRows] = JSON.parse(json);
    const box = { width: 700, height: 300, text: new TextFitter("sans-serif", 11) };
    const layout = new LogLayout(state, box, { title: "Logs" });
    const columns = indexes.map((index) => ({ index }));
    Object.assign(layout, { hasList: true, listRows, columns });
    const lines = new LogLines(layout).around(state.newest);
    return {
        lines: lines.map(({ index, holders, fate, note }) => [index, holders, fate, note]),
        rows: state.servers.map((server) => [layout.bandsOf(server), layout.rowNotes(server)]),
    };
}"""


@pytest.mark.parametrize("size", [3, 5, 9])
def test_the_lab_and_a_picture_have_the_same_lines_bands_and_notes(browser: Browser, size: int):
    cluster = Cluster(size=size, seed=size)
    cluster.start_workload(rate=40)
    cluster.run_for(1_500)
    folder = Path(widgets.__file__).parent
    fates = set()
    with browser.new_page() as page:
        page.route("**", lambda it: it.fulfill(path=folder / it.request.url.removeprefix(ORIGIN)))
        page.goto(f"{ORIGIN}package.json")
        for step in range(45):
            if step % 15 == 0:
                cluster.heal()
                cluster.run_for(500)
                cluster.partition({cluster.leader}, cluster.followers)
            cluster.run_for(70)
            view = cluster.view
            layout = LogLayout(view, Space(700, 11, 3 + step % 5))
            room = [log_state(view, None, 50), list(layout.indexes), len(layout.listed_lines)]
            lab = page.evaluate(CHOICES_OF_LAB, json.dumps(room))
            assert lab["lines"] == [
                [line.index, list(line.holders), line.fate or "", line.note]
                for line in layout.listed_lines
            ]
            servers = view.servers.values()
            assert lab["rows"] == [[layout.bands_of(it), layout.row_notes(it)] for it in servers]
            fates.update(line.fate for line in layout.listed_lines)
    assert "will be overwritten" in fates
