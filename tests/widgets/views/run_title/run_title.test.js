import assert from "node:assert/strict";
import { test } from "node:test";
import { titles } from "../../../../widgets/views/run_title/run_title.js";

test("a short title is the beginning of the run's name", () => {
  const name = "without: crash S1";
  assert.deepEqual(titles({ name, end: "" }), [name, "without: crash…", "without…"]);
});

test("the name is shortened before the run's end is left out", () => {
  const hasEnd = titles({ name: "Split vote", end: "ends" }).map((title) => title.endsWith("ends"));
  assert.deepEqual(hasEnd, [true, true, false, false]);
});
