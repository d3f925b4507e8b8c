import assert from "node:assert/strict";
import { test } from "node:test";
import { SHAPE_ACTIONS } from "../../../../widgets/views/links/network_shapes.js";

const FIVE = { servers: ["S1", "S2", "S3", "S4", "S5"], chosen: "S4", healthy_delay_ms: [10, 20] };

/** The directions that still work, as "S1-S2". */
function open(actions, { servers } = FIVE) {
  const up = new Set(
    servers.flatMap((one) =>
      servers.filter((other) => other !== one).map((other) => `${one}-${other}`),
    ),
  );
  for (const action of actions)
    if (action.up === false) up.delete(`${action.source}-${action.target}`);
  return [...up].sort();
}

test("every shape begins with healthy links", () => {
  for (const shape of Object.values(SHAPE_ACTIONS))
    assert.deepEqual(shape(FIVE)[0], { type: "Heal" });
});

test("a minority is less than half, and contains the chosen server", () => {
  const parts = (network) => SHAPE_ACTIONS.minority(network)[1].groups;
  assert.deepEqual(parts(FIVE), [
    ["S4", "S5"],
    ["S1", "S2", "S3"],
  ]);
  assert.deepEqual(parts({ ...FIVE, servers: ["S3", "S4", "S5"] }), [["S4"], ["S5", "S3"]]);
});

test("in a circle each server reaches its two neighbours", () => {
  const links = open(SHAPE_ACTIONS.ring(FIVE));
  assert.equal(links.length, 10);
  assert.ok(links.includes("S1-S5") && links.includes("S5-S1") && !links.includes("S1-S3"));
});

test("in a star all links lead to the chosen server, and with a bridge both halves do", () => {
  assert.deepEqual(open(SHAPE_ACTIONS.star(FIVE)), [
    "S1-S4",
    "S2-S4",
    "S3-S4",
    "S4-S1",
    "S4-S2",
    "S4-S3",
    "S4-S5",
    "S5-S4",
  ]);
  const bridge = open(SHAPE_ACTIONS.bridge(FIVE));
  assert.equal(bridge.length, 12);
  assert.ok(bridge.includes("S5-S1") && bridge.includes("S2-S3") && !bridge.includes("S1-S2"));
});

test("a one-way server hears nobody, and all hear it", () => {
  const links = open(SHAPE_ACTIONS.one_way(FIVE));
  assert.ok(links.every((link) => !link.endsWith("-S4")));
  assert.equal(links.filter((link) => link.startsWith("S4-")).length, 4);
});

test("a flapping link is cut five times, and is up at the end", () => {
  const [, ...changes] = SHAPE_ACTIONS.flapping(FIVE);
  assert.equal(changes.filter((change) => !change.up).length, 10); // both directions
  assert.deepEqual(changes.at(-1), {
    type: "SetLink",
    source: "S5",
    target: "S4",
    at_ms: 900,
    up: true,
  });
});
