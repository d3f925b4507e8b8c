// A column is headed "retry" only if that is true of every entry in it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { mergeEqualRetries, retryOfColumn } from "../../../../widgets/views/log/retries.js";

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

test("retries share a line only if their request, term, servers and note are equal", () => {
  const line = {
    entry: { request: "C1 2", term: 1 },
    holders: ["S1"],
    note: "retry",
    isRetry: true,
  };
  const differences = [
    {},
    { entry: { request: "C2 2", term: 1 } },
    { entry: { request: "C1 2", term: 2 } },
    { holders: ["S1", "S2"] },
    { note: "retry · safe" },
    { isRetry: false },
  ];
  for (const [place, difference] of differences.entries()) {
    /** @type {any[]} */
    const lines = [{}, difference, {}].map((it, index) => ({
      ...line,
      shortNotes: [],
      index,
      ...it,
    }));
    const listed = mergeEqualRetries(lines);
    assert.equal(listed.get(lines[0]), listed.get(lines[2]));
    assert.deepEqual(listed.get(lines[0])?.indexes, place ? [0, 2] : [0, 1, 2]);
    assert.equal(listed.get(lines[0])?.note, place ? "2× retry" : "3× retry");
  }
});
