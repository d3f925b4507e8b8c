// Which columns of the logs fit into a width. The kernel ranks the indexes (models/logs.py).

/** @typedef {{ first: number, last: number, width: number, isFold: boolean }} Column */

/**
 * As many of the ranked indexes as fit, in the order of the log, with folds between them.
 * @param {number[]} ranked
 * @param {{ begin: number, end: number }} extent
 * @param {(index: number) => number} widthOf
 * @param {(first: number, last: number) => number} foldWidth
 * @param {number} room
 * @returns {Column[]}
 */
export function fitColumns(ranked, { begin, end }, widthOf, foldWidth, room) {
  const entries = ranked.map((first) => ({
    first,
    last: first,
    width: widthOf(first),
    isFold: false,
  }));
  const fold = (/** @type {number} */ first, /** @type {number} */ last) =>
    first <= last ? [{ first, last, width: foldWidth(first, last), isFold: true }] : [];
  for (;;) {
    const sorted = [...entries].sort((one, other) => one.first - other.first);
    const before = (/** @type {number} */ place) => (sorted[place]?.first ?? end + 1) - 1;
    const columns = [
      ...fold(begin, before(0)),
      ...sorted.flatMap((entry, place) => [entry, ...fold(entry.last + 1, before(place + 1))]),
    ];
    const excess = columns.reduce((sum, { width }) => sum + width, 0) - room;
    if (excess > 0 && entries.length === 1) entries[0].width -= excess;
    if (excess <= 0 || entries.length <= 1) return columns;
    entries.pop();
  }
}

/**
 * The order for an open fold: from `index` on in the direction `step`, then the other way.
 * @param {number[]} indexes @param {{ index: number, step: number }} opened
 */
export function rankFrom(indexes, { index, step }) {
  const sorted = [...indexes].sort((one, other) => Math.abs(one - index) - Math.abs(other - index));
  const isAhead = (/** @type {number} */ one) => (one - index) * step >= 0;
  return [...sorted.filter(isAhead), ...sorted.filter((one) => !isAhead(one))];
}
