// Fits the logs into a box: the height of a row, the columns, and the texts of their cells.
// Sizes are in pixels at the lab's smallest size; --rl-px scales them.

import { PLACES } from "../../text/ring.js";
import { LOG } from "../../text/views.js";
import { fitColumns } from "./log_columns.js";

/** @import { TextFitter } from "../../js/text_fitter.js" */
/** @import { Column } from "./log_columns.js" */
/** @typedef {{ width: number, height: number, text: TextFitter }} Box */
/** @typedef {{ servers: string[], index: number }} Highlight */

export const TEXT_PX = 11;
const HEAD_PX = 19;
const FOOT_PX = 16;
const TALLEST_ROW_PX = 30;
const TWO_LINES_PX = 26;
const NARROW_BOX_PX = 300;
const NAME_PX = 42;
const NAME_BEFORE_NOTE_PX = 24;
const GAP_PX = 4;
const PADDING_PX = 15;
const NARROW_FOLD_PX = 22;
const FOLD_PX = 36;
const NARROWEST_TERM_PX = 17;
const ROOMY_PX = 54;
const CRAMPED_PX = 66;
const SHORTEST_VALUE_PX = 56;
const SHORTEST_TEXT_PX = 28;
const READABLE_PX = 96;
const WIDEST_PX = 190;
/** The newest, and both sides of a difference. */
const FEWEST_ENTRIES = 3;

/** @param {number} first @param {number} last */
export function rangeText(first, last) {
  return first === last ? `${first}` : `${first}–${last}`;
}

export class LogLayout {
  /**
   * @param {LogState} state @param {Box} box
   * @param {{ ranked: number[], title: string, showsProgress: boolean, highlighted?: Highlight }} wanted
   */
  constructor(state, box, { ranked, title, showsProgress, highlighted }) {
    this.highlighted = highlighted;
    this.state = state;
    this.text = box.text;
    const rows = state.servers.length;
    this.rowHeight = Math.min(TALLEST_ROW_PX, (box.height - HEAD_PX - FOOT_PX) / rows);
    this.footHeight = box.height - HEAD_PX - rows * this.rowHeight;
    this.isTall = this.rowHeight >= TWO_LINES_PX;
    this.isNarrow = box.width < NARROW_BOX_PX;
    this.fixed = this.fixedWidths(title, showsProgress);
    this.room = Object.values(this.fixed).reduce((rest, width) => rest - width, box.width);
    /** Whether a command gets only the width of its key. */
    this.isCramped = false;
    this.allTexts = state.entries.flatMap(([, key, value]) => [key, value]);
    /** Whether a cell has its key above its value. */
    this.isStacked = false;
    /** @type {(Column | string)[]} */
    this.columns = [...Object.keys(this.fixed), ...this.arrange(ranked)];
  }

  /** Tries cells of one line, then of two, and narrower ones only to show a conflict. @param {number[]} ranked */
  arrange(ranked) {
    let columns = this.fit(ranked);
    if (this.isTall && !columns.every((column) => this.showsAll(column))) {
      this.isStacked = true;
      columns = this.fit(ranked);
    }
    if (this.hidesConflict(columns, ranked)) {
      this.isCramped = true;
      columns = this.fit(ranked);
    }
    this.widen(columns);
    return columns;
  }

  /**
   * The widths of the columns before the entries, by name.
   * @param {string} title @param {boolean} showsProgress
   */
  fixedWidths(title, showsProgress) {
    const { state, text } = this;
    const names = state.servers.map((server) => this.nameWidth(server));
    const titleWidth = (text.measure(title, 600) * 12) / TEXT_PX + GAP_PX;
    const widest = (/** @type {string[]} */ ...labels) =>
      Math.max(...labels.map((label) => text.measure(label))) + 2 * GAP_PX;
    /** @type {Record<string, number>} */
    const widths = { name: Math.max(NAME_PX, titleWidth, ...names) };
    if (showsProgress) widths.notes = widest("match next", `${state.end}  ${state.end + 1}`);
    if (state.servers.some((server) => server.snapshot))
      widths.snapshot = widest("snapshot", `to ${state.end}`);
    return widths;
  }

  /** @param {LogRowState} server */
  nameWidth(server) {
    const note = this.text.measure(this.note(server));
    // a crash must not move the columns
    if (this.isTall) return Math.max(note, this.text.measure("halted")) + GAP_PX;
    return note && note + GAP_PX + (server.role === "leader" ? NAME_PX : NAME_BEFORE_NOTE_PX);
  }

  /** What is special about a server, if there is room to say it. @param {LogRowState} server */
  note({ alive, halted, paused, place }) {
    if (!alive && this.isTall) return halted ? "halted" : "down";
    if (!alive || this.isNarrow) return "";
    return paused ? "paused" : PLACES[place];
  }

  /** @param {number[]} ranked */
  fit(ranked) {
    return fitColumns(
      ranked,
      this.state,
      (index) => this.columnWidth(index),
      (first, last) => this.foldWidth(first, last),
      this.room,
    );
  }

  /**
   * Whether the logs differ at an important index, and no column shows such a difference.
   * @param {Column[]} columns @param {number[]} ranked
   */
  hidesConflict(columns, ranked) {
    const differs = (/** @type {number} */ index) =>
      new Set(this.entriesAt(index).map(([term]) => term)).size > 1;
    const isShown = columns.some(({ isFold, first }) => !isFold && differs(first));
    return !isShown && ranked.slice(0, FEWEST_ENTRIES).some(differs);
  }

  /** @param {Column} column */
  showsAll({ isFold, first, width }) {
    return !isFold && this.entriesAt(first).every((entry) => this.entryWidth(entry) <= width);
  }

  /** Shares the spare room among the columns that can use it. @param {Column[]} columns */
  widen(columns) {
    let spare = columns.reduce((rest, { width }) => rest - width, this.room);
    const wishes = columns
      .filter(({ isFold }) => !isFold)
      .map((column) => ({ column, more: this.bestWidth(column.first) - column.width }))
      .filter(({ more }) => more > 0)
      .sort((one, other) => one.more - other.more);
    for (const [place, { column, more }] of wishes.entries()) {
      const given = Math.min(more, Math.floor(spare / (wishes.length - place)));
      column.width += given;
      spare -= given;
    }
  }

  /** @param {number} index */
  bestWidth(index) {
    return Math.max(ROOMY_PX, ...this.entriesAt(index).map((entry) => this.entryWidth(entry)));
  }

  /** @param {number} first @param {number} last */
  foldWidth(first, last) {
    if (this.room < FEWEST_ENTRIES * CRAMPED_PX) return NARROW_FOLD_PX;
    return Math.max(FOLD_PX, this.text.measure(rangeText(first, last)) + GAP_PX);
  }

  /** @param {number} index */
  columnWidth(index) {
    const widths = this.entriesAt(index).map((entry) =>
      Math.min(this.entryWidth(entry), this.widthLimit(entry)),
    );
    return Math.max(this.text.measure(`${index}`) + GAP_PX, ...widths);
  }

  /** @param {EntryState} entry */
  widthLimit(entry) {
    const [term, key, , about, kind] = entry;
    if (kind !== "command" || !this.isCramped) return WIDEST_PX;
    return Math.min(READABLE_PX, this.entryWidth([term, key, "", about, kind]));
  }

  /** The width in which all of an entry can be read. @param {EntryState} entry */
  entryWidth(entry) {
    const term = this.text.measure(`${entry[0]}`);
    if (this.isBare(entry)) return Math.max(NARROWEST_TERM_PX, term + 2 * GAP_PX + 2);
    const key = this.text.measure(entry[1]);
    const value = this.text.measure(entry[2], 600);
    const lines = this.isStacked || !value ? Math.max(key, value) : key + GAP_PX + value;
    return PADDING_PX + term + Math.max(SHORTEST_TEXT_PX, lines);
  }

  /** Whether an entry shows its term alone. @param {EntryState} entry */
  isBare(entry) {
    return this.state.is_figure && entry[4] === "filler";
  }

  /**
   * The key and the value of a cell. Only a user's data is shortened.
   * @param {EntryState} entry @param {number} width
   */
  lines(entry, width) {
    const { text, allTexts } = this;
    const [term, key, value, , kind] = entry;
    const room = width - PADDING_PX - text.measure(`${term}`);
    if (this.isBare(entry) || room < SHORTEST_TEXT_PX) return ["", ""];
    if (this.entryWidth(entry) <= width) return [key, value];
    if (kind !== "command") return [this.choose([LOG.shortLabels[kind] ?? ""], room), ""];
    if (this.isStacked || !value)
      return [text.fit(key, room, allTexts), text.fit(value, room, allTexts, 600)];
    const rest = room - GAP_PX - text.measure(key);
    if (rest < SHORTEST_VALUE_PX) return [text.fit(key, room, allTexts), ""];
    return [key, text.fit(value, rest, allTexts, 600)];
  }

  /** The first wording that fits, or "". @param {string[]} wordings @param {number} width */
  choose(wordings, width) {
    return wordings.find((wording) => this.text.measure(wording) <= width) ?? "";
  }

  /** @param {number} index @param {LogRowState} server @returns {EntryState | undefined} */
  entryAt(index, server) {
    return this.state.entries[server.cells[this.state.ranked.indexOf(index)] ?? -1];
  }

  /** @param {number} index */
  entriesAt(index) {
    const entries = new Set(this.state.servers.map((server) => this.entryAt(index, server)));
    return [...entries].filter((entry) => entry !== undefined);
  }
}
