import assert from "node:assert/strict";
import { test } from "node:test";
import { excerptOf } from "../../../../widgets/views/stores/excerpts.js";

test("an excerpt of a negative number keeps its sign", () => {
  const texts = ["balance -1250", "balance -3400"];
  const excerpt = excerptOf(texts[0], texts, (text) => text.length <= 5);
  assert.match(excerpt, /-1/);
});
