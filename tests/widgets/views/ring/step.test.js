import assert from "node:assert/strict";
import { test } from "node:test";
import { ringLayout, withoutPartition } from "../../../../widgets/views/ring/layout.js";
import { Routes } from "../../../../widgets/views/ring/routes.js";
import { withParts } from "../../../../widgets/views/ring/step.js";
import { noteWordings } from "../../../../widgets/views/ring/texts.js";

test("only the messages of a step keep their words, and an answer names its client", () => {
  const flights = [
    { id: 1, kind: "append", hollow: true, word: "heartbeat" },
    { id: 2, kind: "vote", word: "vote?" },
    { id: 3, kind: "client", reply: true, target: "C1", word: "ok" },
  ];
  const step = { arrived: [{ id: 4, word: "x=1" }], named: [3], related: [3, 4] };
  const state = withParts(/** @type {any} */ ({ flights, step, now_ms: 5 }));
  assert.deepEqual(
    state.flights.map(({ word, part }) => [word, part]),
    [
      ["x=1", undefined],
      ["", "faint"],
      ["", "aside"],
      ["to C1: ok", "named"],
    ],
  );
});

test("after a partition has healed, the servers can stay and messages pass between them", () => {
  const split = ringLayout([["S1", "S3"], ["S2"]], [], { width: 364, height: 222 });
  const healed = withoutPartition(split);
  assert.deepEqual(healed.positions, split.positions);
  assert.deepEqual(healed.dividers, []);
  const flight = /** @type {any} */ ({ source: "S1", target: "S2" });
  assert.ok(!new Routes(healed, []).routeOf(flight).isCut);
});

test("a note that says that a leader can't commit gives way to its clock and disk", () => {
  const leader = /** @type {any} */ ({
    lacks_majority: true,
    clock_rate: 2,
    disk: { faults: ["takes 400 ms to sync"], slow: true },
    place: "voter",
    groups: [],
    missing_votes: [],
    counted_votes: [],
  });
  const texts = noteWordings(leader).map((lines) => lines.join(" "));
  const faultsOnly = texts.indexOf("clock 2×; slow disk");
  assert.ok(faultsOnly >= 0 && faultsOnly < texts.indexOf("can't commit"));
});
