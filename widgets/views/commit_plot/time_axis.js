// The time axis of the commit plot, with its quiet periods cut short. models/commit_time.py
// explains it and its constants.

import { roundNumbers } from "../timeline/time_window.js";

const QUIET_MS = 1000;
const AFTER_CUT_MS = 300;
const CHARACTER_PX = 6.2;
const GAP_PX = 8; // between two labels

export class TimeAxis {
  width = 1;
  /** @type {[from: number, to: number][]} */
  cuts = [];

  /** @param {CommitLinesState["quiet"]} quiet @param {number} end @param {number} span */
  constructor(quiet, end, span) {
    this.end = end;
    let begin = end - span;
    for (const [first, last] of [...quiet].reverse()) {
      const from = first + QUIET_MS - AFTER_CUT_MS;
      const to = Math.min(last ?? end, end) - AFTER_CUT_MS;
      if (to > Math.max(from, begin)) {
        this.cuts.unshift([from, to]);
        begin -= to - from;
      }
    }
    this.begin = Math.max(0, begin);
    this.length = Math.max(this.shownBefore(end), 1);
  }

  /** @param {number} ms */
  shownBefore(ms) {
    let shown = ms - this.begin;
    for (const [from, to] of this.cuts) if (from < ms) shown -= Math.min(ms, to) - from;
    return shown;
  }

  /** The x of a moment. It is rounded, so that tiny changes cause no redrawing. */
  x = (/** @type {number} */ ms) => {
    const share = Math.max(this.shownBefore(Math.min(ms, this.end)), 0) / this.length;
    return Math.round(10 * share * this.width) / 10;
  };

  /** @param {number} x */
  ms(x) {
    let ms = this.begin + (Math.max(0, x) / this.width) * this.length;
    for (const [from, to] of this.cuts) if (from < ms) ms += to - from;
    return Math.min(ms, this.end);
  }

  /**
   * Labels for the end, and for the round moments that have room. Each `x` is a label's middle.
   * The first label after a cut begins with "…".
   * @param {number} leftRoom How far a label may reach to the left of the axis.
   */
  labels(leftRoom) {
    const halfOf = (/** @type {string} */ text) => (CHARACTER_PX * text.length) / 2;
    let previous = this.begin;
    const labelOf = (/** @type {number} */ ms, /** @type {string} */ text) => {
      const followsCut = this.cuts.some(([from]) => previous <= from && from < ms);
      return { x: this.x(ms), text: followsCut ? `… ${text}` : text };
    };
    const endText = `${(this.end / 1000).toFixed(this.end < 1000 ? 2 : 1)} s`;
    const lastX = this.width - halfOf(labelOf(this.end, endText).text) - GAP_PX;
    const labelMs = (this.length * (2 * halfOf(endText) + GAP_PX)) / this.width;
    // The part between two cuts needs a round moment of its own.
    const longestStep = this.cuts.length ? QUIET_MS : Infinity;
    const minStep = Math.min(Math.max(100, this.length / 8, labelMs), longestStep);
    const edges = [this.begin, ...this.cuts.flat(), this.end];
    const labels = [];
    let freeX = -leftRoom;
    for (let place = 0; place < edges.length; place += 2) {
      for (const ms of roundNumbers(edges[place], edges[place + 1], minStep)) {
        const label = labelOf(ms, `${ms / 1000} s`);
        const half = halfOf(label.text);
        if (label.x - half < freeX || label.x + half > lastX) continue;
        labels.push(label);
        freeX = label.x + half + GAP_PX;
        previous = ms;
      }
    }
    return this.end < 1 ? labels : [...labels, labelOf(this.end, endText)];
  }
}
