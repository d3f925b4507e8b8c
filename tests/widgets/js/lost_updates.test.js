import assert from "node:assert/strict";
import { test } from "node:test";
import { watchUpdates } from "../../../widgets/js/lost_updates.js";

/** @param {number[]} numbers */
function afterUpdates(numbers) {
  const updates = watchUpdates();
  for (const number of numbers) {
    updates.noteMessage({ content: { data: { raft_lab_update: number } } });
    updates.noteMessage({ content: { data: { method: "update" } } });
    updates.noteMessage({ content: { execution_state: "idle" } });
  }
  return updates;
}

test("a page that joins late and misses nothing reports nothing", () => {
  assert.equal(afterUpdates([7, 8, 9]).takeFirstLost(), undefined);
});

test("the first of several gaps is reported, and only once", () => {
  const updates = afterUpdates([7, 10, 11, 15]);
  assert.equal(updates.takeFirstLost(), 8);
  assert.equal(updates.takeFirstLost(), undefined);
});
