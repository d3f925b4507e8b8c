import assert from "node:assert/strict";
import { test } from "node:test";
import { ringLayout } from "../../../../widgets/views/ring/layout.js";
import { Painter } from "../../../../widgets/views/ring/painter.js";

const size = { width: 400, height: 300 };
const flight = { id: 1, source: "S1", target: "S2", sent_ms: 0, deliver_ms: 100, term: 1 };
const state = { now_ms: 50, speed: 0, playing: true, flights: [flight], dropped: [] };
const scene = { ring: ringLayout([["S1", "S2", "S3"]], [], size), links: [], size, density: 1 };

/** A function that gives a painter an order, and returns the bitmaps of its next frame. */
function makePainter() {
  globalThis.requestAnimationFrame = () => 0;
  let appearance = "";
  let bitmaps = [];
  const ignore = () => {};
  const drawImage = (bitmap) => bitmaps.push(bitmap);
  const context = { canvas: {}, clearRect: ignore, setTransform: ignore, drawImage };
  /** @type {any} */
  const painter = new Painter(/** @type {any} */ ({ getContext: () => context }), ({ name }) =>
    painter.postMessage({ picture: { name, picture: { bitmap: appearance, half: 5 } } }),
  );
  return (order) => {
    appearance = order.scene?.appearance ?? appearance;
    bitmaps = [];
    painter.postMessage(structuredClone(order));
    painter.paint(performance.now());
    return bitmaps;
  };
}

test("marks follow the theme, and a paused run's messages are left to the page", () => {
  const paint = makePainter();
  assert.deepEqual(paint({ state, scene: { ...scene, appearance: "light" } }), ["light"]);
  assert.deepEqual(paint({ scene: { ...scene, appearance: "dark" } }), ["dark"]);
  assert.deepEqual(paint({ state: { ...state, playing: false } }), []);
});
