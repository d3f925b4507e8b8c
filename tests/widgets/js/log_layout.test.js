import assert from "node:assert/strict";
import { test } from "node:test";
import { LogLayout } from "../../../widgets/views/log/log_layout.js";

/** @type {any} A monospaced font. */
const text = { measure: (words) => 6 * words.length };

/** Equal logs, all of which the kernel has sent. @returns {any} */
function layoutOf({ cell, kind = "command", end, size = 5, width, height = 170, ...wanted }) {
  const entry = { term: 6, cell, line: cell, kind };
  const ids = Array.from({ length: size }, (_, place) => `S${place + 1}`);
  /** @type {any} Only what the layout reads. */
  const state = {
    begin: 1,
    first: 1,
    last: end,
    end,
    is_figure: true,
    entries: [entry],
    notes: [],
    servers: ids.map((id) => ({ id, alive: true, place: "voter" })),
    cells: Object.fromEntries(ids.map((id) => [id, Array(end).fill(0)])),
  };
  const defaults = { title: "Logs", showsProgress: false, cursor: end, keepsList: false };
  return new LogLayout(state, { width, height, text }, { ...defaults, ...wanted });
}

test("the logs fit every box, and the cursor has a column and a line", () => {
  for (const end of [1, 4, 30, 1200])
    for (let size = 1; size <= 9; size++)
      for (let width = 230; width < 900; width += 67)
        for (const cursor of [1, Math.ceil(end / 2), end]) {
          const cell = ["inventory/sku-4411=", "120"];
          const layout = layoutOf({ cell, end, size, width, cursor, showsProgress: true });
          const used = layout.columns.reduce((sum, column) => sum + column.width, 0);
          assert.ok(used <= layout.room && layout.rowHeight >= 12);
          assert.ok(layout.columns.some(({ index }) => index === cursor));
          if (layout.hasList)
            assert.ok(layout.lines(cursor, 200).some((it) => it.index === cursor));
          else assert.equal(layout.columns.length, end);
        }
});

test("a larger box shows no fewer indexes and lines", () => {
  let before = { columns: [], listRows: 0 };
  for (let step = 0; step < 300; step++) {
    const layout = layoutOf({ cell: ["x=", "1"], end: 99, width: 300 + step, height: 120 + step });
    assert.ok(layout.columns.length >= before.columns.length && layout.listRows >= before.listRows);
    before = layout;
  }
});

test("the twelve indexes of Figure 7 fit beside matchIndex in a docked lab", () => {
  const figure = { cell: ["x10=", "6"], kind: "filler", end: 12, size: 7 };
  const layout = layoutOf({ ...figure, width: 330, showsProgress: true });
  assert.deepEqual([layout.columns.length, layout.hasList], [12, false]);
});

test("commands are in the cells only if all of them fit, and if there was no list before", () => {
  const short = { cell: ["x=", "1"], end: 5, width: 360 };
  assert.ok(!layoutOf(short).hasList);
  assert.ok(layoutOf({ ...short, end: 15 }).hasList);
  assert.ok(layoutOf({ ...short, keepsList: true }).hasList);
});
