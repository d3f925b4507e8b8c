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
const STORY = ".rl-caption.rl-mode-story";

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

  /** @returns {Grid} */
  arrange() {
    const { state, rows, highlighted } = this;
    const lab = this.root.closest(".rl-lab");
    const story = lab?.querySelector(STORY);
    const isAsked = lab?.matches(".rl-show-match-index") || story?.matches(".rl-shows-match_index");
    const isCompact = state.servers.length >= COMPACT_FROM;
    const digits = 7 * String(state.end + 1).length;
    /** @type {Record<string, number>} */
    const fixed = { name: NAME_PX };
    if (!state.is_opaque && (isAsked || this.selected.includes(state.leader)))
      fixed.notes = (40 + digits) * (isCompact ? 2 : 1);
    if (state.servers.some((server) => server.snapshot)) fixed.snapshot = Math.max(56, 24 + digits);
    const room = rows.room - (fixed.notes ?? 0) - (fixed.snapshot ?? 0);
    // the newest entry and both sides of a difference must fit
    const third = Math.floor((room - foldWidth(state.begin, state.end) * 2) / 3);
    const widest = Math.min(WIDEST_PX, Math.max(READABLE_PX, third));
    const told = state.ranked.filter((index) => story && index === highlighted?.index);
    const ranked = this.opened
      ? rankFrom(state.ranked, this.opened)
      : [...new Set([...told, ...state.ranked])];
    const grid = { state, rows, isCompact, highlighted, fixed, columns: [] };
    const widthOf = (/** @type {number} */ index) => Math.min(entryWidth(index, grid), widest);
    return {
      ...grid,
      columns: [...Object.keys(fixed), ...fitColumns(ranked, state, widthOf, room), "rest"],
    };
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
    const name = wording(state).title;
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
    text: isFold ? "" : rows.fit(sharedKey(first, grid), width, allTexts(grid)),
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
  if (state.end === 0) return { text: wording(state).empty, title: null, class: null };
  return { text: wording(state).legend, title: LOG.boxShapes, class: "rl-key" };
}

/** @param {LogState} state */
function wording(state) {
  if (state.has_saved_logs) return SAVED_LOG;
  return state.is_opaque ? APPLIED : LOG;
}

export default defineView("log", (root, send) => new LogGrid(root, send));
