// The arithmetic of the commit plot: which indexes it shows, the paths of its lines, and where
// their labels stand.

/**
 * @typedef {[at_ms: number, index: number | null]} Step From this moment on, an index; null while
 *   the line has a gap.
 */
/**
 * @typedef {{ index: number, rows: string[][], y: number }} Label rows: the words of each line of
 *   text. y: of the first one's middle.
 */

export const ROW_PX = 12;
export const LETTER_PX = 6.6;
const BAR_LETTER_PX = 6.1;
export const INSET_PX = 3; // of a label in its bar
const WORDS_PER_ROW = 3;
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
    if (index !== null)
      path += `${isDrawing ? "V" : `M${x(at).toFixed(1)} `}${y(index).toFixed(1)}`;
    isDrawing = index !== null;
  }
  return path;
}

/**
 * One label for the servers with the same commit index: their names, then the index. Labels keep
 * clear of each other between `top` and `bottom`.
 * @param {Record<string, number>} commits
 * @param {(index: number) => number} y
 * @param {number} top
 * @param {number} bottom
 * @returns {Label[]}
 */
export function placeLabels(commits, y, top, bottom) {
  const indexes = [...new Set(Object.values(commits))].sort((one, other) => other - one);
  const labels = indexes.map((index) => {
    const words = [
      ...Object.keys(commits).filter((server) => commits[server] === index),
      `at ${index.toLocaleString("en")}`,
    ];
    const count = Math.ceil(words.length / WORDS_PER_ROW);
    const length = Math.ceil(words.length / count);
    const rows = Array.from({ length: count }, (_, row) =>
      words.slice(row * length, (row + 1) * length),
    );
    return { index, rows, y: y(index) - ((count - 1) * ROW_PX) / 2 };
  });
  let free = top;
  let needed = labels.reduce((sum, { rows }) => sum + rows.length * ROW_PX, 0);
  for (const label of labels) {
    label.y = Math.min(Math.max(label.y, free), bottom - needed + ROW_PX);
    free = label.y + label.rows.length * ROW_PX;
    needed -= label.rows.length * ROW_PX;
  }
  return labels;
}

/**
 * The bars of a lane, each with as much of its label as fits. A leader's label stays inside its
 * bar. A fault's may extend to the next bar, so that a short fault has a name too.
 * @param {CommitBarState[]} lane
 * @param {number} end The last moment that is drawn.
 * @param {(ms: number) => number} x
 * @param {number} right Where the room ends.
 */
export function placeBars(lane, end, x, right) {
  return lane.map(({ begin_ms, end_ms, parts, term }, place) => {
    const left = x(begin_ms);
    const width = Math.max(2, x(Math.min(end_ms ?? end, end)) - left - 1);
    const next = lane[place + 1];
    const room = term === null ? (next ? x(next.begin_ms) : right) - left : width;
    const labels = parts.map((_, last) => parts.slice(0, last + 1).join(""));
    const text = labels.findLast((label) => INSET_PX + label.length * BAR_LETTER_PX <= room) ?? "";
    return { left, width, text, term };
  });
}
