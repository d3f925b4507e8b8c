import assert from "node:assert/strict";
import { test } from "node:test";
import { NO_PATTERN, patternOf, restOf } from "../../../../widgets/views/stores/key_pattern.js";
import { layoutOf } from "../../../../widgets/views/stores/row_layout.js";
import { squeezeKey, squeezeValue } from "../../../../widgets/views/stores/squeeze.js";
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
 * The rows of a paused table in which each server has a column, and no line is free.
 * @param {Record<string, string[][]>} partsByKey The parts of each server's value, or of all.
 */
function rowsOf(partsByKey, widthPx = DOCKED_PX) {
  const count = Math.max(...Object.values(partsByKey).map(({ length }) => length));
  const servers = Array.from({ length: count }, (_, place) => ({ id: `S${place + 1}` }));
  const keys = Object.entries(partsByKey).map(([key, versions]) => ({
    key,
    label: key,
    cells: servers.map((_, place) => place % versions.length),
    values: versions.map((parts) => ({ label: parts.join(""), parts, brief_parts: [] })),
  }));
  const columns = servers.map(({ id }) => [id]);
  /** @type {any} */
  const state = { keys, servers, columns, total: 100, request: { around: null } };
  const plan = new TablePlan((text, size) => 0.55 * size * text.length);
  plan.update(state, widthPx, 7);
  return { plan, rows: state.keys.map((/** @type {KeyRow} */ row) => layoutOf(row, state, plan)) };
}

/** Whether "…" stands for all that the text leaves out. @param {string} text @param {string} whole */
function isExcerpt(text, whole) {
  const pattern = text.replace(/[.[\]]/g, "\\$&").replaceAll("…", ".+");
  return new RegExp(`^${pattern}$`).test(whole);
}

const within = (/** @type {number} */ length) => (/** @type {string} */ text) =>
  text.length <= length;

test("at any width, a differing key and its difference are whole, and other keys have one line", () => {
  for (let seed = 0; seed < 150; seed++) {
    const below = randomIntegers(seed);
    const items = () => Array.from({ length: below(25) }, () => `${ITEMS[below(ITEMS.length)]}, `);
    const head = `[${items().join("")}`;
    const tail = `, ${items().join("")}0]`;
    const versions = ITEMS.slice(below(4), 6 + below(3)).map((item) => [head, item, tail]);
    const key = `${"key/".repeat(below(15))}differs`;
    const { plan, rows } = rowsOf(
      { [key]: versions, [`${"key/".repeat(below(15))}agrees`]: [[head + tail]] },
      150 + below(800),
    );
    const [differing, agreeing] = rows;
    assert.ok([key, restOf(key, plan.pattern)].includes(differing.key), differing.key);
    assert.equal(differing.cells.length, versions.length);
    for (const [place, { parts }] of differing.cells.entries()) {
      const text = parts.join("");
      assert.equal(parts[1], versions[place][1], text);
      assert.ok(isExcerpt(text, versions[place].join("")), text);
      assert.doesNotMatch(text, /\p{Surrogate}|\d…|…\d/u);
    }
    assert.equal(agreeing.wraps, false);
    assert.ok(plan.measure([agreeing.key]) <= plan.widths[0], agreeing.key);
    assert.ok(isExcerpt(agreeing.cells[0].parts[0], head + tail), agreeing.cells[0].parts[0]);
  }
});

test("at any width, a record keeps all its differing fields, and the mark for the others", () => {
  const record = (/** @type {string} */ plan, /** @type {string} */ host) => [
    "plan: ",
    plan,
    ", home.url: https://example.org/users/",
    host,
    "/index.html, …",
  ];
  for (let widthPx = 150; widthPx < 900; widthPx += 10) {
    const { rows } = rowsOf({ ann: [record("pro", "ann"), record("free", "anna")] }, widthPx);
    for (const { parts } of rows[0].cells)
      assert.match(parts.join(""), /^plan: (pro|free), home\.url: .*anna?.*, …$/);
  }
});

test("only the row whose difference is too long for a line expands", () => {
  const differing = (/** @type {string[]} */ ...texts) => texts.map((text) => ["", text]);
  const { rows } = rowsOf({
    count: differing("1", "2"),
    note: differing("the meeting has moved to room four", "all systems are down until Monday"),
    url: ["v1", "v2"].map((version) => ["https://cdn.example.net/", version, "/index.html"]),
  });
  assert.deepEqual(
    rows.map((/** @type {{ wraps: boolean }} */ row) => row.wraps),
    [false, true, false],
  );
});

test("what keys share stands once", () => {
  const pattern = patternOf(["users:ann:profile", "users:ben:profile"], NO_PATTERN);
  assert.equal(pattern.text, "users:…:profile");
  assert.equal(restOf("users:ben:profile", pattern), "ben");
});

test("a cut key keeps the word that tells it from its neighbour", () => {
  assert.equal(squeezeKey("billing/rollout_02", ["billing/rollout_05"], within(11)), "billing/…02");
});

test("a cut record ends in no half number, and marks the fields that it leaves out", () => {
  assert.equal(squeezeValue("qty: 131, price: 40.99", [], within(20)), "qty: 131, …");
  for (let length = 1; length < 22; length++)
    assert.match(squeezeValue("qty: 131, price: 40.99", [], within(length)), /…$/);
});

test("a long difference in a narrow column loses its end, unless only that tells it apart", () => {
  const long = "long ".repeat(19);
  const textsOf = (/** @type {string[]} */ values) =>
    rowsOf({ note: values.map((value) => ["", value]) }, 150).rows[0].cells.map(
      ({ parts }) => parts[1],
    );
  const [first, ...others] = textsOf([long, "free", "pro"]);
  assert.ok(first.length < 60 && isExcerpt(first, long), first);
  assert.deepEqual(others, ["free", "pro"]);
  const similar = [`${long}a`, `${long}b`, "pro"];
  assert.deepEqual(textsOf(similar), similar);
});
