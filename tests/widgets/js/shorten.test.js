import assert from "node:assert/strict";
import { test } from "node:test";
import { differences, shorten } from "../../../widgets/js/shorten.js";

/** @param {string} text @param {number} limit @param {string[]} others */
function short(text, limit, others = []) {
  return shorten(text, differences(text, others), (it) => [...it].length <= limit);
}

test("a text keeps the word in which it differs, and then its ends, as in Python", () => {
  assert.equal(short("customer:49", 7), "cust…49");
  const others = ["job 7 is running for a worker"];
  assert.equal(short("job 7 is waiting for a worker", 14, others), "job…waiting…er");
});

test("keys that differ in two places all look different", () => {
  const keys = ["pods/web", "pods/db", "jobs/web", "jobs/db"].map((it) => `/registry/${it}/status`);
  assert.equal(new Set(keys.map((key) => short(key, 8, keys))).size, keys.length);
});

test("signs stay, and an emoji is not split", () => {
  assert.match(short("waiting-for-it→running-at-last", 6), /→/);
  assert.match(short("+= a long value", 4), /^\+=/);
  assert.equal(short("😀😀😀😀😀😀😀😀", 3, ["😀😀😀😀😁😀😀😀"]), "…😀…");
});
