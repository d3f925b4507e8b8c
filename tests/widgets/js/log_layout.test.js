import assert from "node:assert/strict";
import { test } from "node:test";
import { LogLayout } from "../../../widgets/views/log/log_layout.js";

/** @type {any} A monospaced font. */
const text = {
  measure: (words) => 6 * words.length,
  fit: (words, width) => (6 * words.length <= width ? words : `${words.slice(0, width / 6 - 1)}…`),
};

/** @returns {any} */
function layoutOf({ entry, ranked, size, width, snapshot = null, showsProgress = false }) {
  const server = { alive: true, place: "voter", snapshot, cells: ranked.map(() => 0) };
  const servers = Array(size).fill(server);
  /** @type {any} Only what the layout reads. */
  const state = { begin: 1, end: ranked[0], ranked, entries: [entry], servers, is_figure: true };
  return new LogLayout(
    state,
    { width, height: 170, text },
    { ranked, title: "Logs", showsProgress },
  );
}

test("the logs fit every box, and only a user's data is shortened", () => {
  const entries = [
    [1, "k".repeat(40), "v".repeat(40), "", "command"],
    [12, "voters 1–3→3–5", "learners 6 7", "", "configuration"],
    [3, "new client", "", "", "session"],
  ];
  const ranked = [1200, 1003, 1004, 1199];
  for (const entry of entries)
    for (let size = 1; size <= 9; size++)
      for (let width = 230; width < 900; width += 37) {
        const layout = layoutOf({ entry, ranked, size, width, snapshot: {}, showsProgress: true });
        const widths = layout.columns.map((column) => column.width ?? layout.fixed[column]);
        assert.ok(widths.reduce((sum, one) => sum + one) <= width);
        assert.ok(Math.min(...widths) >= 17 && layout.rowHeight >= 15);
        const lines = layout.lines(entry, widths.at(-1)).join("");
        assert.ok(text.measure(lines) <= widths.at(-1) * (layout.isStacked ? 2 : 1));
        assert.ok(entry[4] === "command" || !lines.includes("…"));
      }
});

test("the twelve indexes of Figure 7 fit beside matchIndex in a docked lab", () => {
  const ranked = Array.from({ length: 12 }, (_, place) => 12 - place);
  const entry = [6, "x10", "6", "", "filler"];
  const { columns } = layoutOf({ entry, ranked, size: 7, width: 330, showsProgress: true });
  assert.equal(columns.filter((column) => column.isFold === false).length, 12);
});

test("entries on which the logs agree are folded before any is shortened", () => {
  const ranked = [10, 9, 8, 7, 6, 5];
  for (const value of ["bob", "arrived-44", "alice carol 250"])
    for (let size = 1; size <= 9; size++)
      for (let width = 260; width < 900; width += 37) {
        const entry = [1, "TRANSFER", value, "", "command"];
        const layout = layoutOf({ entry, ranked, size, width });
        for (const column of layout.columns.filter(({ isFold }) => isFold === false))
          assert.deepEqual(layout.lines(entry, column.width), ["TRANSFER", value]);
      }
});
