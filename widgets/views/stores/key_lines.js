// The lines of one key in the stores' table: one for each value, and those of a list's items.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { STORES } from "../../text/views.js";
import { BOLD, CELL_GAP_PX, GAP_PX } from "./store_layout.js";

/** @import { TextFitter } from "../../js/text_fitter.js" */
/** @import { Block, Columns } from "./store_layout.js" */
/**
 * What all keys share. `names` are the keys from which a shortened one must look different.
 * @typedef {{ columns: Columns, width: number, servers: string[], conditions: string[],
 *   names: string[], text: TextFitter }} Table
 */

const INDENT_PX = 10;

/** @param {HTMLElement} body @param {Block} block @param {Table} table */
export function drawKey(body, block, table) {
  const items = itemTexts(block).map((item, place) => ({ id: `item ${place}`, item }));
  const [first, ...others] = block.lines.map((number) => ({ id: `value ${number}`, number }));
  setAttributes(body, { class: block.row.values.length > 1 && "rl-differs" });
  reconcile(
    body,
    [first, ...items, ...others],
    (line) => `${line.id} ${table.columns.isWide} ${table.servers}`,
    (line) => ("item" in line ? makeItem(table) : makeLine(block.row.key, line.number, table)),
    (node, line) => {
      if ("item" in line) drawItem(node, line.item, block.row, table);
      else drawLine(node, block, line.number, table);
    },
  );
}

/** @param {Block} block */
function itemTexts({ row, items }) {
  if (items === 0 || items === row.length) return row.items.slice(0, items);
  return [...row.items.slice(0, items - 1), STORES.moreItems(row.length - items + 1)];
}

/** @param {Table} table */
function makeItem({ servers }) {
  return html("tr", { class: "rl-item" }, html("td", { colspan: servers.length + 3 }));
}

/** @param {HTMLElement} line @param {string} item @param {KeyRow} row @param {Table} table */
function drawItem(line, item, row, { text, width }) {
  setAttributes(line.children[0], { text: text.fit(item, width - INDENT_PX, row.items) });
}

/** @param {string} key @param {number} number @param {Table} table */
function makeLine(key, number, { columns, servers }) {
  const name = html("span", number === 0 ? { role: "button", tabindex: "-1" } : {});
  const value = columns.isWide ? [] : [html("span", { "data-value": true }), html("small")];
  return html(
    "tr",
    { "data-key": key },
    html("th", { scope: "row" }, name),
    html("td", {}, ...value),
    ...servers.map((server) => html("td", { "data-server": server })),
    html("td"),
  );
}

/** @param {HTMLElement} line @param {Block} block @param {number} number @param {Table} table */
function drawLine(line, block, number, table) {
  const { row } = block;
  const { columns, text, names, servers } = table;
  const [head, valueCell, ...cells] = line.children;
  const value = row.values[number];
  let name = number === 0 ? text.fit(row.key, columns.key - GAP_PX, names) : "";
  if (!columns.isWide) {
    const { label, note } = valueTexts(block, number, table);
    setAttributes(valueCell.children[0], { text: label, "data-absent": value.detail === null });
    setAttributes(valueCell.children[1], { text: note });
    if (number > 0 && !note) name = value.condition;
  }
  setAttributes(line, { class: `rl-${value.condition}` });
  setAttributes(head.children[0], { text: name });
  row.cells.forEach((held, place) => {
    const own = held === null ? null : row.values[held];
    const condition = held === 0 ? "current" : table.conditions[place];
    setAttributes(cells[place], {
      text: columns.isWide && own ? cellText(own, table) : "",
      class: (columns.isWide || !own) && `rl-${condition}`,
      title: STORES.cell(servers[place], own),
      "data-has": held === number,
      "data-absent": own?.detail === null,
    });
  });
}

/** @param {StoreValue} value @param {Table} table */
function cellText({ label, detail }, { columns, text }) {
  const isTooWide = detail === null && text.measure(label, BOLD) + CELL_GAP_PX > columns.cell;
  return isTooWide ? STORES.absent : label;
}

/**
 * A value that is written once, and the note after it if there is room for both.
 * @param {Block} block @param {number} number @param {Table} table
 */
function valueTexts({ row, items }, number, { columns, text }) {
  const room = columns.value - GAP_PX;
  const weight = number === 0 ? BOLD : 400;
  const labels = row.values.map(({ label }) => label);
  let label = labels[number];
  let note = number > 0 ? ` (${row.values[number].condition})` : "";
  if (number === 0 && items > 0) {
    label = `${label[0]}…${label.at(-1)}`;
    note = ` ${STORES.items(row.length)}`;
  }
  if (text.measure(label, weight) + text.measure(note) <= columns.value && note)
    return { label, note };
  return { label: text.fit(label, room, labels, weight), note: "" };
}
