import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { canDraw, followState } from "../../../widgets/js/kernel_model.js";

/** @returns {any} */
const modelOf = (traits) => Object.assign(new EventEmitter(), { get: (name) => traits[name] });

test("a view without a drawing needs only its state", () => {
  assert.equal(canDraw(modelOf({ state: {} })), false);
  assert.equal(canDraw(modelOf({ state: { at_ms: 5 } })), true);
});

test("a state that comes before its drawing is drawn when the drawing arrives", () => {
  Object.assign(globalThis, { document: { hidden: true }, cancelAnimationFrame: () => {} });
  const traits = { state: { at_ms: 5 }, drawing: {}, ended: "" };
  const model = modelOf(traits);
  const attempts = [];
  followState(model, () => attempts.push(canDraw(model)));
  model.emit("change:state");
  traits.drawing = { lines: [] };
  model.emit("change:drawing");
  assert.deepEqual(attempts, [false, true]);
});

test("a browser that is behind draws only the latest state", () => {
  const requests = new Set();
  Object.assign(globalThis, {
    document: { hidden: false },
    requestAnimationFrame: (draw) => {
      const request = { draw };
      requests.add(request);
      return request;
    },
    cancelAnimationFrame: (request) => requests.delete(request),
  });
  const traits = { state: 0, ended: "" };
  const model = modelOf(traits);
  const drawn = [];
  followState(model, () => drawn.push(traits.state));
  for (const state of [1, 2]) {
    traits.state = state;
    model.emit("change:state");
  }
  for (const { draw } of requests) draw();
  assert.deepEqual(drawn, [2]);
});
