import assert from "node:assert/strict";
import { test } from "node:test";
import { giveHeadStart, inTurn } from "../../../widgets/js/head_start.js";

/** @returns {any} */
function makeModel(module, playing = true) {
  const traits = { module, handled: 0, state: { playing } };
  return { traits, get: (name) => traits[name] };
}

const arrive = (model) => inTurn(model, () => {});

for (const playing of [true, false])
  test(`the answer to a click is painted first, playing: ${playing}`, (context) => {
    context.mock.timers.enable({ apis: ["setTimeout"] });
    context.mock.method(performance, "now", () => 0);
    const [ring, bar, logs] = ["ring", "bar", "logs"].map((name) => makeModel(name, playing));
    const beforeTheClick = arrive(ring);
    giveHeadStart(bar);
    const beforeTheAnswer = arrive(ring);
    const barTurn = arrive(bar);
    bar.traits.handled += 1;
    const [ringTurn, logsTurn] = [ring, logs].map(arrive);

    assert.deepEqual([beforeTheClick(), beforeTheAnswer(), logsTurn()], [false, false, false]);
    assert.deepEqual([barTurn(), ringTurn()], [true, true]);
    assert.equal(logsTurn(), !playing, "only a paused picture is drawn in one frame");
    context.mock.timers.tick(1);
    assert.equal(logsTurn(), true);
  });

test("no state waits long for a kernel that does not answer", (context) => {
  let now = 1000;
  context.mock.method(performance, "now", () => now);
  giveHeadStart(makeModel("bar"));
  const turn = arrive(makeModel("logs"));
  assert.equal(turn(), false);
  now += 200;
  assert.equal(turn(), true);
});
