import assert from "node:assert/strict";
import { test } from "node:test";
import { speedText } from "../../../../widgets/views/playback/speed.js";

test("a speed is the simulated time in one second", () => {
  const speeds = [1 / 1000, 1 / 300, 1 / 30, 0.4, 1, 2.5, 10];
  assert.deepEqual(speeds.map(speedText), [
    "1 ms/s",
    "3.3 ms/s",
    "33 ms/s",
    "400 ms/s",
    "1 s/s",
    "2.5 s/s",
    "10 s/s",
  ]);
});
