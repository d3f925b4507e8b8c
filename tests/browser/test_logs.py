"""The lab chooses the same lines and notes as the pictures, and its logs are calm in motion."""

import json
from collections.abc import Iterator
from itertools import combinations, groupby, pairwise
from pathlib import Path
from random import Random

import pytest
from playwright.sync_api import Browser, Page

import widgets
from raftcore import Cluster
from widgets.view_data.shapes import Space
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_picture import LogPictureLayout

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
    const list = new LogLines(layout);
    const lines = list.around(state.newest);
    return {
        lines: lines.map((it) => [it.index, it.holders, it.fate, it.note]),
        omission: list.omission(lines),
        rows: state.servers.map((server) => layout.rowNotes(server)),
    };
}"""
SIZES_IN_EACH_FRAME = """async (json) => {
    const { arrange, LogLayout } = await import("/views/log/log_layout.js");
    const { TextFitter } = await import("/js/text_fitter.js");
    const box = { width: 358, height: 180, text: new TextFitter("sans-serif", 11) };
    let previous = [];
    let keptGutter = 0;
    return JSON.parse(json).map((state) => {
        const layout = new LogLayout(state, box, { title: "Logs", keptGutter });
        keptGutter = layout.gutter;
        arrange([layout], state.newest, true, previous);
        previous = layout.columns;
        const { fixed, columns, labelStep, rowHeight, listRows, lineHead } = layout;
        return JSON.stringify([fixed, columns[0].width, labelStep, rowHeight, listRows, lineHead]);
    });
}"""

CELLS_IN_EACH_FRAME = """async (json) => {
    const { arrange, LogLayout } = await import("/views/log/log_layout.js");
    const { TextFitter } = await import("/js/text_fitter.js");
    const [states, width] = JSON.parse(json);
    const box = { width, height: 180, text: new TextFitter("sans-serif", 11) };
    let previous = [];
    let keptGutter = 0;
    return states.map((state) => {
        const layout = new LogLayout(state, box, { title: "Logs", keptGutter });
        keptGutter = layout.gutter;
        arrange([layout], state.newest, true, previous);
        previous = layout.columns;
        const lefts = {};
        let left = width - layout.room;
        for (const column of layout.columns) {
            lefts[column.index] = left;
            left += column.width;
        }
        return { lefts, showsKeys: layout.showsKeys };
    });
}"""
KEY_OF_CELLS = """async ([cells, isPaused]) => {
    const { LogKey } = await import("/views/log/log_key.js");
    const { TextFitter } = await import("/js/text_fitter.js");
    const key = new LogKey(Object.assign(document.createElement("div"), { innerHTML: cells }));
    const state = { source: "reported", is_paused: isPaused };
    key.update({ state, box: { width: 700 }, text: new TextFitter("sans-serif", 11) }, "");
    return [...key.marks.children].map((part) => part.textContent);
}"""


@pytest.fixture
def modules(browser: Browser) -> Iterator[Page]:
    """A page that can import the views' modules."""
    folder = Path(widgets.__file__).parent
    with browser.new_page() as page:
        page.route("**", lambda it: it.fulfill(path=folder / it.request.url.removeprefix(ORIGIN)))
        page.goto(f"{ORIGIN}package.json")
        yield page


@pytest.mark.parametrize("size", [3, 5, 9])
def test_the_lab_and_a_picture_have_the_same_lines_gaps_and_notes(modules: Page, size: int):
    cluster = Cluster(size=size, seed=size)
    cluster.start_workload(rate=40)
    cluster.run_for(1_500)
    fates = set()
    for step in range(45):
        if step % 15 == 0:
            cluster.heal()
            cluster.run_for(500)
            cluster.partition({cluster.leader}, cluster.followers)
        cluster.run_for(70)
        view = cluster.view
        rows = 3 + step % 5
        layout = LogPictureLayout(view, Space(700, 11, rows))
        room = [log_state(view, None, 50), list(layout.indexes), rows]
        lab = modules.evaluate(CHOICES_OF_LAB, json.dumps(room))
        assert lab["lines"] == [
            [line.index, list(line.holders), line.fate or "", line.note]
            for line in layout.listed_lines
        ]
        assert lab["omission"] == layout.command_list.omission
        servers = view.servers.values()
        assert lab["rows"] == [layout.row_notes(it) for it in servers]
        fates.update(line.fate for line in layout.listed_lines)
    assert "will be overwritten" in fates


@pytest.mark.parametrize("size", [3, 5, 9])
def test_no_size_changes_back_and_forth_in_a_busy_run_with_faults(modules: Page, size: int):
    cluster = Cluster(size=size, seed=size, snapshot_every=30)
    cluster.start_workload(rate=60)
    cluster.run_until(lambda: cluster.servers["S1"].last_index > 20)
    cluster.start_nemesis()
    states = []
    for _ in range(300):
        cluster.run_for(20)
        states.append(log_state(cluster.view))
    frames = modules.evaluate(SIZES_IN_EACH_FRAME, json.dumps(states))
    periods = [sizes for sizes, _ in groupby(frames)]
    # The first snapshot changes sizes, and so does another digit in an index or a term.
    # So do the first long condition of a follower, and the first of a leader.
    assert len(set(periods)) == len(periods) <= 6


def test_the_key_has_the_marks_in_view_while_paused_and_never_changes_in_motion(modules: Page):
    meanings = {
        "data-index": "term",
        "data-commit": "commit index",
        "data-counted": "● confirmed",
        "class=rl-open": "not known to be committed",
        "data-unsynced": "* not synced",
    }
    for marks in (it for count in range(6) for it in combinations(meanings, count)):
        cells = "".join(f"<p {mark}></p>" for mark in marks)
        assert modules.evaluate(KEY_OF_CELLS, [cells, True]) == [meanings[it] for it in marks]
        assert modules.evaluate(KEY_OF_CELLS, [cells, False]) == list(meanings.values())


def count_moves(frames: list[dict]) -> int:
    """How many frames show an index in another place than the frame before."""
    places = [frame["lefts"] for frame in frames]
    return sum(
        any(before[index] != after[index] for index in before.keys() & after.keys())
        for before, after in pairwise(places)
    )


@pytest.mark.parametrize(
    "keys, snapshot_every", [("x id age", 0), ("a b c d e f g h inventory", 30)]
)
def test_keys_move_the_cells_at_most_once_more(modules: Page, keys: str, snapshot_every: int):
    random = Random(keys)
    cluster = Cluster(seed=3, snapshot_every=snapshot_every)
    cluster.client("C1").set("x", 0)
    states = []
    for step in range(160):
        if step % 60 == 10:
            cluster.partition({cluster.leader, "C1"})
        if step % 60 == 35:
            cluster.heal()
        for client in ("C1", "C2"):
            if client not in cluster.view.pending:
                cluster.submit(f"SET {random.choice(keys.split())} {step}", client=client)
        cluster.run_for(30)
        states.append(log_state(cluster.view, None, 70))
    keyless = [
        {**state, "entries": [{**entry, "key": ""} for entry in state["entries"]]}
        for state in states
    ]
    for width in (358, 700):
        frames = modules.evaluate(CELLS_IN_EACH_FRAME, json.dumps([states, width]))
        keyless_frames = modules.evaluate(CELLS_IN_EACH_FRAME, json.dumps([keyless, width]))
        assert count_moves(frames) <= count_moves(keyless_frames) + 1, width
        periods = [shows for shows, _ in groupby(frame["showsKeys"] for frame in frames)]
        assert periods in ([True], [True, False]), width
