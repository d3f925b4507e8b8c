import assert from "node:assert/strict";
import { test } from "node:test";
import { clip } from "../../../widgets/js/text_fitter.js";

/** @param {string} text @param {number} limit */
function short(text, limit) {
  return clip(text, (it) => [...it].length <= limit);
}

test("a text keeps as much of its beginning as fits", () => {
  const text = "registry/api:1.42.0";
  for (let limit = 1; limit < text.length; limit++)
    assert.equal(short(text, limit), `${text.slice(0, limit - 1)}…`);
  assert.equal(short(text, text.length), text);
});

test("an emoji is not split", () => {
  assert.equal(short("😀😀😀😀", 3), "😀😀…");
});
