import assert from "node:assert/strict";
import { test } from "node:test";
import {
  indexRange,
  placeLanes,
  stepPath,
  stepsBetween,
} from "../../../../widgets/views/commit_plot/plot_geometry.js";
import {
  endLabels,
  placeBars,
  placeKey,
  placeLabels,
  ROW_PX,
} from "../../../../widgets/views/commit_plot/plot_labels.js";
import { TimeAxis } from "../../../../widgets/views/commit_plot/time_axis.js";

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
  assert.equal(stepPath(STEPS, 50, same, same), "M0 0H10V2H20M30 0H40V7H50");
});

test("the area below a line rises from the floor, and has the line's gaps", () => {
  assert.equal(stepPath(STEPS, 50, same, same, 9), "M0 9V0H10V2H20V9M30 9V0H40V7H50V9");
});

test("a window begins with the step before it, and its axis covers only its own steps", () => {
  assert.deepEqual(stepsBetween(STEPS, 15, 35), STEPS.slice(1, 4));
  assert.deepEqual(indexRange([STEPS], 2000, 3000), [7, 10]);
});

test("a restarted or new server never stretches the axis, not even as it leaves the plot", () => {
  /** @type {(typeof STEPS)[]} */
  const lines = [
    [[0, 90]],
    [
      [0, 90],
      [3000, null],
      [3100, 0],
      [3200, 40],
      [3300, 90],
    ],
    [
      [4000, 0],
      [4100, 90],
    ],
  ];
  for (let begin = 2000; begin < 6000; begin += 10)
    assert.deepEqual(indexRange(lines, begin, 9000), [90, 93]);
});

/** @param {number[]} indexes Those of S1, S2 and so on. Index 100 is at the top. */
function labelsOf(...indexes) {
  const commits = Object.fromEntries(indexes.map((index, place) => [`S${place + 1}`, index]));
  const rows = placeLabels(endLabels(commits, indexes.length), (index) => 100 - index, 100);
  return Object.fromEntries(rows.map(({ number, names, y }) => [[number, ...names].join(" "), y]));
}

test("servers with the same commit index share a label, which begins at their line", () => {
  assert.deepEqual(labelsOf(30, 70, 30, 30), { "70 S2": 30, "30 S1 S3": 70, " S4": 70 + ROW_PX });
});

test("a label wraps upwards or loses its names rather than reach another line", () => {
  assert.deepEqual(labelsOf(70, 70, 70, 59), { "70 S1 S2": 19, " S3": 30, "59 S4": 41 });
  assert.deepEqual(labelsOf(90, 90, 90, 79), { "90 others": 10, "79 S4": 21 });
  assert.deepEqual(labelsOf(90, 89, 88, 77), { "88–90": 10, "77 S4": 23 });
});

test("labels of close lines neither overlap nor leave the plot", () => {
  const places = Object.values(labelsOf(1, 2, 3, 4, 5, 6, 7, 8, 9));
  assert.deepEqual(
    places,
    Array.from({ length: 9 }, (_, place) => 100 - (8.5 - place) * ROW_PX),
  );
});

/** @param {number} begin_ms @param {number} end_ms @returns {LanePeriod} */
function down(begin_ms, end_ms) {
  return { kind: "down", begin_ms, end_ms, labels: ["down"], term: null, is_timed: true };
}

test("a bar has the longest label that fits, or one that points at it, or a mark", () => {
  const time = new TimeAxis([], 3000, 12_000);
  time.width = 300;
  const periods = [down(100, 1100), down(1200, 1300), down(1400, 1700), down(2500, 2600)];
  const bars = placeBars(periods, time, (text) => 6 * text.length);
  assert.deepEqual(
    bars.map(({ label }) => label),
    ["down for 1.0 s", "✕", "down", "goes down ▸"],
  );
  assert.ok(bars[3].labelX + 36 < bars[3].left);
});

test("no label says that a server leads beside the time in which it does", () => {
  const time = new TimeAxis([], 3000, 12_000);
  time.width = 300;
  for (let begin = 0; begin < 3000; begin += 100) {
    /** @type {LanePeriod} */
    const period = { ...down(begin, begin + 100), kind: "leads", labels: ["leads"] };
    const [{ label }] = placeBars([period], time, (text) => 6 * text.length);
    assert.ok(label && !label.includes("leads"), label);
  }
});

test("each kind of bar is named in its lane or else in the key, however short the bars are", () => {
  const time = new TimeAxis([], 3000, 12_000);
  time.width = 170;
  const measure = (text) => 6 * text.length;
  /** @type {LanePeriod["kind"][]} */
  const kinds = ["created", "link", "leads", "fault", "cut", "paused", "down"];
  for (const length of [20, 100, 300, 600, 1500]) {
    const periods = Array.from({ length: 3000 / length }, (_, place) => {
      const kind = kinds[place % kinds.length];
      return { ...down(place * length, (place + 1) * length), kind, labels: [kind] };
    });
    const bars = placeBars(periods, time, measure);
    const key = placeKey(bars, time.width, measure).flat();
    for (const { kind } of periods) {
      const namesKind = ({ label }) => label.includes(kind);
      assert.notEqual(bars.some(namesKind), key.some(namesKind), `${kind}, ${length} ms`);
    }
    assert.ok(key.every(({ label, labelX }) => labelX + measure(label) <= time.width));
  }
});

test("lanes leave room for the lines, and those that are left out are named", () => {
  const lanes = [1, 2, 3, 4, 5, 6, 7].map((number) => ({
    servers: [`S${number}`],
    periods: [],
    bars: [down(0, number)],
  }));
  const { top, hiddenServers } = placeLanes(lanes, 160, 10, "S1");
  assert.ok(top >= 80);
  assert.deepEqual(hiddenServers, ["S2", "S3", "S4"]);
});

test("the axis cuts the same time as the example in time_axis.py", () => {
  const axis = new TimeAxis([[2000, null]], 60_000, 12_000);
  assert.deepEqual([axis.begin, axis.cuts, axis.x(2250)], [0, [[3250, 58_750]], 0.5]);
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
    const axis = new TimeAxis(quiet, end, 12_000);
    axis.width = 170;
    assert.equal(axis.x(end), 170);
    assert.ok(end === 4050 || Math.abs(axis.x(4050) - previousX) < 2);
    previousX = axis.x(4050);
    const labels = axis.labels(20);
    assert.ok(labels.length >= 2);
    for (const { x, text } of labels.slice(0, -1))
      assert.equal(axis.x(1000 * Number.parseFloat(text)), x);
    assert.equal(axis.x(axis.ms(100)).toFixed(1), "100.0");
  }
});
