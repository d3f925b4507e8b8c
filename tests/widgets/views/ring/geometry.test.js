import assert from "node:assert/strict";
import { test } from "node:test";
import {
  pathBetween,
  placeBeside,
  pointOn,
  round,
} from "../../../../widgets/views/ring/geometry.js";
import { ringLayout } from "../../../../widgets/views/ring/layout.js";

const IDS = ["S1", "S2", "S3", "S4"];
const place = ({ x, y }) => [round(x) + 0, round(y) + 0];

test("a message flies from edge to edge, and keeps to the right", () => {
  const ring = ringLayout([IDS], [], { width: 520, height: 380 });
  const path = pathBetween(ring, "S1", "S3");
  const [top, bottom] = [ring.positions.get("S1").y, ring.positions.get("S3").y];
  assert.deepEqual(place(pointOn(path, 0)), [260, round(top + ring.edge)]);
  assert.deepEqual(place(pointOn(path, 1)), [260, round(bottom - ring.edge)]);
  assert.deepEqual(place(pointOn(path, 0.5, 5)), [255, round((top + bottom) / 2)]);
});

test("a panel opens beside its anchor, within the room and not over the obstacles", () => {
  const room = { left: 0, top: 0, width: 500, height: 400 };
  const size = { width: 200, height: 100 };
  const box = (left, top) => ({ left, top, width: 40, height: 40 });
  assert.deepEqual(placeBeside(box(100, 150), size, room, []), { left: 148, top: 120, ...size });
  assert.deepEqual(placeBeside(box(440, 10), size, room, []), { left: 300, top: 58, ...size });
  assert.equal(placeBeside(box(100, 150), size, room, [box(200, 150)]).top, 198);
});
