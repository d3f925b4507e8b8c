// Chooses the lines of the list below the logs, and wraps them into rows. The browser does no
// wrapping of its own, so a line takes exactly the rows that are counted here.
//
// A line describes one entry, and takes one or more rows of text. An index has several lines if the
// servers' entries conflict there. The browser has only the entries from `state.first` to
// `state.last`.

import { clip } from "../../js/text_fitter.js";
import { LOG } from "../../text/views.js";
import { isBookkeeping } from "./log_layout.js";

/** @import { Line, LogLayout } from "./log_layout.js" */
/**
 * `parts` holds three lists of rows: the start of the command, its value, and the note. A partial
 * line belongs to an index that is not shown in full.
 * @typedef {Line & { parts: string[][], rows: number, isPartial?: boolean }} FittedLine
 */

/** Commands with fewer characters than this are never shortened. */
const LONG_COMMAND = 60;
const MAX_COMMAND_ROWS = 3;
/** A value that would begin with less room begins on the next row. */
const SHORTEST_VALUE_PX = 60;
const NOTE_GAP_PX = 6;
const SCROLL_BAR_PX = 11;

export class LogLines {
  /** @param {LogLayout} layout */
  constructor(layout) {
    this.layout = layout;
    this.head = layout.lineHead;
    this.width = layout.box.width - this.head.index - this.head.term;
  }

  /**
   * The lines that fill the list: those of `anchor`, the writes in conflict, the lines before
   * `anchor`, and those after it. widgets/models/log_layout.py chooses in the same order.
   * @param {number} anchor @returns {FittedLine[]}
   */
  around(anchor) {
    const { state, listRows } = this.layout;
    if (state.first > state.last) return []; // only the other of two compared runs has entries
    const index = Math.max(state.first, Math.min(anchor, state.last));
    const lines = this.wholeAt(index, this.width);
    const freeRows = () => listRows - rowsOf(lines);
    // If this index alone overflows the list, the list gets a scroll bar.
    if (freeRows() < 0) return this.wholeAt(index, this.width - SCROLL_BAR_PX);
    const missingAt = (/** @type {number} */ otherIndex) => {
      const listed = lines.filter((line) => line.index === otherIndex).map(({ entry }) => entry);
      return this.wholeAt(otherIndex, this.width).filter(({ entry }) => !listed.includes(entry));
    };
    const addIfFits = (/** @type {FittedLine[]} */ newLines) => {
      const fits = rowsOf(newLines) <= freeRows();
      if (fits) lines.push(...newLines);
      return fits;
    };
    // At the newest entry, conflicts matter more than the neighbouring indexes.
    const conflicts = anchor === state.newest ? this.conflicts() : [];
    for (const line of conflicts.flatMap((conflict) => missingAt(conflict).reverse())) {
      if (!isBookkeeping(line.entry) && !addIfFits([line])) break;
    }
    let previousIndex = index - 1;
    while (previousIndex >= state.first && addIfFits(missingAt(previousIndex))) previousIndex -= 1;
    let nextIndex = index + 1;
    while (nextIndex <= state.last && addIfFits(missingAt(nextIndex))) nextIndex += 1;
    for (const line of lines)
      line.isPartial = conflicts.includes(line.index) && missingAt(line.index).length > 0;
    // Fill the remaining rows with the beginning of the lines that did not fit.
    for (const neighbour of [previousIndex, nextIndex]) {
      const isInWindow = state.first <= neighbour && neighbour <= state.last;
      if (isInWindow) lines.push(...this.cutTo(missingAt(neighbour), freeRows()));
    }
    return lines.sort((a, b) => a.index - b.index || (b.entry?.term ?? 0) - (a.entry?.term ?? 0));
  }

  /**
   * Names each term once, on its first line that has room and no other note.
   * @param {FittedLine[]} lines @returns {FittedLine[]}
   */
  withTerms(lines) {
    if (rowsOf(lines) > this.layout.listRows) return lines; // A scroll bar takes the room.
    const namedTerms = new Set();
    return lines.map((line) => {
      const term = line.entry?.term;
      if (!term || line.note || namedTerms.has(term)) return line;
      const namedLine = this.fit({ ...line, note: LOG.term(term) }, this.width);
      if (namedLine.rows > line.rows) return line;
      namedTerms.add(term);
      return namedLine;
    });
  }

  /** The indexes in view whose entries conflict, the newest first. */
  conflicts() {
    const indexes = this.layout.columns.map(({ index }) => index);
    return indexes.filter((index) => this.layout.linesAt(index).length > 1).reverse();
  }

  /**
   * How far the list can scroll towards `target` without skipping a line that was never shown.
   * @param {number} cursor @param {number} target
   */
  reach(cursor, target) {
    const step = Math.sign(target - cursor);
    const currentIndexes = this.wholeIndexes(cursor);
    let firstHiddenIndex = cursor;
    while (currentIndexes.includes(firstHiddenIndex)) firstHiddenIndex += step;
    let position = cursor + step;
    while (position !== target) {
      const next = position + step;
      // Going on to `next` is allowed only if every index up to it is shown, now or then.
      const visibleIndexes = [...currentIndexes, ...this.wholeIndexes(next)];
      for (let index = firstHiddenIndex; (next - index) * step >= 0; index += step)
        if (!visibleIndexes.includes(index)) return position;
      position = next;
    }
    return position;
  }

  /** The indexes that are shown in full when the list ends at `anchor`. @param {number} anchor */
  wholeIndexes(anchor) {
    const fullLines = this.around(anchor).filter(({ isPartial }) => !isPartial);
    return fullLines.map(({ index }) => index);
  }

  /**
   * The lines of one index, each with all the rows that it needs.
   * @param {number} index
   * @param {number} width
   * @returns {FittedLine[]}
   */
  wholeAt(index, width) {
    return this.layout.linesAt(index).map((line) => this.fit(line, width));
  }

  /**
   * The lines of one index, cut to this many rows. The last lines are kept, because they have the
   * notes.
   * @param {FittedLine[]} wholeLines
   * @param {number} rows
   */
  cutTo(wholeLines, rows) {
    const lines = [...wholeLines].reverse().slice(0, rows);
    let spareRows = rows - lines.length;
    const partialLines = lines.map((line) => {
      const room = Math.min(line.rows, 1 + spareRows);
      spareRows -= room - 1;
      return { ...(room < line.rows ? this.squeeze(line, room) : line), isPartial: true };
    });
    return partialLines.reverse();
  }

  /**
   * Wraps a line into rows. A long value takes at most about half of the list.
   * @param {Line} line
   * @param {number} width
   */
  fit(line, width) {
    const { text, listRows } = this.layout;
    const [start, value] = commandOf(line);
    const startRows = this.wrap(start, 0, width, Infinity);
    const usedWidth = text.measure(startRows.at(-1) ?? "");
    const rowLimit = Math.min(MAX_COMMAND_ROWS, Math.floor(listRows / 2));
    const minValueRows = width - usedWidth < SHORTEST_VALUE_PX ? 2 : 1;
    const isLong = start.length + value.length >= LONG_COMMAND;
    const maxValueRows = isLong
      ? Math.max(minValueRows, rowLimit - startRows.length + 1)
      : Infinity;
    const valueRows = this.wrap(value, usedWidth, width, maxValueRows);
    const lastRowWidth =
      text.measure(valueRows.at(-1) ?? "") + (valueRows.length > 1 ? 0 : usedWidth);
    const noteRows = this.wrap(line.note, 0, width, Infinity);
    const sharesRow = !line.note || lastRowWidth + NOTE_GAP_PX + text.measure(line.note) <= width;
    // The value begins in the last row of the command's start, so that row counts only once.
    const rows = startRows.length + valueRows.length - 1 + (sharesRow ? 0 : noteRows.length);
    return { ...line, parts: [startRows, valueRows, noteRows], rows };
  }

  /** Cuts a line to fewer rows than it needs. @param {Line} line @param {number} rows */
  squeeze(line, rows) {
    const { text } = this.layout;
    const note = text.fit(line.note, this.width - SHORTEST_VALUE_PX);
    const command = commandOf(line).join("");
    const width = note && rows === 1 ? this.width - text.measure(note) - NOTE_GAP_PX : this.width;
    const startRows = this.wrap(command, 0, width, note ? Math.max(1, rows - 1) : rows);
    return { ...line, parts: [startRows, [""], [note]], rows };
  }

  /**
   * Breaks a text after spaces, and within a word only if it is wider than a row.
   * @param {string} words
   * @param {number} usedWidth The width that is already taken in the first row.
   * @param {number} width
   * @param {number} maxRows The last row is cut if the text needs more.
   */
  wrap(words, usedWidth, width, maxRows) {
    const { text } = this.layout;
    const rows = [];
    let rest = words;
    let freeWidth = width - usedWidth;
    while (rows.length + 1 < maxRows && rest.length > 1 && text.measure(rest) > freeWidth) {
      // `clip` finds the longest prefix that fits, but ends it with "…", which is removed again.
      const fits = (/** @type {string} */ candidate) =>
        text.measure(candidate.slice(0, -1)) <= freeWidth;
      const prefix = clip(`${rest}…`, fits).slice(0, -1);
      const wordStart = prefix.lastIndexOf(" ") + 1;
      const [word] = rest.slice(wordStart).match(/^[^ ]* ?/) ?? [""];
      // `word` is the one that the prefix cuts, with its trailing space.
      const row = text.measure(word) <= width ? rest.slice(0, wordStart) : prefix;
      if (!row && freeWidth === width) break; // Not even one letter fits.
      rows.push(row);
      rest = rest.slice(row.length);
      freeWidth = width;
    }
    const lastRow = rest ? text.fit(rest, freeWidth) : "";
    return [...rows, lastRow];
  }
}

/** A line's command in two parts, such as "SET x " and "1". @param {Line} line */
function commandOf({ entry }) {
  return entry?.line ?? [LOG.compacted, ""];
}

/** @param {FittedLine[]} lines */
function rowsOf(lines) {
  return lines.reduce((total, { rows }) => total + rows, 0);
}
