// Chooses the lines of the list, and breaks them into rows. The browser breaks nothing itself, so
// a line takes exactly the rows that are counted here.

import { clip } from "../../js/text_fitter.js";
import { LOG } from "../../text/views.js";
import { BOLD } from "./log_layout.js";

/** @import { Line, LogLayout } from "./log_layout.js" */
/**
 * `parts` has the rows of the command's start, of its value and of the note. A partial line only
 * uses up rows that are too few for all of its index.
 * @typedef {Line & { parts: string[][], rows: number, isPartial?: boolean }} FittedLine
 */

/** A shorter command is shown whole. */
const LONG_COMMAND = 60;
const MAX_COMMAND_ROWS = 3;
/** A value that would begin with less room begins on the next row. */
const SHORTEST_VALUE_PX = 60;
const NOTE_GAP_PX = 2;
const SCROLL_BAR_PX = 11;
/** The fates whose values log_grid.css does not make bold. */
const STRUCK_THROUGH = /overwritten|skipped/;

export class LogLines {
  /** @param {LogLayout} layout */
  constructor(layout) {
    this.layout = layout;
    this.head = layout.lineHead;
    this.width = layout.box.width - this.head.index - this.head.term;
  }

  /**
   * The lines that fill the list: those of `anchor`, then those before it, then those after it.
   * @param {number} anchor @returns {FittedLine[]}
   */
  around(anchor) {
    const { state, listRows } = this.layout;
    if (state.first > state.last) return []; // only the other of two compared runs has entries
    const index = Math.max(state.first, Math.min(anchor, state.last));
    const lines = this.wholeAt(index, this.width);
    const free = () => listRows - rowsOf(lines);
    if (free() < 0) return this.wholeAt(index, this.width - SCROLL_BAR_PX);
    const add = (/** @type {number} */ other) => {
      if (lines.some((line) => line.index === other)) return true;
      const more = this.wholeAt(other, this.width);
      const fits = rowsOf(more) <= free();
      if (fits) lines.push(...more);
      return fits;
    };
    if (anchor === state.newest) this.conflicts().every(add);
    let before = index - 1;
    while (before >= state.first && add(before)) before -= 1;
    let after = index + 1;
    while (after <= state.last && add(after)) after += 1;
    for (const next of [before, after].filter((it) => state.first <= it && it <= state.last))
      lines.push(...this.partialAt(next, free()));
    return lines.sort((one, other) => one.index - other.index);
  }

  /** The indexes in view whose entries conflict, the newest first. */
  conflicts() {
    const indexes = this.layout.columns.map(({ index }) => index);
    return indexes.filter((index) => this.layout.linesAt(index).length > 1).reverse();
  }

  /**
   * The farthest position on the way to `target` that passes over no line unseen.
   * @param {number} cursor @param {number} target
   */
  reach(cursor, target) {
    const step = Math.sign(target - cursor);
    const seen = this.wholeIndexes(cursor);
    let unseen = cursor;
    while (seen.includes(unseen)) unseen += step;
    let reached = cursor + step;
    while (reached !== target) {
      const next = reached + step;
      const shown = [...seen, ...this.wholeIndexes(next)];
      for (let index = unseen; (next - index) * step >= 0; index += step)
        if (!shown.includes(index)) return reached;
      reached = next;
    }
    return reached;
  }

  /** @param {number} anchor */
  wholeIndexes(anchor) {
    const whole = this.around(anchor).filter(({ isPartial }) => !isPartial);
    return whole.map(({ index }) => index);
  }

  /** @param {number} index @param {number} width */
  wholeAt(index, width) {
    return this.layout.linesAt(index).map((line) => this.fit(line, width));
  }

  /** The notes matter most, and the last lines have them. @param {number} index @param {number} rows */
  partialAt(index, rows) {
    const lines = this.wholeAt(index, this.width).reverse().slice(0, rows);
    let spare = rows - lines.length;
    const partial = lines.map((line) => {
      const room = Math.min(line.rows, 1 + spare);
      spare -= room - 1;
      return { ...(room < line.rows ? this.squeeze(line, room) : line), isPartial: true };
    });
    return partial.reverse();
  }

  /** A long value leaves half of the list to the others. @param {Line} line @param {number} width */
  fit(line, width) {
    const { text, listRows } = this.layout;
    const [start, value] = commandOf(line);
    const starts = this.wrap(start, 0, width, Infinity);
    const used = text.measure(starts.at(-1) ?? "");
    const share = Math.min(MAX_COMMAND_ROWS, Math.floor(listRows / 2));
    const fewest = width - used < SHORTEST_VALUE_PX ? 2 : 1;
    const isLong = start.length + value.length >= LONG_COMMAND;
    const most = isLong ? Math.max(fewest, share - starts.length + 1) : Infinity;
    const weight = STRUCK_THROUGH.test(line.fate) ? undefined : BOLD;
    const values = this.wrap(value, used, width, most, weight);
    const end = text.measure(values.at(-1) ?? "", weight) + (values.length > 1 ? 0 : used);
    const notes = this.wrap(line.note, 0, width, Infinity);
    const sharesRow = !line.note || end + NOTE_GAP_PX + text.measure(line.note) <= width;
    const rows = starts.length + values.length - 1 + (sharesRow ? 0 : notes.length);
    return { ...line, parts: [starts, values, notes], rows };
  }

  /** Cuts a line to fewer rows than it needs. @param {Line} line @param {number} rows */
  squeeze(line, rows) {
    const { text } = this.layout;
    const note = text.fit(line.note, this.width - SHORTEST_VALUE_PX);
    const command = commandOf(line).join("");
    const width = note && rows === 1 ? this.width - text.measure(note) - NOTE_GAP_PX : this.width;
    const starts = this.wrap(command, 0, width, note ? Math.max(1, rows - 1) : rows);
    return { ...line, parts: [starts, [""], [note]], rows };
  }

  /**
   * Breaks a text after spaces, and within a word only if it is wider than a row.
   * @param {string} words @param {number} used What the first row has already.
   * @param {number} width @param {number} most The last of this many rows is cut.
   * @param {number} [weight]
   */
  wrap(words, used, width, most, weight) {
    const { text } = this.layout;
    const rows = [];
    let rest = words;
    let free = width - used;
    while (rows.length + 1 < most && rest.length > 1 && text.measure(rest, weight) > free) {
      const fits = (/** @type {string} */ cut) => text.measure(cut.slice(0, -1), weight) <= free;
      const fitting = clip(`${rest}…`, fits).slice(0, -1);
      const wordStart = fitting.lastIndexOf(" ") + 1;
      const [word] = rest.slice(wordStart).match(/^[^ ]* ?/) ?? [""];
      const row = text.measure(word, weight) <= width ? rest.slice(0, wordStart) : fitting;
      if (!row && free === width) break; // not even a letter fits
      rows.push(row);
      rest = rest.slice(row.length);
      free = width;
    }
    return [...rows, rest && text.fit(rest, free, weight)];
  }
}

/** @param {Line} line */
function commandOf({ entry }) {
  return entry?.line ?? [LOG.compacted, ""];
}

/** @param {FittedLine[]} lines */
function rowsOf(lines) {
  return lines.reduce((total, { rows }) => total + rows, 0);
}
