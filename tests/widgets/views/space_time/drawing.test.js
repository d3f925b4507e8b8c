import assert from "node:assert/strict";
import { test } from "node:test";
import { endY } from "../../../../widgets/views/space_time/drawing.js";

test("only a message that covers its whole way ends on a lane", () => {
  const pitch = 20;
  for (const targetY of [-160, -80, -40, -20, 20, 40, 60, 80]) {
    assert.equal(endY(0, targetY, 1, pitch), targetY);
    for (const way of [0, 0.25, 1 / 3, 0.5, 0.75, 0.99]) {
      const y = endY(0, targetY, way, pitch);
      assert.equal(Math.abs(y) % pitch, pitch / 2);
      assert.ok(y / targetY > 0 && y / targetY < 1);
      assert.ok(Math.abs(y - way * targetY) <= pitch / 2);
    }
  }
});
