import assert from "node:assert/strict";
import { test } from "node:test";
import { keepColumns } from "../../../widgets/views/stores/key_columns.js";

test("a key that stays in view keeps its column", () => {
  assert.deepEqual(keepColumns(["a", "b", "c"], ["d", "c", "a"]), ["a", "d", "c"]);
  assert.deepEqual(keepColumns(["a", "b", "c"], ["c", "b"]), ["c", "b"]);
});
