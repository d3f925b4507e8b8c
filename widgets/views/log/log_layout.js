// Fits the logs into a box. While the whole log fits, its cells show commands. Otherwise they show
// only terms, and a list below shows the commands. Sizes are in pixels at the lab's smallest size;
// --rl-px scales them. Two compared runs get the same columns.
//
// The logs reach from `state.begin` to `state.end`, but the kernel sends only a window of them,
// from `state.first` to `state.last`. The cursor is the index that the view is scrolled to. An
// entry's fate is what will become of it, such as "will be overwritten".

import { PLACES } from "../../text/ring.js";
import { LOG } from "../../text/views.js";

/** @import { TextFitter } from "../../js/text_fitter.js" */
/** @typedef {{ width: number, height: number, text: TextFitter }} Box */
/**
 * A shrunk column shows only terms, although other columns show commands.
 * @typedef {{ index: number, width: number, isSnapshot?: boolean, isShrunk?: boolean }} Column
 */
/**
 * A line of the list. It has no entry if snapshots cover its index.
 * @typedef {{ index: number, entry?: EntryState, holders: string[], fate: string, note: string }}
 *   Line
 */

export const TEXT_PX = 11;
const BOLD = 600;
export const LINE_PX = 16;
const TITLE_PX = 12;
const HEAD_PX = 16;
const FOOT_PX = 16;
const SLIDER_PX = 12;
const WANTED_LINES = 4;
const LOWEST_ROW_PX = 12;
const TERM_ROW_PX = 20;
/** With this many servers, the rows are lower, to leave room for the list. */
const MANY_SERVERS = 8;
const CROWDED_ROW_PX = 16;
const COMMAND_ROW_PX = 30;
const TWO_LINES_PX = 25;
const NARROW_BOX_PX = 300;
const NAME_PX = 44;
const NAME_BEFORE_NOTE_PX = 24;
const LEGEND_BUTTON_PX = 13;
const GAP_PX = 4;
const CELL_PADDING_PX = 9;
/** How much of that padding a cell can do without. */
const SLACK_PX = 2;
const NARROWEST_PX = 18;
const ROOMY_PX = 54;
/** How many columns are shown after the last index of the list. */
const COLUMNS_AHEAD = 5;
/** A band joins the cells of at least this many committed entries of one term. */
const SHORTEST_BAND = 6;
/** Logs up to this index, as in Figure 7, have no bands. */
const SHORT_LOG = 12;
/** A log that ends this many columns early says so. With fewer, the note would flicker. */
const LAGGING_COLUMNS = 8;
const ROUND_LABEL_STEP = 5;
const TERM_STRIPE_PX = 9;

/** Whether an entry is a no-op or opens a session. @param {EntryState | undefined} entry */
export function isBookkeeping(entry) {
  return entry?.kind === "filler" || entry?.kind === "session";
}

/** @param {number} first @param {number} last */
function range(first, last) {
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, place) => first + place);
}

/** @param {number[]} numbers */
function sum(numbers) {
  return numbers.reduce((total, number) => total + number, 0);
}

/**
 * The consecutive indexes whose sizes fit into `room`. The range starts as `anchor` alone, grows
 * towards `lowest`, and then uses any remaining room to grow towards `highest`.
 * @param {number} anchor @param {number} lowest @param {number} highest
 * @param {(index: number) => number} sizeOf @param {number} room
 */
function fill(anchor, lowest, highest, sizeOf, room) {
  if (lowest > highest) return [];
  let first = Math.max(lowest, Math.min(anchor, highest));
  let last = first;
  let totalSize = sizeOf(first);
  while (first > lowest && totalSize + sizeOf(first - 1) <= room) {
    first -= 1;
    totalSize += sizeOf(first);
  }
  while (last < highest && totalSize + sizeOf(last + 1) <= room) {
    last += 1;
    totalSize += sizeOf(last);
  }
  return range(first, last);
}

/**
 * Gives the layouts their columns. If runs are compared there are two layouts, and the selected
 * run's comes first.
 * @param {LogLayout[]} layouts
 * @param {number} cursor The index that the list ends with.
 * @param {boolean} keepsList Whether to show the list even if all commands would fit.
 */
export function arrange(layouts, cursor, keepsList) {
  const hasEntries = layouts.some(({ state }) => state.end >= state.begin);
  if (!keepsList || !hasEntries) {
    const columns = commandColumns(layouts);
    for (const layout of layouts) layout.columns = columns ?? [];
    if (columns) return;
  }
  for (const layout of layouts) layout.addList();
  const { lowest, highest } = extentOf(layouts);
  // Until the kernel has sent both runs' entries at the cursor, each run shows what it has.
  if (lowest <= cursor && cursor <= highest) setTermColumns(layouts, cursor);
  else for (const layout of layouts) setTermColumns([layout], cursor);
}

/**
 * Where the logs begin and end, and the lowest and the highest index that all layouts can draw.
 * The column before the first entry stands for the entries that every log has compacted.
 * @param {LogLayout[]} layouts
 */
export function extentOf(layouts) {
  const states = layouts.map(({ state }) => state);
  const begin = Math.min(...states.map((state) => state.begin));
  const end = Math.max(...states.map((state) => state.end));
  // A window limits what can be drawn only on a side where it stops short of its logs.
  const firsts = states.filter((state) => state.first > state.begin).map(({ first }) => first);
  const lasts = states.filter((state) => state.last < state.end).map(({ last }) => last);
  return {
    begin,
    end,
    lowest: Math.max(1, begin - 1, ...firsts),
    highest: Math.min(end, ...lasts),
  };
}

/** @param {LogLayout[]} layouts */
function roomOf(layouts) {
  return Math.min(...layouts.map(({ room }) => room));
}

/**
 * All columns with their commands, on one line or else on two. If neither fits, the columns of
 * no-ops and sessions shrink. Null if that is not enough.
 * @param {LogLayout[]} layouts @returns {Column[] | null}
 */
function commandColumns(layouts) {
  const { begin, end, lowest, highest } = extentOf(layouts);
  const [{ capacity }] = layouts;
  if (lowest > begin || highest < end || end - begin > capacity) return null;
  const canStack = layouts.every(({ isTall }) => isTall);
  const forms = [
    { isStacked: false, mayShrink: false },
    { isStacked: canStack, mayShrink: false },
    { isStacked: canStack, mayShrink: true },
  ];
  for (const { isStacked, mayShrink } of forms) {
    for (const layout of layouts) layout.isStacked = isStacked;
    const columns = range(lowest, end).map((index) => {
      if (index < begin) return { index, width: layouts[0].snapshotWidth, isSnapshot: true };
      const isShrunk = mayShrink && layouts.every((layout) => layout.canShrink(index));
      const widths = layouts.map((layout) => layout.commandWidth(index, isShrunk));
      return { index, width: Math.max(...widths) - (mayShrink ? SLACK_PX : 0), isShrunk };
    });
    const spareWidth = roomOf(layouts) - sum(columns.map(({ width }) => width));
    if (spareWidth < 0) continue;
    return mayShrink ? padColumns(columns, spareWidth) : widenColumns(columns, spareWidth);
  }
  return null;
}

/**
 * Gives the layouts columns of equal width around the cursor. They include the indexes at which the
 * logs diverge, if those fit.
 * @param {LogLayout[]} layouts @param {number} cursor
 */
function setTermColumns(layouts, cursor) {
  const { begin, end, lowest, highest } = extentOf(layouts);
  const [{ state, text, snapshotWidth }] = layouts;
  const width = Math.max(...layouts.map(({ termWidth }) => termWidth));
  const widthOf = (/** @type {number} */ index) => (index < begin ? snapshotWidth : width);
  const labelWidth = text.measure(`${end}`) + 2 * GAP_PX;
  // An index label may be wider than its column, and then sticks out by this much on each side.
  const overhang = Math.max(0, labelWidth - 2 * GAP_PX - width) / 2;
  // The first index label must not reach the title.
  for (const layout of layouts) layout.fixed.name += overhang;
  const indexesIn = (/** @type {number} */ room) => {
    const count = Math.max(1, Math.floor(room / width));
    // Begin at the earliest conflict that fits into the same view as the cursor.
    const first = Math.min(
      cursor,
      ...state.first_conflicts.filter((index) => index + count > cursor),
    );
    return fill(
      Math.min(first + count - 1, cursor + COLUMNS_AHEAD),
      lowest,
      highest,
      widthOf,
      room,
    );
  };
  const room = roomOf(layouts) - overhang;
  const reachesEnd = indexesIn(room).includes(end);
  const continuationWidth = reachesEnd ? 0 : text.measure(LOG.continuation(end)) + GAP_PX;
  const indexes = indexesIn(room - continuationWidth);
  const isLong = end > indexes.length && indexes.length >= 2 * ROUND_LABEL_STEP;
  for (const layout of layouts) {
    layout.columns = indexes.map((index) => ({
      index,
      width: widthOf(index),
      isSnapshot: index < begin,
    }));
    layout.labelStep = isLong ? ROUND_LABEL_STEP : Math.ceil(labelWidth / width);
  }
}

/** The sizes of one run's logs. `arrange` completes them. */
export class LogLayout {
  /** @type {Column[]} */
  columns = [];
  /** Whether a cell has its key above its value. */
  isStacked = false;
  hasList = false;
  listRows = 0;
  /** Only one index in this many has a label. */
  labelStep = 1;

  /**
   * @param {LogState} state
   * @param {Box} box
   * @param {{ title: string, showsProgress: boolean }} options
   */
  constructor(state, box, { title, showsProgress }) {
    this.state = state;
    this.box = box;
    this.text = box.text;
    this.title = title;
    this.showsProgress = showsProgress;
    this.rowHeight = Math.min(COMMAND_ROW_PX, this.heightOfRows(FOOT_PX));
    this.fixed = this.fixedWidths();
  }

  addList() {
    this.hasList = true;
    this.isStacked = false;
    this.shareHeight();
    this.fixed = this.fixedWidths();
  }

  /** Whether a row has room for two lines of text. */
  get isTall() {
    return this.rowHeight >= TWO_LINES_PX;
  }

  /** The width for the columns of indexes. */
  get room() {
    return this.box.width - sum(Object.values(this.fixed));
  }

  /** The width that is left after the columns, for notes. */
  get spareWidth() {
    return Math.max(0, this.room - sum(this.columns.map(({ width }) => width)));
  }

  get footHeight() {
    return this.box.height - HEAD_PX - this.state.servers.length * this.rowHeight;
  }

  /** How many indexes the kernel must send to fill the box. */
  get capacity() {
    const columns = Math.floor((this.box.width - NAME_PX) / NARROWEST_PX);
    return Math.max(1, columns, Math.floor(this.box.height / LINE_PX));
  }

  /** Whether the kernel has sent every entry that could be shown. */
  get isWindowFull() {
    const { begin, end, first, last } = this.state;
    return last - first + 1 >= Math.min(this.capacity, end - begin + 1);
  }

  /**
   * The height of each row if `footerHeight` is left below the rows.
   * @param {number} footerHeight
   */
  heightOfRows(footerHeight) {
    return (this.box.height - HEAD_PX - footerHeight) / this.state.servers.length;
  }

  /**
   * Divides the height between rows and list. The list gets at least one line, and more as long as
   * the rows stay readable.
   */
  shareHeight() {
    const rowHeightWith = (/** @type {number} */ lines) =>
      this.heightOfRows(SLIDER_PX + lines * LINE_PX);
    let lines = WANTED_LINES;
    while (lines > 1 && rowHeightWith(lines) < LOWEST_ROW_PX) lines -= 1;
    const wantedRow = this.state.servers.length < MANY_SERVERS ? TERM_ROW_PX : CROWDED_ROW_PX;
    while (rowHeightWith(lines + 1) >= wantedRow) lines += 1;
    this.listRows = lines;
    this.rowHeight = Math.min(TERM_ROW_PX, rowHeightWith(lines));
  }

  // ---- columns

  /**
   * The widths of the columns before the indexes: `name` for the servers' names, and `notes` for
   * matchIndex and nextIndex if those are shown.
   */
  fixedWidths() {
    const { state, text, title, showsProgress } = this;
    const names = state.servers.map((server) => this.nameWidth(server));
    const titleWidth = (text.measure(title, BOLD) * TITLE_PX) / TEXT_PX + LEGEND_BUTTON_PX;
    /** @type {Record<string, number>} */
    const widths = { name: Math.max(NAME_PX, titleWidth, ...names) };
    if (showsProgress) {
      const labels = ["match next", `${state.end}  ${state.end + 1}`];
      widths.notes = Math.max(...labels.map((label) => text.measure(label))) + 2 * GAP_PX;
    }
    return widths;
  }

  /** @param {LogRowState} server */
  nameWidth(server) {
    const note = this.text.measure(this.serverNote(server));
    // Reserve room for "halted", so that a crash does not move the columns.
    if (this.isTall) return Math.max(note, this.text.measure("halted")) + GAP_PX;
    if (!note) return 0;
    return note + GAP_PX + (server.role === "leader" ? NAME_PX : NAME_BEFORE_NOTE_PX);
  }

  /**
   * A word on a server's condition, such as "paused", or "" if there is no room.
   * @param {LogRowState} server
   */
  serverNote({ alive, halted, paused, place }) {
    if (!alive && this.isTall) return halted ? "halted" : "down";
    if (!alive || this.box.width < NARROW_BOX_PX) return "";
    return paused ? "paused" : PLACES[place];
  }

  /** @param {number} index */
  canShrink(index) {
    return this.linesAt(index).every(({ entry }) => !entry || isBookkeeping(entry));
  }

  /** @param {number} index @param {boolean} isShrunk */
  commandWidth(index, isShrunk) {
    const widths = this.linesAt(index).map(({ entry }) =>
      entry ? this.entryWidth(entry, isShrunk) : 0,
    );
    return Math.max(isShrunk ? 0 : NARROWEST_PX, this.text.measure(`${index}`) + GAP_PX, ...widths);
  }

  get snapshotWidth() {
    return this.text.measure("snapshot") + CELL_PADDING_PX;
  }

  /** The width that an entry's text needs. @param {EntryState} entry @param {boolean} isShrunk */
  entryWidth(entry, isShrunk) {
    const term = this.text.measure(`${entry.term}`);
    if (isShrunk) return term + CELL_PADDING_PX - SLACK_PX;
    if (this.isFiller(entry)) return term + CELL_PADDING_PX;
    const [start, end] = this.cellParts(entry);
    const startWidth = term + GAP_PX / 2 + this.text.measure(start);
    const endWidth = this.text.measure(end, entry.kind === "command" ? BOLD : undefined);
    const width = this.isStacked ? Math.max(startWidth, endWidth) : startWidth + endWidth;
    return width + CELL_PADDING_PX;
  }

  /** Whether an entry shows only its term, as in the paper's figures. @param {EntryState} entry */
  isFiller(entry) {
    return this.state.is_figure && entry.kind === "filler";
  }

  /**
   * The two parts of a cell's command, such as "x=" and "1". In a stacked cell, a command with only
   * one part goes below the term.
   * @param {EntryState} entry
   */
  cellParts(entry) {
    if (this.isFiller(entry)) return ["", ""];
    const [start, end] = entry.cell;
    if (!this.isStacked) return [start, end];
    return end ? [start.trimEnd(), end] : ["", start];
  }

  /** The width of a column that has only terms. */
  get termWidth() {
    const { state, text } = this;
    const numbers = new Set(Object.values(state.cells).flat());
    // A cell is a position in `entries`, or null. Nothing is at position -1, so null gives term 0.
    const terms = [...numbers].map((number) => state.entries[number ?? -1]?.term ?? 0);
    return Math.max(NARROWEST_PX, text.measure(`${Math.max(0, ...terms)}`) + 2 * GAP_PX);
  }

  // ---- rows

  /**
   * The indexes of each band: a long run of committed entries of one term, none of which is marked.
   * @param {LogRowState} server
   */
  bandsOf(server) {
    const isShort = this.state.servers.every(({ last }) => last <= SHORT_LOG);
    if (!this.hasList || isShort) return [];
    /** @type {number[][]} */
    const runs = [];
    let runTerm = null;
    for (const { index } of this.columns) {
      const entry = this.entryAt(index, server);
      const isMarked = this.noteAt(index, server).fate || this.state.evidence?.[server.id]?.[index];
      if (!entry || index > server.commit || isMarked || entry.kind === "configuration") {
        runTerm = null;
        continue;
      }
      if (entry.term !== runTerm) runs.push([]);
      runTerm = entry.term;
      runs.at(-1)?.push(index);
    }
    return runs.filter((run) => run.length >= SHORTEST_BAND);
  }

  /** The wordings of the note after a log's last entry. @param {LogRowState} server */
  rowNotes({ last, loss_note, end_text }) {
    if (loss_note) return [loss_note];
    const emptyColumns = (this.columns.at(-1)?.index ?? 0) - last;
    return this.hasList && emptyColumns >= LAGGING_COLUMNS ? [end_text, LOG.endsAt(last)] : [];
  }

  // ---- the list

  /** The widths of a line's index and of its term's stripe, each with the gap after it. */
  get lineHead() {
    return { index: this.text.measure(`${this.state.end}`) + GAP_PX, term: TERM_STRIPE_PX };
  }

  // ---- the state

  /**
   * One line for each distinct entry, the latest term first.
   * @param {number} index
   * @returns {Line[]}
   */
  linesAt(index) {
    /** @type {Map<EntryState, Line>} */
    const lines = new Map();
    for (const server of this.state.servers) {
      const entry = this.entryAt(index, server);
      if (!entry) continue;
      const line = lines.get(entry) ?? { index, entry, holders: [], ...this.noteAt(index, server) };
      line.holders.push(server.id);
      lines.set(entry, line);
    }
    if (!lines.size) return [{ index, holders: [], fate: "", note: "" }];
    return [...lines].sort(([a], [b]) => b.term - a.term).map(([, line]) => line);
  }

  /** @param {number} index @param {LogRowState} server @returns {EntryState | undefined} */
  entryAt(index, server) {
    const { entries, cells, first } = this.state;
    const position = cells[server.id][index - first] ?? null;
    return position === null ? undefined : entries[position];
  }

  /**
   * The fate of a server's entry and the remark on it in the list. Each is "" if there is none.
   * @param {number} index @param {LogRowState} server
   */
  noteAt(index, server) {
    const coveringNote = this.state.notes.find(
      ({ first, last, holders }) => first <= index && index <= last && holders.includes(server.id),
    );
    return { fate: coveringNote?.fate ?? "", note: coveringNote?.text ?? "" };
  }

  /** The first wording that fits, or "". @param {string[]} wordings @param {number} width */
  choose(wordings, width) {
    return wordings.find((wording) => this.text.measure(wording) <= width) ?? "";
  }
}

/**
 * Shares the spare room among the narrow columns.
 * @param {Column[]} columns
 * @param {number} spareWidth
 */
function widenColumns(columns, spareWidth) {
  const narrow = columns.filter(({ width }) => width < ROOMY_PX);
  const share = Math.floor(spareWidth / narrow.length);
  for (const column of narrow) column.width = Math.min(ROOMY_PX, column.width + share);
  return columns;
}

/**
 * Gives tight columns some of the spare room.
 * @param {Column[]} columns
 * @param {number} spareWidth
 */
function padColumns(columns, spareWidth) {
  const share = Math.min(CELL_PADDING_PX, Math.floor(spareWidth / columns.length));
  return columns.map((column) => ({ ...column, width: column.width + share }));
}
