import assert from "node:assert/strict";
import { test } from "node:test";
import { legendOf } from "../../../../widgets/views/ring/legend.js";

/** @type {any} */
const FIGURE_2 = {
  reports_figure_2: true,
  pre_vote: false,
  leader_guard: false,
  has_snapshots: false,
  servers: [],
  flights: [],
  available_commands: [],
};
const listed = (state) =>
  legendOf({ ...FIGURE_2, ...state }).flatMap(({ entries }) => entries.map(({ name }) => name));
const added = (state) => listed(state).filter((name) => !listed({}).includes(name));

test("the legend lists an extension only where it can occur", () => {
  assert.deepEqual(added({ pre_vote: true }), ["asking", "prevote"]);
  assert.deepEqual(added({ leader_guard: true }), ["lease"]);
  assert.deepEqual(added({ has_snapshots: true }), ["snapshot"]);
  assert.deepEqual(added({ available_commands: null }), ["transfer", "timeout"]);
});

test("the legend lists what is drawn, also if the configuration has changed since", () => {
  assert.ok(added({ flights: [{ kind: "prevote" }] }).includes("prevote"));
});
