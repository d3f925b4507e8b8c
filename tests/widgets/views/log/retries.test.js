// A column is headed "retry" only if that is true of every entry in it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { retryOfColumn } from "../../../../widgets/views/log/retries.js";

const RETRIED = { term: 1 };
const OTHER = { term: 2 };

/** @param {(object | undefined)[]} entries @returns {any} */
function column(entries) {
  return {
    retries: [{ index: 5, entry: RETRIED }],
    state: { servers: entries.map((entry) => ({ entry })) },
    entryAt: (/** @type {number} */ _, /** @type {any} */ server) => server.entry,
  };
}

test("a row without an entry leaves the heading true, but a row with another entry does not", () => {
  assert.ok(retryOfColumn(5, column([RETRIED, RETRIED, undefined])));
  assert.equal(retryOfColumn(5, column([RETRIED, RETRIED, OTHER])), undefined);
});
