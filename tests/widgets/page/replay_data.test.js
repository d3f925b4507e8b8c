import assert from "node:assert/strict";
import { test } from "node:test";
import { applyPatch, countUpTo, ReplayData, sums } from "../../../widgets/page/replay_data.js";

test("sums adds up differences", () => {
  assert.deepEqual(sums([3, 0, 4]), [3, 3, 7]);
});

test("countUpTo counts the numbers up to a limit", () => {
  const numbers = [1, 3, 3, 8];
  assert.deepEqual(
    [0, 1, 3, 7, 8, 9].map((limit) => countUpTo(numbers, limit)),
    [0, 1, 3, 3, 4, 4],
  );
});

test("a patch replaces what changed and shares the rest", () => {
  const old = { a: { x: 1 }, b: [{ c: 1 }, { c: 2 }] };
  const state = applyPatch(old, { b: { 1: { c: [5] } } });
  assert.deepEqual(state, { a: { x: 1 }, b: [{ c: 1 }, { c: 5 }] });
  assert.equal(state.a, old.a);
  assert.equal(state.b[0], old.b[0]);
});

test("a moment has the latest narration before it, and the next and previous are found", () => {
  const narrations = [0, 10, 25].map((at_ms) => ({
    at_ms,
    text: `at ${at_ms}`,
    servers: [],
    entry: 0,
    step_only: at_ms === 10,
  }));
  const empty = { id: [], n: [], at: [], kind: [], message: [], durations: [] };
  const run = /** @type {any} */ ({
    narrations,
    at: [],
    kinds: [],
    messages: empty,
    drops: empty,
    lines: empty,
    end: 30_000,
  });
  const data = new ReplayData(run);
  const told = [0, 9_999, 10_000, 10_001, 30_000].map((now) => data.narrationAt(now).text);
  assert.deepEqual(told, ["at 0", "at 0", "at 10", "at 0", "at 25"]);
  const forward = [0, 10_000, 25_000].map((now) => data.nextNarration(now, true));
  assert.deepEqual(forward, [10_000, 25_000, 25_000]);
  const back = [0, 10_000, 30_000].map((now) => data.nextNarration(now, false));
  assert.deepEqual(back, [0, 0, 25_000]);
});
