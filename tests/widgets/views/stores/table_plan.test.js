import assert from "node:assert/strict";
import { test } from "node:test";
import { cellsOf, cut } from "../../../../widgets/views/stores/key_row.js";
import { TablePlan } from "../../../../widgets/views/stores/table_plan.js";

const DOCKED_PX = 256;
const ITEMS = ["1", "28", "-3.25", "1000001", "shipped", "東京", "🚀🍎", "x".repeat(20)];

/** Random integers below a limit, the same for each seed. @param {number} seed */
function randomIntegers(seed) {
  let state = seed + 1;
  return (/** @type {number} */ limit) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % limit;
  };
}

/**
 * A paused table in which each server has a column.
 * @param {Record<string, string[][]>} partsByKey The parts of each server's value.
 * @returns {any}
 */
function stateOf(partsByKey) {
  const keys = Object.entries(partsByKey).map(([key, versions]) => ({
    key,
    label: key,
    cells: [...versions.keys()],
    values: versions.map((parts) => ({ label: parts.join(""), parts, brief_parts: [] })),
  }));
  const servers = keys[0].cells.map((place) => ({ id: `S${place + 1}`, condition: "behind" }));
  const columns = servers.map(({ id }) => [id]);
  return { keys, servers, columns, troubled: [], is_playing: false, request: { around: null } };
}

test("at any width, a value keeps its difference and whole numbers, and a cut has an ellipsis", () => {
  for (let seed = 0; seed < 500; seed++) {
    const below = randomIntegers(seed);
    const items = () => Array.from({ length: below(25) }, () => `${ITEMS[below(ITEMS.length)]}, `);
    const head = `[${items().join("")}`;
    const tail = `, ${items().join("")}0]`;
    const versions = ITEMS.slice(below(4), 6 + below(3)).map((item) => [head, item, tail]);
    const state = stateOf({ ["key/".repeat(1 + below(15))]: versions });
    const plan = new TablePlan();
    plan.update(state, 150 + below(800));
    const cells = cellsOf(state.keys[0], state, plan);
    assert.equal(cells.length, versions.length);
    for (const [place, { parts }] of cells.entries()) {
      const text = parts.join("");
      const whole = versions[place].join("");
      const kept = text.replace(/…$/, "");
      assert.ok(whole.startsWith(kept), text);
      assert.equal(text.endsWith("…"), kept !== whole, text);
      assert.equal(parts[1], versions[place][1], text);
      assert.doesNotMatch(`${kept.at(-1)}|${whole.slice(kept.length)}`, /^[\d.-]\|\.?\d/, text);
      assert.doesNotMatch(text, /\p{Surrogate}/u);
    }
  }
});

test("a value is called equal only if no store that lags can be hidden", () => {
  const labels = new Set();
  for (let seed = 0; seed < 300; seed++) {
    const below = randomIntegers(seed);
    const item = () => [ITEMS[below(ITEMS.length)].repeat(1 + below(6))];
    const state = stateOf({
      differing: Array.from({ length: 3 + below(4) }, item),
      same: [item()],
    });
    const [, row] = state.keys;
    row.cells = state.servers.map(() => 0);
    const hidesLag = below(2) === 1;
    if (hidesLag) state.columns[0] = [];
    const plan = new TablePlan();
    plan.update(state, 150 + below(800));
    const [{ holders, note }] = cellsOf(row, state, plan);
    const label = holders ?? note;
    if (!label) continue;
    assert.equal(label, hidesLag ? "(newest)" : "all equal", `seed ${seed}`);
    labels.add(label);
  }
  assert.equal(labels.size, 2);
});

test("a value that fits is not cut", () => {
  assert.deepEqual(cut(["shipped-28"], 12), ["shipped-28"]);
});

test("a key has one line if its values fit, and otherwise gets more", () => {
  const layoutFor = (/** @type {string} */ key, /** @type {string[]} */ ...values) => {
    const plan = new TablePlan();
    plan.update(stateOf({ [key]: values.map((value) => ["", value]) }), DOCKED_PX);
    return plan.layout;
  };
  assert.deepEqual(layoutFor("order:10", "shipped-28", "arrived-5"), {
    isStacked: false,
    hasKeysAbove: false,
  });
  assert.deepEqual(layoutFor("flags/checkout/rollout_09", "percent: 100", "percent: 10"), {
    isStacked: false,
    hasKeysAbove: true,
  });
  assert.deepEqual(layoutFor("order:10", "shipped-28", "arrived-5", "packed-3", "new-1"), {
    isStacked: true,
    hasKeysAbove: false,
  });
});

test("a sentence is stacked sooner than it makes a row of three lines in a narrow column", () => {
  const words = ["delivery", "parcels", "arrived", "ordered", "shipped"];
  for (let seed = 0; seed < 200; seed++) {
    const below = randomIntegers(seed);
    const sentence = Array.from({ length: 3 }, () => words[below(words.length)]).join(" ");
    const versions = [sentence, "new"].map((text) => ["", text]);
    const plan = new TablePlan();
    plan.update(stateOf({ [`greeting${below(1000)}`]: versions }), DOCKED_PX);
    assert.ok(plan.layout.isStacked, sentence);
  }
});

test("in a wide table, a key of any length stands beside its short values", () => {
  for (let length = 1; length < 40; length++) {
    const plan = new TablePlan();
    plan.update(
      stateOf({
        ["k".repeat(length)]: [
          ["", "1"],
          ["", "2"],
        ],
      }),
      600,
    );
    assert.equal(plan.layout.hasKeysAbove, false, `${length} letters`);
  }
});
