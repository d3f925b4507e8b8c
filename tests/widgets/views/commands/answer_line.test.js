import assert from "node:assert/strict";
import { test } from "node:test";
import { clip } from "../../../../widgets/js/text_fitter.js";
import { AnswerLine } from "../../../../widgets/views/commands/answer_line.js";

const LETTER_PX = 7;
const measure = (/** @type {string} */ text) => LETTER_PX * text.length;
const fit = (/** @type {string} */ text, /** @type {number} */ width) =>
  clip(text, (candidate) => measure(candidate) <= width);

test("at any width, an answer fits, and has all its notes or ends with an ellipsis", () => {
  /** @type {any} */
  const request = {
    command: "C1 SET owner ben",
    shortest_command: "C1 SET owner …",
    status: "ok",
    outcome: "ok from S5",
    notes: ["after S2 did not answer", "took 352 ms"],
  };
  for (let width = 150; width < 700; width++) {
    const line = { fitter: { measure, fit } };
    const text = AnswerLine.prototype.fitRequest.call(line, request, width).join("");
    assert.ok(measure(text) <= width, text);
    assert.match(text, /(after S2 did not answer, took 352 ms|, …)$/);
  }
});
