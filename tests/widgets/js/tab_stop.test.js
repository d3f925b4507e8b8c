import assert from "node:assert/strict";
import { test } from "node:test";
import { nearestInDirection } from "../../../widgets/js/tab_stop.js";

const GRID = [0, 1, 2].flatMap((row) =>
  [0, 1, 2].map((column) => ({ x: column * 50, y: row * 24 })),
);

test("an arrow key goes to the neighbour, and nowhere at the edge", () => {
  const go = (from, step) => nearestInDirection(GRID[from], GRID, step);
  assert.deepEqual([go(4, [1, 0]), go(4, [-1, 0]), go(4, [0, 1]), go(4, [0, -1])], [5, 3, 7, 1]);
  assert.deepEqual([go(0, [-1, 0]), go(2, [1, 0]), go(8, [0, 1])], [-1, -1, -1]);
});
