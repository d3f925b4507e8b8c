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

test("as a run grows, its end moves along the strip without a jump and never back", () => {
  const share = (/** @type {number} */ end) => end / roomFor(end);
  for (let end = 0; end < 1e7; end = end * 1.003 + 1) {
    const move = share(end * 1.003 + 1) - share(end);
    assert.ok(move >= 0 && move < 0.02, `it moves by ${move} at ${end} ms`);
    assert.ok(share(end) <= 1 && (end < 1000 || share(end) > 0.8));
  }
});

test("a time whose leaders were left out is not said to have none", () => {
  /** @type {OverviewState} */
  const thinned = { terms: [], periods: [], marks: [], omitted: [[100, 200]] };
  assert.doesNotMatch(momentText(thinned, 150, 1), /no leader/);
  assert.match(momentText(thinned, 200, 1), /no leader/);
});
