// Which columns of the logs fit into a width, in pixels.

const NAME_PX = 40;
const NOTES_PX = 50; // with matchIndex and nextIndex of one digit
const DIGIT_PX = 6;
const SNAPSHOT_PX = 50;
const NOTES_FROM_PX = 300;
const COLUMN_PX = [68, 56, 48, 42, 38, 34, 31];
const CONFIGURATION_PX = 56; // its label lists servers
const COMMITTED_SHARE = 0.25; // of the columns, at least
const MOST_COLUMNS = 24; // the window of log_grid.py has room for them

/**
 * The widest columns that show all entries, or else the narrowest; how many there are; and the
 * widths of the other columns, or 0.
 * @param {LogState} state @param {number} width
 */
export function fitColumns({ begin, end, servers, entries }, width) {
  const notes = width < NOTES_FROM_PX ? 0 : NOTES_PX + DIGIT_PX * (String(end + 1).length - 1);
  const snapshot = servers.some((server) => server.snapshot) ? SNAPSHOT_PX : 0;
  const room = width - NAME_PX - notes - snapshot;
  const narrowest = entries.some(([, , , kind]) => kind === "configuration") ? CONFIGURATION_PX : 0;
  const widths = COLUMN_PX.filter((one) => one >= narrowest);
  const column =
    widths.find((one) => one * Math.max(end - begin + 1, 5) <= room) ?? widths[widths.length - 1];
  return {
    column,
    count: Math.max(1, Math.min(Math.floor(room / column), MOST_COLUMNS)),
    notes,
    snapshot,
  };
}

/**
 * The first of this many columns that show the end of the logs, unless the commit index would be out
 * of sight.
 * @param {LogState} state @param {number} count
 */
export function followCommit({ end, commit }, count) {
  return Math.min(end - count + 1, commit + 1 - Math.ceil(count * COMMITTED_SHARE));
}
