// The logs: one row for each server. The most important indexes have a column each, and those
// between them are folded.

import { button, html, reconcile, setAttributes, setHidden, termClass } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { COMPACT_FROM, NAME_PX, ServerRows, widthStyle } from "../../js/server_rows.js";
import { APPLIED, LOG, SAVED_LOG } from "../../text/views.js";
import { fitColumns, foldWidth, rankFrom } from "./log_columns.js";
import { allTexts, columnKey, entryWidth, fateClass, sharedKey, updateLogRow } from "./log_row.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { Column } from "./log_columns.js" */
/** @import { Grid } from "./log_row.js" */

const COMPACT_HEAD_PX = 66; // the index beside its copies
const WIDEST_PX = 190;
const READABLE_PX = 92;
const DIGIT_PX = 7;
const STORY = ".rl-caption.rl-mode-story";
const WORDING = { reported: LOG, saved: SAVED_LOG, applied: APPLIED };

class LogGrid {
  /** @type {LogState} */
  state;
  /** @type {{ index: number, step: number } | null} The fold that the person has opened. */
  opened = null;
  /** @type {{ servers: string[], index: number } | undefined} */
  highlighted;
  /** @type {string[]} */
  selected = [];
  /** Whether it has ever shown an entry. Going back in time must not change the layout. */
  isUsed = false;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    this.rows = new ServerRows(
      root,
      "logs",
      () => this.draw(),
      (box) => this.activate(box),
    );
    this.legend = html("small");
    this.follow = button(LOG.follow, {
      "data-do": "follow",
      hidden: true,
      onclick: () => this.open(null),
    });
    this.rows.foot.append(this.legend, this.follow);
    root.addEventListener("rl-highlight", (/** @type {any} */ { detail }) => {
      this.highlighted = detail?.entry;
      this.draw();
    });
    root.addEventListener("rl-select-servers", (/** @type {any} */ { detail }) => {
      this.selected = detail;
      this.draw();
    });
  }

  /** Opens a fold, asks why an entry is not committed, or shows it. @param {HTMLElement} box */
  activate(box) {
    const { index, first, last } = box.parentElement?.dataset ?? {};
    const { can_ask, ranked } = this.state;
    if (first) {
      const isLeading = !box.parentElement?.matches("[data-index] ~ *");
      const opened = { index: Number(isLeading ? last : first), step: isLeading ? -1 : 1 };
      if (can_ask || ranked.includes(opened.index)) this.open(opened);
      else this.rows.showDetail(box, LOG.notInPage);
    } else if (can_ask && box.matches(".rl-open")) {
      const server = box.closest("tr")?.dataset.log ?? "";
      this.send({ type: "AskAboutEntry", server, index: Number(index) });
    } else this.rows.showDetail(box);
  }

  /** @param {LogGrid["opened"]} opened */
  open(opened) {
    this.opened = opened;
    this.send({ type: "ScrollLog", from: opened?.index ?? null });
    this.draw();
    if (opened) this.follow.focus({ preventScroll: true }); // the fold may be gone
  }

  /** @param {LogState} state */
  update(state) {
    if (this.state?.is_scrolled && !state.is_scrolled) this.opened = null;
    this.state = state;
    this.isUsed ||= state.end > 0;
    this.rows.setCount(state.servers.length);
    this.draw();
  }

  /** The caption of the story that the lab is telling, if any. */
  get story() {
    return this.root.closest(".rl-lab")?.querySelector(STORY);
  }

  /** Whether a column shows the leader's nextIndex and matchIndex for each follower. */
  get showsProgress() {
    if (this.state.source !== "reported") return false;
    const labAsks = this.root.closest(".rl-lab")?.matches(".rl-show-match-index");
    const storyAsks = this.story?.matches(".rl-shows-match_index");
    return labAsks || storyAsks || this.selected.includes(this.state.leader);
  }

  /** The widths of the columns before the entries, by name. @param {boolean} isCompact */
  fixedWidths(isCompact) {
    const indexPx = DIGIT_PX * String(this.state.end + 1).length;
    const hasSnapshot = this.state.servers.some((server) => server.snapshot);
    /** @type {Record<string, number>} */
    const widths = { name: NAME_PX };
    if (this.showsProgress) {
      const notesPerLine = isCompact ? 2 : 1;
      widths.notes = (40 + indexPx) * notesPerLine;
    }
    if (hasSnapshot) widths.snapshot = Math.max(56, 24 + indexPx);
    return widths;
  }

  /** The indexes that may get a column, most important first. */
  rankedIndexes() {
    const { ranked } = this.state;
    if (this.opened) return rankFrom(ranked, this.opened);
    const storyIndex = this.story ? this.highlighted?.index : undefined;
    if (storyIndex === undefined || !ranked.includes(storyIndex)) return ranked;
    return [storyIndex, ...ranked.filter((index) => index !== storyIndex)];
  }

  /** Chooses the columns that fit, and their widths. @returns {Grid} */
  arrange() {
    const { state, rows, highlighted } = this;
    const isCompact = state.servers.length >= COMPACT_FROM;
    const fixed = this.fixedWidths(isCompact);
    const grid = { state, rows, isCompact, highlighted, fixed, columns: [] };

    const room = rows.room - (fixed.notes ?? 0) - (fixed.snapshot ?? 0);
    // three entries must fit beside two folds: the newest, and both sides of a difference
    const third = Math.floor((room - foldWidth(state.begin, state.end) * 2) / 3);
    const widest = Math.min(WIDEST_PX, Math.max(READABLE_PX, third));
    const widthOf = (/** @type {number} */ index) => Math.min(entryWidth(index, grid), widest);
    const entries = fitColumns(this.rankedIndexes(), state, widthOf, room);
    return { ...grid, columns: [...Object.keys(fixed), ...entries, "rest"] };
  }

  draw() {
    const { state, rows } = this;
    if (!state || !rows.room) return;
    const grid = this.arrange();
    reconcile(rows.head, grid.columns, columnKey, makeHead, (head, column) =>
      updateHead(head, column, grid),
    );
    reconcile(
      rows.body,
      state.servers,
      (server) => server.id,
      (server) => html("tr", { "data-log": server.id }),
      (row, server) => updateLogRow(row, server, grid),
    );
    setAttributes(this.legend, legendOf(grid));
    this.root.closest(".rl-lab-servers")?.toggleAttribute("data-unused", !this.isUsed);
    setHidden(this.follow, !this.opened && !state.is_scrolled);
    rows.refreshTabStop();
  }

  stop() {
    this.rows.observer.disconnect();
  }
}

/** @param {Column | string} column */
function makeHead(column) {
  if (column === "rest") return html("td");
  if (typeof column === "string") return html("th", { scope: "col", class: `rl-${column}` });
  return html("th", { scope: "col", class: "rl-index" }, html("span"), html("span"), html("div"));
}

/**
 * With an uncommitted index, shows how many servers have its entry.
 * @param {Element} head @param {Column | string} column @param {Grid} grid
 */
function updateHead(head, column, grid) {
  const { state, fixed, rows } = grid;
  if (column === "rest") return;
  if (typeof column === "string") {
    const name = WORDING[state.source].title;
    const text = { name, notes: LOG.progress(state.leader) }[column] ?? column;
    setAttributes(head, { text, style: widthStyle(fixed[column]) });
    return;
  }
  const { first, last, width, isFold } = column;
  const copies = state.copies.find((one) => !isFold && one.index === first);
  const [count, index, key] = head.children;
  const hasRoom = !grid.isCompact || width >= COMPACT_HEAD_PX;
  setAttributes(head, { style: widthStyle(width), title: copies ? LOG.copies(copies) : null });
  setAttributes(index, { text: first === last ? `${first}` : `${first}–${last}` });
  setAttributes(key, {
    text: isFold ? "" : rows.text.fit(sharedKey(first, grid), width, allTexts(grid)),
  });
  setAttributes(count, {
    text: copies && hasRoom ? `${copies.count} of ${copies.voters}` : "",
    class: copies?.contested ? `rl-copies rl-contested ${termClass(copies.term)}` : "rl-copies",
  });
}

/** The attributes of the line below the logs. @param {Grid} grid */
function legendOf({ state }) {
  const { fate, fate_text } = state;
  if (fate) return { text: fate_text, title: fate_text, class: `rl-fate ${fateClass(fate)}` };
  if (state.end === 0) return { text: WORDING[state.source].empty, title: null, class: null };
  return { text: WORDING[state.source].legend, title: LOG.boxShapes, class: "rl-key" };
}

export default defineView("log", (root, send) => new LogGrid(root, send));
