// Every choice of views, in every situation of the grid.

import assert from "node:assert/strict";
import { test } from "node:test";
import { arrange, switchableViews, VIEWS } from "../../../widgets/js/arrangement.js";

const CHOICES = Array.from({ length: 15 }, (_, index) =>
  VIEWS.filter((_, bit) => ((index + 1) >> bit) & 1),
);
const OPTIONS = {
  chosen: CHOICES,
  preferred: [[], ...VIEWS.map((name) => [name]), ["stores", "logs"]],
  panel: [null, "right", "bottom"],
  hasAnswer: [false, true],
  isComparing: [false, true],
  isWide: [false, true],
  isTall: [false, true],
};

/** @type {any[]} */
let situations = [{}];
for (const [name, values] of Object.entries(OPTIONS))
  situations = situations.flatMap((rest) => values.map((value) => ({ ...rest, [name]: value })));

const shown = (situation) => VIEWS.filter((name) => arrange(situation).flat().includes(name));
const DEFAULT = { ...situations[0], chosen: VIEWS };

test("the parts are rectangles that fill the grid", () => {
  for (const situation of situations) {
    const rows = arrange(situation);
    const about = JSON.stringify([situation, rows]);
    assert.ok(
      rows.every((row) => row.length === 2 && row.every(Boolean)),
      about,
    );
    for (const name of new Set(rows.flat())) {
      const ys = [...rows.keys()].filter((y) => rows[y].includes(name));
      const xs = [0, 1].filter((x) => rows.some((row) => row[x] === name));
      const count = rows.flat().filter((cell) => cell === name).length;
      assert.equal(count, (ys[ys.length - 1] - ys[0] + 1) * xs.length, about);
    }
  }
});

test("what is open has a place, beside at least one chosen view and no other", () => {
  for (const situation of situations) {
    const { chosen, panel, hasAnswer, isComparing } = situation;
    const parts = arrange(situation).flat();
    const about = JSON.stringify(situation);
    assert.equal(parts.includes("panel"), panel !== null, about);
    assert.equal(parts.includes("why"), hasAnswer, about);
    assert.equal(parts.includes("."), isComparing && panel !== "right" && !hasAnswer, about);
    assert.ok(shown(situation).length > 0, about);
    assert.ok(
      shown(situation).every((name) => chosen.includes(name)),
      about,
    );
    if (!panel && !hasAnswer && !isComparing) assert.deepEqual(shown(situation), chosen, about);
  }
});

test("asking for a chosen view shows it, unless a wide panel leaves each run only one", () => {
  for (const situation of situations) {
    if (situation.isComparing && situation.panel === "bottom") continue;
    for (const name of situation.chosen)
      assert.ok(
        shown({ ...situation, preferred: [name] }).includes(name),
        JSON.stringify(situation),
      );
  }
});

test("a compared run's title has a button for each chosen view that is not shown", () => {
  for (const situation of situations) {
    if (!situation.isComparing || situation.panel === "bottom") continue;
    const reachable = [...shown(situation), ...switchableViews(situation.chosen)];
    assert.deepEqual(new Set(reachable), new Set(situation.chosen));
    assert.ok(arrange(situation).flat().includes("title"));
  }
});

test("a panel or an answer moves none of the four views that it leaves", () => {
  const all = arrange(DEFAULT);
  for (const change of [{ panel: "right" }, { panel: "bottom" }, { hasAnswer: true }])
    for (const [y, row] of arrange({ ...DEFAULT, ...change }).entries())
      for (const [x, name] of row.entries())
        assert.ok([all[y][x], "panel", "why"].includes(name), JSON.stringify(change));
});
