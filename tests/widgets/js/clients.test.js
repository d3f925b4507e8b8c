import assert from "node:assert/strict";
import { test } from "node:test";
import { curveTo } from "../../../widgets/views/ring/clients.js";

test("a client's line does not run behind another server", () => {
  for (const x of [20, 50]) {
    const positions = new Map([
      ["S1", { x: 20, y: 20 }],
      ["S2", { x, y: 180 }],
    ]);
    /** @type {any} */
    const ring = {
      width: 300,
      height: 300,
      edge: 20,
      positions,
      clients: new Map([["C1", { x: 20, y: 280 }]]),
    };
    const [from, , bend, , to] = curveTo(ring, "C1", "S1")
      .match(/[\d.]+/g)
      .map(Number);
    const middle = (from + 2 * bend + to) / 4;
    assert.ok(Math.abs(middle - x) > ring.edge);
  }
});
