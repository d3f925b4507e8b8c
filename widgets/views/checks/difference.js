// An exercise's feedback: what the user's rule did beside what Raft does, and what both were given.

import { html } from "../../js/nodes.js";
import { CHECKS } from "./texts.js";

/** Lets a long name wrap between its words. @param {string} text */
function withBreaks(text) {
  return text.split(/(?<=[a-z]\.)|(?<=[a-z])(?=[A-Z])/).flatMap((part) => [part, html("wbr")]);
}

/** @param {string[]} row */
function makeRow([name, ...values]) {
  const cells = values.map((value) => html("td", {}, ...withBreaks(value)));
  return html("tr", {}, html("th", { scope: "row" }, ...withBreaks(name)), ...cells);
}

/** @param {string} name @param {string[]} columns @param {string[][]} rows */
function makeTable(name, columns, rows) {
  const heads = columns.map((column) => html("th", { scope: "col" }, column));
  return html(
    "table",
    { class: name, hidden: rows.length === 0 },
    html("thead", {}, html("tr", {}, ...heads)),
    html("tbody", {}, ...rows.map(makeRow)),
  );
}

/** @param {RuleDifferenceState} difference */
export function makeDifference({ values, given, explanation }) {
  return [
    makeTable("rl-compared-values", CHECKS.comparedColumns, values),
    html("p", { hidden: !explanation }, explanation),
    makeTable("rl-given-values", CHECKS.givenColumns, given),
  ];
}
