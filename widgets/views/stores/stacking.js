// Decides whether the stores' table has columns or stacked rows. It never has both, because a
// stacked value would seem to belong to the heading above it.
//
// A stacked table stays so until the stores agree or its width changes. Otherwise it would flip
// with the length of each new value.

import { KeyLines } from "./key_lines.js";

/** @import { TextFitter } from "../../js/text_fitter.js" */
/** @import { Columns } from "./store_columns.js" */

export class Stacking {
  isStacked = false;
  room = 0;
  /** What the servers had applied at the last update. */
  progress = "";

  /** @param {StoresState} state @param {Columns} columns @param {TextFitter} fitter */
  update(state, columns, fitter) {
    const progress = JSON.stringify(state.servers);
    const isResized = columns.room !== this.room;
    const isScroll = state.request.around !== null && progress === this.progress && !isResized;
    this.room = columns.room;
    this.progress = progress;
    if (columns.groups.length <= 1) this.isStacked = false;
    else if (isResized || !this.isStacked) {
      // Neither the usual lag nor a scroll is worth rearranging the table, if excerpts will do.
      const mayCut = columns.isHealthy || isScroll;
      this.isStacked = state.keys.some((row) => {
        if (row.values.length === 1) return false;
        const lines = new KeyLines(row, columns, fitter);
        return lines.layout() === "excerpts" && !(mayCut && lines.excerpts());
      });
    }
  }
}
