// The arithmetic of the commit plot: which indexes it shows, the paths of its lines, and where
// their labels stand.
//
// Above the lines are rows ("lanes") of bars for leaders and faults.

import { roundNumbers } from "../timeline/time_window.js";

/**
 * @typedef {[at_ms: number, index: number | null]} Step The index from this moment on, or null
 *   where the line has a gap.
 */
/**
 * @typedef {{ index: number, servers: string[], row: number, y: number }} Label One row of the
 *   names of the servers that have this commit index.
 */

export const ROW_PX = 13;
export const DIGIT_PX = 7;
const LETTER_PX = 6.4; // The average width of a letter in a wide font.
const INSET_PX = 3; // The padding of a label inside its bar.
const LANE_PX = 16;
const THIN_LANE_PX = 3;
const NAMES_PER_ROW = 3;
const FEWEST_INDEXES = 3;
const FINE_DIVISIONS = 5;

/**
 * The steps between two moments, and the last one before.
 * @param {Step[]} steps @param {number} begin @param {number} end
 */
export function stepsBetween(steps, begin, end) {
  const first = steps.findLastIndex(([at]) => at <= begin);
  return steps.slice(Math.max(0, first), steps.findLastIndex(([at]) => at <= end) + 1);
}

/** The lowest and the highest index of the axis. @param {Step[]} steps */
export function indexRange(steps) {
  const indexes = steps.flatMap(([, index]) => (index === null ? [] : [index]));
  const low = indexes.length ? Math.min(...indexes) : 0;
  return [low, Math.max(low + FEWEST_INDEXES, ...indexes)];
}

/**
 * The moments to label on the time axis, at least `minStep` apart. A single label gives no scale,
 * so a narrow axis gets the first and last tick of a finer division.
 * @param {number} begin @param {number} end @param {number} minStep
 */
export function timeTicks(begin, end, minStep) {
  const ticks = roundNumbers(begin, end, minStep);
  if (ticks.length > 1) return ticks;
  const fineTicks = roundNumbers(begin, end, (end - begin) / FINE_DIVISIONS);
  const first = Math.min(...fineTicks);
  const last = Math.max(...fineTicks);
  return last - first >= minStep ? [first, last] : ticks;
}

/**
 * A step line up to the moment `end`, with gaps.
 * @param {Step[]} steps
 * @param {number} end
 * @param {(ms: number) => number} x
 * @param {(index: number) => number} y
 */
export function stepPath(steps, end, x, y) {
  let path = "";
  let isDrawing = false;
  for (const [at, index] of /** @type {Step[]} */ ([...steps, [end, null]])) {
    if (isDrawing) path += `H${x(at).toFixed(1)}`;
    if (index !== null) {
      const move = isDrawing ? "V" : `M${x(at).toFixed(1)} `;
      path += `${move}${y(index).toFixed(1)}`;
    }
    isDrawing = index !== null;
  }
  return path;
}

/**
 * The rows of names for each commit index, as in commit_labels.py. The first row is at the height
 * of its line. Rows keep clear of each other, with their middles between `top` and `bottom`.
 * @param {Record<string, number>} commits
 * @param {(index: number) => number} y
 * @param {number} top
 * @param {number} bottom
 * @returns {Label[]}
 */
export function placeLabels(commits, y, top, bottom) {
  const indexes = [...new Set(Object.values(commits))].sort((a, b) => b - a);
  const labels = indexes.flatMap((index) => {
    const names = Object.keys(commits).filter((server) => commits[server] === index);
    const rowCount = Math.ceil(names.length / NAMES_PER_ROW);
    const rowLength = Math.ceil(names.length / rowCount);
    return Array.from({ length: rowCount }, (_, row) => ({
      index,
      servers: names.slice(row * rowLength, (row + 1) * rowLength),
      row,
      y: y(index),
    }));
  });
  let nextFreeY = top;
  labels.forEach((label, place) => {
    const rowsBelow = labels.length - 1 - place;
    label.y = Math.min(Math.max(label.y, nextFreeY), bottom - rowsBelow * ROW_PX);
    nextFreeY = label.y + ROW_PX;
  });
  return labels;
}

/**
 * The top of each lane, and the bottom of the last one. Lanes that don't fit at full height are
 * drawn thin, without labels.
 * @param {number} count @param {number} room
 */
export function laneEdges(count, room) {
  // Every lane gets at least the thin height. The remaining room widens as many lanes as it can.
  const fullLanes = Math.max(
    0,
    Math.floor((room - count * THIN_LANE_PX) / (LANE_PX - THIN_LANE_PX)),
  );
  return Array.from(
    { length: count + 1 },
    (_, lanesAbove) =>
      Math.min(lanesAbove, fullLanes) * LANE_PX +
      Math.max(0, lanesAbove - fullLanes) * THIN_LANE_PX,
  );
}

/**
 * The bars of a lane, each with the longest label that fits, as in commit_bars.py. A leader's label
 * stays inside its bar. A fault's may use the free space on both sides, so that a short fault has a
 * name too.
 * @param {CommitBarState[]} lane
 * @param {(ms: number) => number} x
 * @param {number} now The moment shown. Labels end there, since the servers' names follow.
 * @param {number} end The last moment that is drawn.
 */
export function placeBars(lane, x, now, end) {
  const widthOf = (/** @type {string} */ label) => LETTER_PX * label.length + 2 * INSET_PX;
  let nextFreeX = 0;
  return lane.map(({ begin_ms, end_ms, labels, term }, place) => {
    const left = x(begin_ms);
    const right = x(Math.min(end_ms ?? end, end));
    const isFault = term === null;
    // The label may use the space from `minX` to `maxX`.
    const minX = isFault ? nextFreeX : left;
    const nextBegin = lane[place + 1]?.begin_ms ?? now;
    const maxX = Math.min(x(now), isFault ? x(nextBegin) : right);
    const room = begin_ms <= now ? maxX - minX : 0;
    const text = labels.find((label) => widthOf(label) <= room) ?? "";
    const start = Math.min(left, maxX - widthOf(text));
    nextFreeX = Math.max(right, start + widthOf(text));
    return { left, width: Math.max(2, right - left - 1), text, textLeft: start + INSET_PX, term };
  });
}
