// Which lines of the stores' table fit into its box, and how wide its columns are. Lengths are in
// pixels at the lab's smallest size. models/store_layout.py follows the same rules in characters.

/** @typedef {(text: string, weight?: number) => number} Measure */
/**
 * A key as it is shown: the positions of the values that have a line, and the number of lines for
 * the items of a list or a dict.
 * @typedef {{ row: KeyRow, lines: number[], items: number }} Block
 */
/**
 * The widths of the columns. In a wide table, each server's cell has its value instead of a dot.
 * @typedef {{ isWide: boolean, key: number, value: number, cell: number }} Columns
 */

export const BOLD = 600;
export const GAP_PX = 6;
export const CELL_GAP_PX = 4;
const NARROWEST_VALUE_PX = 60;
const NARROWEST_KEY_PX = 60;
const NARROWEST_CELL_PX = 30;
const WIDEST_CELL_PX = 150;
const KEY_AND_VALUE_PX = 140;
const NOTE_PX = 80; // for "(diverged)" after a value
/** The widths that a column of dots may have. The first two hold a server's whole name. */
const DOT_PX = [20, 18, 13, 11];

/**
 * @param {KeyRow[]} rows @param {number} servers @param {number} width @param {Measure} measure
 * @returns {Columns}
 */
export function chooseColumns(rows, servers, width, measure) {
  // An absent value does not count, or the table would change its form while a new key spreads.
  const values = rows.flatMap((row) => row.values).filter(({ detail }) => detail !== null);
  const key = Math.max(NARROWEST_KEY_PX, ...rows.map((row) => measure(row.key) + GAP_PX));
  const widest = Math.max(0, ...values.map(({ label }) => measure(label, BOLD)));
  const value = Math.max(widest + GAP_PX, NARROWEST_VALUE_PX);
  const share = Math.floor((width - key) / servers);
  if (share >= Math.max(widest + CELL_GAP_PX, NARROWEST_CELL_PX))
    return { isWide: true, key, value: 0, cell: Math.min(share, Math.max(value, WIDEST_CELL_PX)) };

  const cell = DOT_PX.find((px) => width - servers * px >= KEY_AND_VALUE_PX) ?? Math.min(...DOT_PX);
  const room = Math.floor(width - servers * cell);
  const keyRoom = Math.min(key, Math.max(NARROWEST_KEY_PX, Math.floor(room / 2), room - value));
  const valueRoom = Math.min(room - keyRoom, Math.max(value, WIDEST_CELL_PX) + NOTE_PX);
  return { isWide: false, key: keyRoom, value: valueRoom, cell };
}

/**
 * The most important keys that fit into `height` lines. Free lines first say that a stale store
 * lacks a key, and then show the items of lists and dicts that are too long for one line.
 * @param {KeyRow[]} ranked @param {number} height @param {Columns} columns @param {Measure} measure
 * @returns {Block[]}
 */
export function chooseBlocks(ranked, height, columns, measure) {
  if (columns.isWide) return ranked.slice(0, height).map((row) => ({ row, lines: [0], items: 0 }));
  let blocks = [];
  for (const row of ranked) {
    const block = { row, lines: lineValues(row, false), items: 0 };
    if (blocks.length && countLines([...blocks, block]) > height) break;
    blocks.push(block);
  }
  const complete = blocks.map((block) => ({ ...block, lines: lineValues(block.row, true) }));
  if (countLines(complete) <= height) blocks = complete;
  for (const block of blocks) {
    const { values, items, length } = block.row;
    const free = height - countLines(blocks);
    const isLong = measure(values[0].label, BOLD) > columns.value - GAP_PX;
    if (isLong && free >= Math.min(length, 2)) block.items = Math.min(items.length, free);
  }
  return blocks;
}

/** @param {Block[]} blocks */
export function countLines(blocks) {
  return blocks.reduce((sum, { lines, items }) => sum + lines.length + items, 0);
}

/** @param {KeyRow} row @param {boolean} hasRoom */
function lineValues({ values }, hasRoom) {
  return [...values.keys()].filter((number) => {
    const { condition, detail } = values[number];
    return condition === "stale" ? hasRoom || detail !== null : condition !== "behind";
  });
}
