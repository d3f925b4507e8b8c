import assert from "node:assert/strict";
import { test } from "node:test";
import { causesOf, coneOf, effectsOf } from "../../../../widgets/views/space_time/causality.js";

/** As much of a message as these functions use. @returns {any} */
const flown = (id, source, target, sent_at, ended_at, lost = "") => ({
  id,
  source,
  target,
  sent_at,
  ended_at,
  lost,
  sent_ms: sent_at,
  end_ms: ended_at ?? 99,
});

// A → B → C, then C → D. Message 4 comes too late to be a cause, and 5 leaves C before message 2
// arrives there.
const MESSAGES = [
  flown(1, "A", "B", 0, 2),
  flown(2, "B", "C", 3, 6),
  flown(3, "C", "D", 7, 9),
  flown(4, "A", "B", 1, 4),
  flown(5, "C", "A", 5, 8),
];

test("causes are what arrived before, and effects what was sent after", () => {
  const { causes, effects } = coneOf(MESSAGES, MESSAGES[1]);
  assert.deepEqual([...causes.messages], [1]);
  assert.deepEqual([...effects.messages], [3]);
  assert.deepEqual(causes.reach.get("A"), { position: 0, at_ms: 0 });
  assert.deepEqual(effects.reach.get("D"), { position: 9, at_ms: 9 });
});

test("an event has causes and effects of its own", () => {
  assert.deepEqual([...causesOf(MESSAGES, "D", { position: 10, at_ms: 10 }).messages], [3, 2, 1]);
  assert.deepEqual([...effectsOf(MESSAGES, "A", { position: 0.5, at_ms: 0.5 }).messages], [4]);
});

test("a message that never arrives has no effects", () => {
  const lost = flown(1, "A", "B", 0, 2, "lost");
  assert.equal(coneOf([lost, MESSAGES[1]], lost).effects.messages.size, 0);
  const flying = flown(1, "A", "B", 0, null);
  assert.equal(coneOf([flying, MESSAGES[1]], flying).effects.messages.size, 0);
});
