// The stores of a recorded run at any moment (store_history.py). It answers the table's requests,
// as views/stores/kv_table.py does in the lab.

import { countUpTo, sums } from "./replay_data.js";

/**
 * @typedef {object} PackedStores
 * @property {{ key: string, label: string, at: number[], rows: number[] }[]} keys Sorted. Each has
 *   the times of its changes as differences, and for each an index into `rows`.
 * @property {([number[], KeyRow["cells"]] | null)[]} rows Indexes into `values`, and the cells.
 * @property {StoreValue[]} values
 * @property {number} left_out
 * @property {KeysRequest} request The table's initial request.
 */

export class StoreHistory {
  /** @param {PackedStores} packed */
  constructor(packed) {
    this.packed = packed;
    this.keys = packed.keys.map((history) => ({
      ...history,
      at: sums(history.at),
      lowerKey: history.key.toLowerCase(),
    }));
  }

  /**
   * @param {number} now @param {StoresSummary} summary @param {KeysRequest} request
   * @returns {StoresState}
   */
  stateAt(now, summary, request) {
    const allRows = this.rowsAt(now, request.text.toLowerCase());
    const differing = allRows.filter(({ values }) => values.length > 1);
    const listedRows = request.only_differing ? differing : allRows;
    // The table asks for `reach` rows on each side of the row `around`, which by default is that of
    // the key that changed last.
    const around = request.around ?? listedRows.findIndex(({ key }) => key === summary.latest);
    const count = 2 * request.reach + 1;
    const first = Math.max(0, Math.min(around - request.reach, listedRows.length - count));
    const keys = listedRows.slice(first, first + count).map((row) => ({
      ...row,
      values: row.values.map((number) => this.packed.values[number]),
    }));
    const counts = { total: allRows.length, differing: differing.length };
    return { ...summary, ...counts, request, keys, first, left_out: this.packed.left_out };
  }

  /**
   * The rows of the keys that exist at this time and contain the text.
   * @param {number} now @param {string} text
   */
  rowsAt(now, text) {
    const matchingRows = [];
    for (const { key, label, lowerKey, at, rows } of this.keys) {
      // The row from the key's latest change. There is none if the key does not exist at this time.
      const row = this.packed.rows[rows[countUpTo(at, now) - 1]];
      if (row && lowerKey.includes(text))
        matchingRows.push({ key, label, values: row[0], cells: row[1] });
    }
    return matchingRows;
  }
}
