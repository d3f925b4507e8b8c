// Chooses columns whose cells have a key beside the term, for logs whose commands are in the list.
//
// Either all columns in view show their whole keys, or none does. Keys give way where they would
// hide that logs diverge, or move cells that would otherwise stay in place.

import { BLOCK_PADDING_PX } from "./log_row.js";

/** @import { Column, LogLayout } from "./log_layout.js" */
/**
 * The columns that the logs have without keys, the room for them, and whether they are only a part
 * of the logs. `atWidth` gives the columns that would be in view if each had another width.
 * @typedef {{ columns: Column[], room: number, isScrolling: boolean,
 *   atWidth: (width: number) => Column[] }} TermView
 */

/** Logs that scroll show keys if at least this many columns remain in view. */
const FEWEST_COLUMNS = 20;

/**
 * The columns with keys, or null if the cells should show only terms.
 * @param {LogLayout[]} layouts @param {TermView} view
 * @param {Column[]} previous The columns of the last frame, if this one continues it.
 */
export function keyColumns(layouts, view, previous) {
  // Keys that have left stay away, or they would come and go with each long key and each snapshot.
  if (previous.some(({ showsKeys }) => !showsKeys)) return null;
  const columns = view.isScrolling
    ? equalColumns(layouts, view)
    : fittedColumns(layouts, view, previous);
  if (!columns || movesCells(columns, previous)) return null;
  if (!layouts.some((layout) => columns.some(({ index }) => layout.hasKeyAt(index)))) return null;
  if (layouts.some((layout) => hidesDivergence(layout, columns, view))) return null;
  return columns.map((column) => ({ ...column, showsKeys: true }));
}

/** @param {LogLayout[]} layouts @param {number} index */
function neededWidth(layouts, index) {
  return Math.max(...layouts.map((layout) => layout.keyWidth(index)));
}

/** @param {Column[]} columns */
function totalWidth(columns) {
  return columns.reduce((total, { width }) => total + width, 0);
}

/**
 * All columns, each as wide as its keys, or null. A column stays wide if its key is overwritten.
 * @param {LogLayout[]} layouts @param {TermView} view @param {Column[]} previous
 */
function fittedColumns(layouts, view, previous) {
  const keptColumns = hasSameStart(view.columns, previous) ? previous : [];
  const columns = view.columns.map(({ index }, place) => {
    const keptWidth = keptColumns[place]?.width ?? 0;
    return { index, width: Math.max(keptWidth, neededWidth(layouts, index)) };
  });
  return totalWidth(columns) <= view.room ? columns : null;
}

/**
 * Fewer columns, all as wide as the longest key, or null if too few would remain.
 * @param {LogLayout[]} layouts @param {TermView} view
 */
function equalColumns(layouts, view) {
  const widths = view.columns.map(({ index }) => neededWidth(layouts, index));
  const columns = view.atWidth(Math.max(view.columns[0].width, ...widths));
  const allFit = columns.every(({ index, width }) => neededWidth(layouts, index) <= width);
  return allFit && columns.length >= FEWEST_COLUMNS ? columns : null;
}

/**
 * Whether the last frame began at the same index.
 * @param {Column[]} columns @param {Column[]} previous
 */
function hasSameStart([first], [previousFirst]) {
  return previousFirst?.index === first.index;
}

/**
 * Whether a column would push later ones aside, as when a longer key replaces a shorter one.
 * @param {Column[]} columns @param {Column[]} previous
 */
function movesCells(columns, previous) {
  if (!hasSameStart(columns, previous)) return false;
  const earlierColumns = columns.slice(0, previous.length - 1);
  return earlierColumns.some(({ width }, place) => width !== previous[place].width);
}

/**
 * Whether keys would take the room of an index at which logs diverge, or of a row's warning.
 * @param {LogLayout} layout @param {Column[]} columns @param {TermView} view
 */
function hidesDivergence({ state, text, rowWidth }, columns, view) {
  const countShown = (/** @type {Column[]} */ candidates) => {
    const conflicts = candidates.filter(({ index }) => state.first_conflicts.includes(index));
    const warnings = state.servers.filter(({ last, loss_note }) => {
      const usedWidth = totalWidth(candidates.filter(({ index }) => index <= last));
      return loss_note && text.measure(loss_note) + BLOCK_PADDING_PX <= rowWidth - usedWidth;
    });
    return conflicts.length + warnings.length;
  };
  return countShown(columns) < countShown(view.columns);
}
