import assert from "node:assert/strict";
import { test } from "node:test";
import {
  indexRange,
  laneEdges,
  placeBars,
  placeLabels,
  ROW_PX,
  stepPath,
  stepsBetween,
  timeTicks,
} from "../../../widgets/views/commit_plot/plot_geometry.js";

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
  const labels = placeLabels({ S1: 3, S2: 7, S3: 3 }, (index) => 100 - 10 * index, 0, 100);
  assert.deepEqual(
    labels.map(({ servers, y }) => [servers, y]),
    [
      [["S2"], 30],
      [["S1", "S3"], 70],
    ],
  );
});

test("a label that wraps begins at the height of its line", () => {
  const labels = placeLabels({ S1: 30, S2: 30, S3: 30, S4: 30 }, same, 0, 100);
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
  const places = placeLabels(commits, (index) => 130 - index, 0, 130).map(({ y }) => y);
  assert.deepEqual(
    places,
    places.map((_, place) => 130 - (8 - place) * ROW_PX),
  );
});

test("a fault's label ends before the next bar, and a leader's inside its own", () => {
  const labels = (/** @type {number | null} */ term) => {
    const bar = { labels: ["A longer label", "A longer", "A"], term, leader: null };
    const lane = [0, 15, 80].map((at) => ({ ...bar, begin_ms: at, end_ms: at + 15 }));
    return placeBars(lane, same, 200, 200).map(({ text }) => text);
  };
  assert.deepEqual(labels(null), ["A", "A longer", "A longer label"]);
  assert.deepEqual(labels(1), ["A", "A", "A"]);
});

test("a fault has a label from its first moment on, and none before", () => {
  const lane = [{ begin_ms: 100, end_ms: null, labels: ["S1 crashed"], term: null, leader: null }];
  assert.equal(placeBars(lane, same, 100, 100)[0].text, "S1 crashed");
  assert.equal(placeBars(lane, same, 99, 100)[0].text, "");
});

test("lanes stay within their room", () => {
  for (let count = 1; count < 20; count += 1) assert.ok(laneEdges(count, 70)[count] <= 70);
});

test("a narrow time axis has two labels that keep apart, wherever it begins", () => {
  for (const span of [400, 1000, 2000, 3000, 4000, 5000])
    for (let begin = 0; begin < 30_000; begin += 370) {
      const least = 0.6 * span;
      const [first, second] = timeTicks(begin, begin + span, least);
      assert.ok(begin <= first && first + least <= second && second <= begin + span);
    }
});
