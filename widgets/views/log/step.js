// What the logs add while they are paused at a step (views/subject.py). Nothing moves for it: the
// columns that the step has removed stay, and its deleted entries get a row below the others.

import { html, setChildren, termClass } from "../../js/nodes.js";
import { LOG } from "./texts.js";

/** @import { LogLayout } from "./log_layout.js" */

/**
 * The state with the columns from before the step, as far as they adjoin the window.
 * @param {LogState} state @returns {LogState}
 */
export function withStep(state) {
  const { step } = state;
  if (!step) return state;
  const before = state.first === state.begin ? state.begin - step.begin : 0;
  const after = state.last === state.end ? step.end - state.end : 0;
  const rows = Object.entries(state.cells).map(([id, cells]) => [
    id,
    [...new Array(before).fill(null), ...cells],
  ]);
  return {
    ...state,
    begin: state.begin - before,
    first: state.first - before,
    end: state.end + after,
    last: state.last + after,
    cells: Object.fromEntries(rows),
    band: step.band ?? state.band,
  };
}

/** @param {Element} foot @param {LogLayout} layout */
export function updateDeletedRows(foot, layout) {
  const ids = layout.deletedRows;
  if (!ids.length && !foot.childElementCount) return;
  setChildren(
    foot,
    ids.map((id) => makeDeletedRow(id, layout)),
  );
}

/** @param {string} id @param {LogLayout} layout */
function makeDeletedRow(id, layout) {
  const entries = layout.state.step?.deleted[id] ?? {};
  const [first] = Object.keys(entries).map(Number);
  const gap = layout.columns.filter(({ index }) => index < first).length;
  const cells = layout.columns.slice(gap).map(({ index, width }) => {
    const entry = entries[index];
    return html("td", {}, entry ? makeDeletedEntry(entry, width, layout) : "");
  });
  const label = { scope: "row", colspan: Object.keys(layout.fixed).length + gap };
  const text = gap > 1 ? LOG.deletedBy(id) : LOG.deletedRow;
  return html("tr", { "data-deleted-by": id }, html("th", label, text), ...cells);
}

/** The term stays readable. @param {EntryState} entry @param {number} width @param {LogLayout} layout */
function makeDeletedEntry(entry, width, layout) {
  const term = `${entry.term}`;
  const room = width - layout.text.measure(` ${term}  `);
  const command = layout.isFiller(entry)
    ? ""
    : layout.choose([entry.cell.join(""), entry.key], room);
  const attributes = { class: termClass(entry.term), title: LOG.deletedEntry(entry) };
  return html("div", attributes, html("b", {}, term), command && html("s", {}, command));
}
