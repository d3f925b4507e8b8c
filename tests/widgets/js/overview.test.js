import assert from "node:assert/strict";
import { test } from "node:test";
import { momentText, nearestMark } from "../../../widgets/views/playback/overview.js";
import { roomFor } from "../../../widgets/views/timeline/time_window.js";

/** @type {OverviewState} */
const overview = {
  omitted: [],
  terms: [
    [0, 0],
    [100, 1],
    [480, 2],
    [600, 3],
  ],
  periods: [
    [120, 485, "S1", 1],
    [490, null, "S2", 2],
  ],
  marks: [
    [500, "fault", "crash S1"],
    [900, "violation", "Election Safety is violated"],
  ],
};

test("a moment is described by who can commit, or by a mark beside it", () => {
  assert.deepEqual(
    [50, 200, 495, 502, 880].map((ms) => momentText(overview, ms, 5)),
    [
      "50 ms: no leader has a majority",
      "200 ms: S1 leads term 1",
      "500 ms: crash S1",
      "500 ms: crash S1",
      "880 ms: S2 leads term 2",
    ],
  );
  assert.equal(momentText(overview, 494, 5), "494 ms: S2 leads term 2");
});

test("a run without marks has none beside any moment", () => {
  assert.equal(nearestMark({ ...overview, marks: [] }, 500, 1000), undefined);
});

test("the room for a growing run changes rarely, and holds the run", () => {
  assert.deepEqual([1000, 2000, 2001].map(roomFor), [1000, 2000, 2500]);
  assert.equal(roomFor(1001), roomFor(1250));
  for (let end = 1; end < 1e7; end *= 1.7)
    assert.ok(roomFor(end) >= end && (end < 100 || roomFor(end) <= 1.29 * end));
});

test("a time whose leaders were left out is not said to have none", () => {
  /** @type {OverviewState} */
  const thinned = { terms: [], periods: [], marks: [], omitted: [[100, 200]] };
  assert.doesNotMatch(momentText(thinned, 150, 1), /no leader/);
  assert.match(momentText(thinned, 200, 1), /no leader/);
});
