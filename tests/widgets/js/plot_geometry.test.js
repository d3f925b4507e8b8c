import assert from "node:assert/strict";
import { test } from "node:test";
import {
  indexRange,
  placeBars,
  placeLabels,
  ROW_PX,
  shareHeight,
  stepPath,
  stepsBetween,
} from "../../../widgets/views/commit_plot/plot_geometry.js";
import { TimeAxis } from "../../../widgets/views/commit_plot/time_axis.js";

/** @type {[number, number | null][]} */
const STEPS = [
  [0, 0],
  [10, 2],
  [20, null],
  [30, 0],
  [40, 7],
];
const same = (/** @type {number} */ value) => value;

test("a line has a gap while its server is down", () => {
  assert.equal(stepPath(STEPS, 50, same, same), "M0.0 0.0H10.0V2.0H20.0M30.0 0.0H40.0V7.0H50.0");
});

test("a window begins with the step before it, and its axis covers only its own steps", () => {
  assert.deepEqual(stepsBetween(STEPS, 15, 35), STEPS.slice(1, 4));
  assert.deepEqual(indexRange(stepsBetween(STEPS, 45, 50)), [7, 10]);
});

test("servers with the same commit index share a label", () => {
  const labels = placeLabels({ S1: 3, S2: 7, S3: 3 }, 3, (index) => 100 - 10 * index, 0, 100);
  assert.deepEqual(
    labels.map(({ servers, y }) => [servers, y]),
    [
      [["S2"], 30],
      [[], 70],
      [["S1", "S3"], 70 + ROW_PX],
    ],
  );
});

test("a label that wraps begins at the height of its line", () => {
  const labels = placeLabels({ S1: 30, S2: 30, S3: 30, S4: 30 }, 4, same, 0, 100);
  assert.deepEqual(
    labels.map(({ row, y }) => [row, y]),
    [
      [0, 30],
      [1, 30 + ROW_PX],
    ],
  );
});

test("labels of close lines neither overlap nor leave the plot", () => {
  const commits = Object.fromEntries(
    [1, 2, 3, 4, 5, 6, 7, 8, 9].map((number) => [`S${number}`, number]),
  );
  const places = placeLabels(commits, 9, (index) => 130 - index, 0, 130).map(({ y }) => y);
  assert.deepEqual(
    places,
    places.map((_, place) => 130 - (8 - place) * ROW_PX),
  );
});

test("a label stays inside its bar, and wraps only where it may", () => {
  const labels = { "S1 down": 50, "S1\ndown": 30, S1: 15 };
  const bar = { begin_ms: 0, title: "", labels, term: null, leader: null };
  const lanes = [60, 40, 10].map((end_ms) => [{ ...bar, end_ms }]);
  const texts = (/** @type {boolean} */ canWrap) =>
    placeBars(lanes, same, canWrap).map(({ text }) => text);
  assert.deepEqual(texts(true), ["S1 down", "S1\ndown", ""]);
  assert.deepEqual(texts(false), ["S1 down", "S1", ""]);
});

test("leaders and faults take at most a third of the height", () => {
  for (let leaders = 0; leaders <= 9; leaders += 1)
    for (let faults = 0; faults <= 10; faults += 1) {
      const { top, faultRows } = shareHeight(leaders, faults, 180);
      assert.ok(top + faultRows * ROW_PX <= 60);
    }
});

test("the axis cuts the same time as the example in commit_time.py", () => {
  const axis = new TimeAxis([[2000, null]], 60_000, 5000);
  assert.deepEqual([axis.begin, axis.cuts, axis.x(1500)], [0, [[2700, 59_700]], 0.5]);
});

test("in motion the axis never jumps, ends at the moment, and has two true labels", () => {
  /** @type {CommitLinesState["quiet"]} */
  const quiet = [
    [500, 4000],
    [4100, 5200],
    [6000, 15_000],
    [22_000, null],
  ];
  let previousX = 0;
  for (let end = 4050; end < 30_000; end += 10) {
    const axis = new TimeAxis(quiet, end, 5000);
    axis.width = 170;
    assert.equal(axis.x(end), 170);
    assert.ok(end === 4050 || Math.abs(axis.x(4050) - previousX) < 2);
    previousX = axis.x(4050);
    const labels = axis.labels(20);
    assert.ok(labels.length >= 2);
    for (const { x, text } of labels.slice(0, -1))
      assert.equal(axis.x(1000 * Number.parseFloat(text.replace("…", ""))), x);
    assert.equal(axis.x(axis.ms(100)), 100);
  }
});
