import assert from "node:assert/strict";
import { test } from "node:test";
import { fitColumns, followCommit } from "../../../widgets/views/log/log_columns.js";

const DOCKED_PX = 480;

/** @param {number} end @param {number} commit @returns {any} */
function logs(end, commit = 0) {
  return { begin: 1, end, commit, servers: [{ snapshot: null }], entries: [] };
}

test("Figure 7's twelve columns fit into a docked lab, and fewer columns are wider", () => {
  assert.equal(fitColumns(logs(12), DOCKED_PX).count, 12);
  assert.ok(fitColumns(logs(4), DOCKED_PX).column > 2 * fitColumns(logs(12), DOCKED_PX).column);
});

test("the columns show the end of the logs, unless that hides the commit index", () => {
  assert.equal(followCommit(logs(100, 98), 12), 89);
  assert.equal(followCommit(logs(100, 50), 12), 48);
});
