import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { HeldText, VISIBLE_MS } from "../../../../widgets/views/narration/narration.js";

/**
 * @param {number} hold_ms @returns {{ shown: string[], text: HeldText, pass(ms: number): void }}
 */
function held(hold_ms = 1000) {
  let now = 0;
  // mock.timers does not clear timers rightly in Node.js 18, which Debian 12 has
  const timers = new Set();
  mock.method(globalThis, "setTimeout", (run, ms) => {
    const timer = { run, at: now + ms };
    timers.add(timer);
    return timer;
  });
  mock.method(globalThis, "clearTimeout", (timer) => timers.delete(timer));
  mock.method(performance, "now", () => now);
  /** @type {string[]} */
  const shown = [];
  const pass = (/** @type {number} */ ms) => {
    now += ms;
    for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.run();
  };
  return { shown, text: new HeldText(hold_ms, (told) => shown.push(told)), pass };
}

test("while time passes, each text stays for a while, and the latest one follows", () => {
  const { shown, text, pass } = held();
  text.update("a", true);
  pass(300);
  text.update("b", true);
  pass(300);
  text.update("c", true);
  assert.deepEqual(shown, ["a"]);
  pass(400);
  assert.deepEqual(shown, ["a", "c"]);
  mock.reset();
});

test("at the default speed, no step of a write is shown late or left out", () => {
  const { shown, text, pass } = held(VISIBLE_MS);
  for (const step of ["asked", "copied", "committed", "applied"]) {
    text.update(step, true);
    assert.equal(shown.at(-1), step);
    pass(10 * 30); // the fastest message
  }
  mock.reset();
});

test("after a step, the text is shown at once", () => {
  const { shown, text, pass } = held();
  text.update("a", true);
  text.update("b", true);
  text.update("c", false);
  pass(2000);
  assert.deepEqual(shown, ["a", "c"]);
  mock.reset();
});
