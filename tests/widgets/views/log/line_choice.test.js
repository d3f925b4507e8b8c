// The list keeps the entries that are overwritten or repeated, whatever their lengths and its size.

import assert from "node:assert/strict";
import { test } from "node:test";
import { clip } from "../../../../widgets/js/text_fitter.js";
import { arrange, LogLayout } from "../../../../widgets/views/log/log_layout.js";
import { LogLines } from "../../../../widgets/views/log/log_lines.js";

const DOOMED = "will be overwritten";
/** @type {any} A monospaced font. */
const text = {
  measure: (words) => 6 * words.length,
  fit: (words, width) => clip(words, (it) => 6 * it.length <= width),
};

/** A seeded source of whole numbers from `low` to `high`. */
function numbersOf(seed) {
  let state = seed;
  return (low, high) => {
    state = (state * 48271) % 2147483647;
    return low + (state % (high - low + 1));
  };
}

/** S1 has a tail of an old term. The others have later entries, some of which repeat requests. */
function randomList(seed) {
  const between = numbersOf(7919 * seed);
  const ids = Array.from({ length: between(3, 9) }, (_, place) => `S${place + 1}`);
  const [shared, tail, later] = [between(1, 30), between(1, 7), between(1, 10)];
  const entries = [];
  const append = (term, request) => {
    const line = ["SET flags/search ", "v".repeat([1, 20, 90][between(0, 2)])];
    return entries.push({ term, line, kind: "command", request, at_ms: entries.length }) - 1;
  };
  const common = Array.from({ length: shared }, (_, place) => append(1, `C1 ${place}`));
  const old = Array.from({ length: tail }, (_, place) => append(1, `C2 ${place}`));
  const fresh = Array.from({ length: later }, (_, place) =>
    append(2, between(0, 2) ? `C3 ${place}` : `C2 ${place}`),
  );
  const end = shared + Math.max(tail, later);
  const note = { holders: ["S1"], fate: DOOMED, text: `S1: ${DOOMED}`, short_texts: [DOOMED] };
  const tailOf = (id) => (id === "S1" ? old : fresh);
  /** @type {any} Only what the layout reads. */
  const state = {
    begin: 1,
    first: 1,
    last: end,
    end,
    newest: shared + later,
    first_conflicts: [shared + 1],
    entries,
    notes: [{ ...note, first: shared + 1, last: shared + tail }],
    servers: ids.map((id) => ({ id, alive: true, place: "voter" })),
    cells: Object.fromEntries(ids.map((id) => [id, [...common, ...tailOf(id)]])),
  };
  const box = { width: between(300, 900), height: between(170, 400), text };
  const layout = new LogLayout(state, box, { title: "Logs", showsProgress: false });
  arrange([layout], state.newest, true);
  const logLines = new LogLines(layout);
  const inView = layout.columns.flatMap(({ index }) => layout.linesAt(index));
  return { layout, logLines, inView, lines: logLines.around(state.newest) };
}

const SEEDS = Array.from({ length: 400 }, (_, place) => place + 1);

test("an overwritten entry is listed with its reason before any ordinary one, or is counted", () => {
  for (const seed of SEEDS) {
    const { layout, logLines, inView, lines } = randomList(seed);
    const doomed = inView.filter(({ fate }) => fate === DOOMED);
    const listed = lines.filter(({ fate }) => fate === DOOMED);
    for (const { parts } of listed) assert.match(parts[2].join(""), /will be overwritten$/);
    const missing = doomed.length - listed.length;
    // Each needs a row and one for its retry, and the newest index may have two entries.
    assert.ok(!missing || layout.listRows < 2 * listed.length + 4, `seed ${seed}`);
    const [, count = 0] = logLines.omission(lines).match(/^(\d+) more will be overwritten/) ?? [];
    assert.equal(Number(count), missing, `seed ${seed}`);
  }
});

test("a retry is listed or counted, and names only an entry that is listed", () => {
  for (const seed of SEEDS) {
    const { layout, logLines, lines } = randomList(seed);
    const isListed = ({ entry }) => lines.some((line) => line.entry === entry);
    assert.ok(
      layout.retries.every(isListed) || /overwritten|repeat/.test(logLines.omission(lines)),
    );
    for (const cursor of [layout.state.newest, layout.state.newest - 1]) {
      const shown = logLines.around(cursor);
      for (const { parts, entry } of shown) {
        const [, index] = parts[2].join("").match(/retry of #(\d+)/) ?? [];
        const isOriginal = (it) => it.index === Number(index) && it.entry.request === entry.request;
        assert.ok(!index || shown.some((it) => it.entry !== entry && isOriginal(it)));
      }
    }
  }
});

test("unusual entries never make the list shorter, and it has the newest entry", () => {
  for (const seed of SEEDS) {
    const { layout, logLines, lines } = randomList(seed);
    assert.ok(lines.some(({ index }) => index === layout.state.newest));
    if (lines.every(({ index }) => index === layout.state.newest)) continue; // It may scroll.
    const usedRows = lines.reduce((total, { rows }) => total + rows, 0);
    assert.ok(usedRows <= layout.listRows, `seed ${seed}`);
    const conflicts = lines.filter(({ index }) => logLines.at(index).length > 1);
    const isWhole = (line) => line.parts[1].join("") !== "";
    if (conflicts.length && conflicts.every(isWhole)) continue; // They are not cut for others.
    let [rows, count] = [0, 0];
    for (let index = layout.state.newest; index >= 1; index--)
      for (const line of logLines.at(index).toReversed()) {
        if (rows < layout.listRows) count += 1;
        rows += logLines.rowsOf([line]);
      }
    assert.ok(lines.length >= count, `seed ${seed}`);
  }
});
