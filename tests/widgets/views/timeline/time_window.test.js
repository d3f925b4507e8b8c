import assert from "node:assert/strict";
import { test } from "node:test";
import { TimeWindow } from "../../../../widgets/views/timeline/time_window.js";

const windowOf = (begin, span) => Object.assign(new TimeWindow(), { begin, span, width: 1000 });

test("a moment that leaves the window moves it, and one within does not", () => {
  const time = windowOf(0, 1000);
  time.follow(900, 0.9, 0);
  assert.equal(time.begin, 0);
  time.follow(1100, 0.9, 0);
  assert.equal(time.begin, 200);
});

test("zooming keeps the moment at its place", () => {
  const time = windowOf(1000, 2000);
  time.zoom(0.5, 250, 0, 5000);
  assert.deepEqual([time.span, time.ms(250)], [1000, 1500]);
});

test("zoom and pan stay within the run", () => {
  const time = windowOf(0, 1000);
  time.zoom(100, 500, 0, 5000);
  assert.deepEqual([time.begin, time.span], [0, 5000]);
  time.moveTo(9000, 0, 5000);
  assert.equal(time.begin, 4500);
  time.moveTo(-100, 0, 5000);
  assert.equal(time.begin, 0);
});

test("zooming out ends with the whole run, from any window and anchor", () => {
  for (const begin of [0, 2000, 4500]) {
    for (const x of [0, 600, 1000]) {
      const time = windowOf(begin, 1000);
      for (let click = 0; click < 5; click++) time.zoom(2, x, 0, 5000);
      assert.ok(time.shows(0) && time.shows(5000), `from ${begin} ms, at ${x} px`);
    }
  }
});

test("ticks are round and do not crowd", () => {
  assert.deepEqual(
    windowOf(0, 1000).ticks(1),
    [0, 100, 200, 300, 400, 500, 600, 700, 800, 900, 1000],
  );
  assert.deepEqual(windowOf(12.3, 4).ticks(1), [12.5, 13, 13.5, 14, 14.5, 15, 15.5, 16]);
});
