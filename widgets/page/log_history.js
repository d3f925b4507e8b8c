// Builds the log view's state for the window that it requests, as the kernel does in a lab.
// The window is the range of indexes in view. log_history.py packs the data: each log is a linked
// list, whose links each hold an entry and point to the previous link. Its "tip" is its last link.

/**
 * @typedef {object} LogTables
 * @property {EntryState[]} entries
 * @property {number[]} link_steps For each link, the distance to the one before it.
 * @property {number[]} link_entries For each link, a position in `entries`.
 * @property {NoteState[]} skipped
 */
/**
 * A moment: the last link of each server's log, and how many entries were skipped as repeats.
 * @typedef {LogSummary & { tips: number[], skipped: number }} PackedLogs
 */
/** @typedef {{ last: number | null, count: number }} LogWindow `last` is null for the newest. */

/**
 * @param {LogTables} tables @param {PackedLogs} logs @param {LogWindow} request
 * @returns {LogState}
 */
export function logState(tables, logs, request) {
  const [first, last] = windowOf(logs, request);
  const rows = logs.servers.map((server, position) => [
    server.id,
    cellsOf(tables, server, logs.tips[position], first, last),
  ]);
  const skipped = tables.skipped
    .slice(0, logs.skipped)
    .filter((note) => first <= note.first && note.last <= last);
  return {
    ...logs,
    first,
    last,
    cells: Object.fromEntries(rows),
    entries: tables.entries,
    notes: [...logs.notes, ...skipped],
  };
}

/**
 * The window's first and last index, as in log_grid.py.
 * @param {LogSummary} logs @param {LogWindow} request
 */
function windowOf({ begin, end, newest }, { last, count }) {
  if (last === null) return [Math.max(begin, newest - count + 1), Math.min(end, newest + count)];
  const highest = Math.min(end, Math.max(last, begin + count - 1));
  return [Math.max(begin, highest - count + 1), highest];
}

/**
 * A server's entries from `first` to `last`, found by following its links back from `tip`.
 * @param {LogTables} tables @param {LogRowState} server @param {number} tip
 * @param {number} first @param {number} last
 */
function cellsOf({ link_steps, link_entries }, server, tip, first, last) {
  const cells = new Array(last - first + 1).fill(null);
  const lowest = Math.max(first, (server.snapshot?.index ?? 0) + 1);
  let link = tip;
  for (let index = server.last; index >= lowest; index -= 1) {
    if (index <= last) cells[index - first] = link_entries[link];
    link -= link_steps[link];
  }
  return cells;
}
