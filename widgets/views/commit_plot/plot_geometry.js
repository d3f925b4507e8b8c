// The arithmetic of the commit plot: which indexes it shows, the paths of its lines, and where
// their labels stand.
//
// The bars of leaders and faults lie in rows, called lanes.

import { COMMIT_PLOT } from "../../text/views.js";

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
export const LANE_PX = 15;
const THIN_LANE_PX = 4;
const FEWEST_INDEXES = 3;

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

/** @param {string[]} names @param {number} serverCount */
function nameRows(names, serverCount) {
  if (names.length === 1) return [names];
  if (names.length === serverCount) return [[], [COMMIT_PLOT.all]];
  const namesPerRow = names.some((name) => name.length > "S9".length) ? 2 : 3;
  const rowCount = Math.ceil(names.length / namesPerRow);
  const length = Math.ceil(names.length / rowCount);
  const starts = Array.from({ length: rowCount }, (_, row) => row * length);
  return [[], ...starts.map((start) => names.slice(start, start + length))];
}

/**
 * The rows of names for each commit index, as in commit_labels.py. The first row is at the height
 * of its line. Rows keep clear of each other, with their middles between `top` and `bottom`.
 * @param {Record<string, number>} commits
 * @param {number} serverCount Including those that are down.
 * @param {(index: number) => number} y
 * @param {number} top
 * @param {number} bottom
 * @returns {Label[]}
 */
export function placeLabels(commits, serverCount, y, top, bottom) {
  const indexes = [...new Set(Object.values(commits))].sort((a, b) => b - a);
  const labels = indexes.flatMap((index) => {
    const names = Object.keys(commits).filter((server) => commits[server] === index);
    return nameRows(names, serverCount).map((servers, row) => ({
      index,
      servers,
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
 * Shares a third of the height between the leaders' lanes and the rows of the faults' labels. One
 * of each is always reserved, so that the first leader or fault does not move the lines.
 * @param {number} leaderLanes @param {number} wantedRows @param {number} height
 */
export function shareHeight(leaderLanes, wantedRows, height) {
  const room = height / 3;
  const edges = laneEdges(Math.max(1, leaderLanes), room - ROW_PX);
  const top = edges[edges.length - 1];
  const faultRows = Math.max(1, Math.min(wantedRows, Math.floor((room - top) / ROW_PX)));
  return { edges, top, faultRows };
}

/**
 * The bars of these lanes, each with the first label that fits inside it.
 * @param {CommitBarState[][]} lanes @param {(ms: number) => number} x
 * @param {boolean} canWrap Whether a label may take two rows.
 */
export function placeBars(lanes, x, canWrap = false) {
  return lanes.flatMap((lane, row) =>
    lane.map(({ begin_ms, end_ms, labels, term }, place) => {
      const left = x(begin_ms);
      const width = Math.max(2, x(end_ms ?? Infinity) - left - 1);
      const choices = Object.keys(labels).filter((label) => canWrap || !label.includes("\n"));
      const text = choices.find((label) => labels[label] <= width) ?? "";
      return { key: `${row} ${place}`, row, left, width, text, term };
    }),
  );
}
