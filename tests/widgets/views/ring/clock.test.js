import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClock } from "../../../../widgets/views/ring/clock.js";

const playing = { now_ms: 100, speed: 0.1, playing: true, discontinuity: 0 };

// The shown time stays within 100 ms of real time from the latest state.
const isNear = (shown, now_ms) => Math.abs(shown - now_ms) <= 100 * playing.speed;

test("the first state sets the shown time", () => {
  const clock = makeClock();
  assert.equal(clock.absorb(playing, 0), false);
  assert.ok(isNear(clock.tick(16), 100));
});

test("between states the shown time runs on, at the speed of the simulation", () => {
  const clock = makeClock();
  clock.absorb(playing, 0);
  const times = Array.from({ length: 20 }, (_, frame) => clock.tick(16 * frame));
  assert.ok(times.at(-1) > 100 && times.at(-1) < 120);
});

test("a paused clock settles on the state's time", () => {
  const clock = makeClock();
  clock.absorb(playing, 0);
  clock.absorb({ ...playing, now_ms: 105, playing: false }, 100);
  for (let now = 100; now < 3000; now += 16) clock.tick(now);
  assert.equal(clock.isSettled(), true);
  assert.equal(clock.tick(3000), 105);
});

test("a discontinuity, an earlier time and a leap ahead are jumps", () => {
  const changes = [{ discontinuity: 1 }, { now_ms: 50 }, { now_ms: 900 }];
  for (const change of changes) {
    const clock = makeClock();
    clock.absorb(playing, 0);
    assert.equal(clock.absorb({ ...playing, ...change }, 100), true);
    assert.ok(isNear(clock.tick(116), change.now_ms ?? 100));
  }
});

test("the shown time moves evenly also when a slow browser gets two states a second", () => {
  const clock = makeClock();
  const steps = [];
  for (let now = 0; now < 10_000; now += 20) {
    if (now % 500 === 0) clock.absorb({ ...playing, now_ms: now * playing.speed }, now);
    const before = clock.shown();
    steps.push(clock.tick(now) - before);
  }
  for (const step of steps.slice(-50)) assert.ok(Math.abs(step - 20 * playing.speed) < 0.1);
});
