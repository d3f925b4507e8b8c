// The stores of a recorded run at any moment (store_history.py). It answers the table's requests,
// as views/stores/kv_table.py does in the lab.
//
// The table has a row for each key, with a cell for each server. A key's row changes over time.
// The versions of all rows are in one list, and so are the values; both are referred to by index.

import { countUpTo, sums } from "./replay_data.js";

/**
 * @typedef {object} PackedStores
 * @property {{ key: string, label: string, at: number[], rows: number[] }[]} keys Sorted by key.
 *   `at` has the times at which the key's row changed, each as the difference from the time before:
 *   [10, 5] means at 10 and at 15. The key's `rows` has an index into the shared `rows` per change.
 * @property {([number[], KeyRow["cells"]] | null)[]} rows The versions
 *   of rows. Each has the key's distinct values, as indexes into `values`, and its cells.
 *   It is null for a key that no running server has.
 * @property {StoreValue[]} values
 * @property {number} left_out How many keys were not recorded, because there were too many.
 * @property {KeysRequest} request The table's initial request.
 */

export class StoreHistory {
  /** The keys that are listed first. @type {Set<string>} */
  topKeys = new Set();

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
   * @param {number} now @param {RecordedStores} recorded @param {KeysRequest} request
   * @param {number} speed It is 0 while the page is paused.
   * @returns {StoresState}
   */
  stateAt(now, recorded, request, speed) {
    const { busy_columns, readable_speed, top_keys, ...summary } = recorded;
    if (speed > (readable_speed ?? Infinity)) summary.columns = busy_columns;
    if (request.around === null) this.updateTopKeys(request.overflows ? top_keys : [], speed > 0);
    const allRows = this.rowsAt(now, request.text.toLowerCase());
    // The servers differ on a key if its row has more than one distinct value.
    const differing = allRows.filter(({ values }) => values.length > 1);
    const sortedRows = request.only_differing ? differing : allRows;
    const topKeys = request.differing_first
      ? new Set(differing.map(({ key }) => key))
      : this.topKeys;
    const topRows = sortedRows.filter(({ key }) => topKeys.has(key));
    const listedRows = [...topRows, ...sortedRows.filter(({ key }) => !topKeys.has(key))];
    if (request.differing_first && topRows.length && !topKeys.has(summary.latest ?? ""))
      summary.latest = topRows[0].key;
    // The table asks for `reach` rows on each side of the row `around`, which by default is that of
    // the key that changed last.
    const around = request.around ?? listedRows.findIndex(({ key }) => key === summary.latest);
    const count = 2 * request.reach + 1;
    // Near either end of the list, the range is shifted so that it still has `count` rows.
    const first = Math.max(0, Math.min(around - request.reach, listedRows.length - count));
    const keys = listedRows.slice(first, first + count).map((row) => ({
      ...row,
      values: row.values.map((valueIndex) => this.packed.values[valueIndex]),
    }));
    const counts = {
      total: allRows.length,
      differing: differing.length,
      top_count: topRows.length,
      marked: null,
    };
    const { left_out } = this.packed;
    return { ...summary, ...counts, request, is_playing: speed > 0, keys, first, left_out };
  }

  /** No row jumps to the top while the run plays. @param {string[]} keys @param {boolean} isPlaying */
  updateTopKeys(keys, isPlaying) {
    if (!isPlaying || !keys.length) this.topKeys = new Set(keys);
  }

  /**
   * The rows of the keys that exist at this time and contain the text.
   * @param {number} now @param {string} text
   */
  rowsAt(now, text) {
    const matchingRows = [];
    for (const { key, label, lowerKey, at, rows } of this.keys) {
      const changeCount = countUpTo(at, now);
      if (changeCount === 0) continue; // The key has not been written yet.
      const latestRow = this.packed.rows[rows[changeCount - 1]];
      if (!latestRow || !lowerKey.includes(text)) continue;
      const [valueIndexes, cells] = latestRow;
      matchingRows.push({ key, label, values: valueIndexes, cells });
    }
    return matchingRows;
  }
}
