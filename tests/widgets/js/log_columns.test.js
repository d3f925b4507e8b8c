import assert from "node:assert/strict";
import { test } from "node:test";
import { fitColumns, rankFrom } from "../../../widgets/views/log/log_columns.js";

test("the most important indexes get columns, and folds cover all others", () => {
  const columns = fitColumns(
    [23, 18, 22, 21, 17],
    { begin: 1, end: 23 },
    () => 100,
    () => 54,
    450,
  );
  assert.equal(
    columns.map(({ first, last }) => [first, last]).join(" "),
    "1,17 18,18 19,21 22,22 23,23",
  );
});

test("an open fold shows its own entries first", () => {
  assert.deepEqual(rankFrom([1, 2, 3, 4, 5], { index: 3, step: -1 }), [3, 2, 1, 4, 5]);
});
