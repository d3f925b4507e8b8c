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
 * @property {KeysRequest} request The first one.
 */

export class StoreHistory {
  /** @param {PackedStores} packed */
  constructor(packed) {
    this.packed = packed;
    this.keys = packed.keys.map((it) => ({ ...it, at: sums(it.at), lower: it.key.toLowerCase() }));
  }

  /**
   * @param {number} now @param {StoresSummary} summary @param {KeysRequest} request
   * @returns {StoresState}
   */
  stateAt(now, summary, request) {
    const all = this.rowsAt(now, request.text.toLowerCase());
    const differing = all.filter(({ values }) => values.length > 1);
    const listed = request.only_differing ? differing : all;
    const around = request.around ?? listed.findIndex(({ key }) => key === summary.latest);
    const count = 2 * request.reach + 1;
    const first = Math.max(0, Math.min(around - request.reach, listed.length - count));
    const keys = listed.slice(first, first + count).map((row) => ({
      ...row,
      values: row.values.map((number) => this.packed.values[number]),
    }));
    const counts = { total: all.length, differing: differing.length };
    return { ...summary, ...counts, request, keys, first, left_out: this.packed.left_out };
  }

  /** The keys that exist at this time and contain the text. @param {number} now @param {string} text */
  rowsAt(now, text) {
    const found = [];
    for (const { key, label, lower, at, rows } of this.keys) {
      const row = this.packed.rows[rows[countUpTo(at, now) - 1]];
      if (row && lower.includes(text)) found.push({ key, label, values: row[0], cells: row[1] });
    }
    return found;
  }
}
