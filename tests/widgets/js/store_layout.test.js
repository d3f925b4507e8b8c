import assert from "node:assert/strict";
import { test } from "node:test";
import {
  chooseBlocks,
  chooseColumns,
  countLines,
} from "../../../widgets/views/stores/store_layout.js";

const measure = (/** @type {string} */ text) => 8 * text.length;

/** @param {string} key @param {[string | null, StoreValue["condition"]][]} others @returns {KeyRow} */
function row(key, ...others) {
  const values = others.map(([detail, condition]) => ({
    label: detail ?? "not set",
    detail,
    condition,
  }));
  values.unshift({ label: "enrolled", detail: "enrolled", condition: "current" });
  return { key, values, cells: [], items: [], length: 0 };
}

const ROWS = [
  row("color", ["red", "stale"]),
  row("city", [null, "stale"]),
  row("balance", ["900", "behind"]),
  ...["course", "room", "status"].map((key) => row(key)),
];

test("a docked table has six whole keys and a stale line with 3 to 9 servers", () => {
  for (let servers = 3; servers <= 9; servers += 1) {
    const columns = chooseColumns(ROWS, servers, 250, measure);
    assert.ok(columns.key > measure("balance") && columns.value > measure("enrolled"));
    assert.ok(columns.key + columns.value + servers * columns.cell <= 250);
    const lines = chooseBlocks(ROWS, 7, columns, measure).map((it) => it.lines.length);
    assert.deepEqual(lines, [2, 1, 1, 1, 1, 1]);
  }
});

test("free lines go to absent keys and then to items, and never displace a key", () => {
  const queue = { ...row("queue"), items: ["a", "b", "c"], length: 3 };
  queue.values[0].label = "x".repeat(40);
  const rows = [queue, ...ROWS];
  const columns = chooseColumns(rows, 5, 250, measure);
  const tables = [8, 9, 10, 11, 20].map((height) => chooseBlocks(rows, height, columns, measure));
  assert.deepEqual(tables.map(countLines), [8, 9, 9, 11, 12]);
  assert.ok(tables.every((blocks) => blocks.length === rows.length));
});
