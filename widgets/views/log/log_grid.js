// The logs: one row for each server. The most important indexes have a column each, and those
// between them are folded.

import { button, html, reconcile, setAttributes, setHidden, termClass } from "../../js/nodes.js";
import { makeDetail, showDetail } from "../../js/popover.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { TextFitter } from "../../js/text_fitter.js";
import { APPLIED, LOG, SAVED_LOG } from "../../text/views.js";
import { rankFrom } from "./log_columns.js";
import { LogLayout, rangeText, TEXT_PX } from "./log_layout.js";
import { columnKey, fateClass, updateLogRow } from "./log_row.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { Column } from "./log_columns.js" */
/** @import { Box, Highlight } from "./log_layout.js" */

const MARGIN_PX = 10;
const TWO_LINES_PX = 28;
/** What a line break can waste. */
const LONGEST_WORD_PX = 75;

const WORDING = { reported: LOG, saved: SAVED_LOG, applied: APPLIED };

class LogGrid {
  /** @type {LogState} */
  state;
  /** @type {{ index: number, step: number } | null} The fold that the person has opened. */
  opened = null;
  /** @type {Highlight | undefined} */
  highlighted;
  /** @type {string[]} */
  selected = [];
  /** @type {Box | undefined} */
  box;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    this.head = html("tr");
    this.body = html("tbody");
    this.detail = makeDetail();
    this.refreshTabStop = shareTabStop(this.body, "[role=button]");
    this.legend = html("small");
    this.follow = button(LOG.follow, {
      "data-do": "follow",
      hidden: true,
      onclick: () => this.open(null),
    });
    this.table = html("table", {}, html("thead", {}, this.head), this.body);
    const foot = html("div", { class: "rl-log-foot" }, this.legend, this.follow);
    const region = html("div", { role: "region", "aria-label": "logs" }, this.table, foot);
    root.append(region, this.detail);
    this.observer = new ResizeObserver(([entry]) => this.resize(entry));
    this.observer.observe(region);
    this.listen();
  }

  /** @param {ResizeObserverEntry} entry */
  resize({ target, contentRect: { width, height } }) {
    if (!width) return;
    const { fontSize, fontFamily } = getComputedStyle(target);
    const unit = Number.parseFloat(fontSize) / TEXT_PX;
    const text = new TextFitter(fontFamily, TEXT_PX);
    this.box = { width: width / unit, height: height / unit, text };
    this.draw();
  }

  listen() {
    const { root, body, legend } = this;
    const onClick = (/** @type {any} */ event) => {
      const box = event.target.closest("[role=button]");
      if (!box) return;
      event.preventDefault();
      this.activate(box);
    };
    body.addEventListener("click", onClick);
    body.addEventListener("keydown", (event) => {
      if (["Enter", " "].includes(event.key)) onClick(event);
    });
    legend.addEventListener("click", () => {
      if (legend.title) showDetail(this.detail, legend, legend.title);
    });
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
      else showDetail(this.detail, box, LOG.notInPage);
    } else if (can_ask && box.matches(".rl-open")) {
      const server = box.closest("tr")?.dataset.log ?? "";
      this.send({ type: "AskAboutEntry", server, index: Number(index) });
    } else showDetail(this.detail, box, box.title);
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
    setAttributes(this.root, { style: `--servers: ${state.servers.length}` });
    this.draw();
  }

  /** The lab, if it is telling a story. */
  get story() {
    return this.root.closest("[data-story=story]");
  }

  /** Whether a column shows the leader's nextIndex and matchIndex for each follower. */
  get showsProgress() {
    if (this.state.source !== "reported") return false;
    const labAsks = this.root.closest(".rl-lab")?.matches(".rl-show-match-index");
    const storyAsks = this.story?.matches("[data-shows~=match_index]");
    return labAsks || storyAsks || this.selected.includes(this.state.leader);
  }

  /** The indexes that may get a column, most important first. */
  rankedIndexes() {
    const { ranked } = this.state;
    if (this.opened) return rankFrom(ranked, this.opened);
    const storyIndex = this.story ? this.highlighted?.index : undefined;
    if (storyIndex === undefined || !ranked.includes(storyIndex)) return ranked;
    return [storyIndex, ...ranked.filter((index) => index !== storyIndex)];
  }

  draw() {
    const { state, box } = this;
    if (!state || !box) return;
    const layout = new LogLayout(state, box, {
      ranked: this.rankedIndexes(),
      title: WORDING[state.source].title,
      showsProgress: this.showsProgress,
      highlighted: this.highlighted,
    });
    setAttributes(this.table, {
      style: `--row: ${scaled(layout.rowHeight)}`,
      "data-tall": layout.isTall,
      "data-stacked": layout.isStacked,
    });
    reconcile(this.head, layout.columns, columnKey, makeHead, (head, column) =>
      updateHead(head, column, layout),
    );
    reconcile(
      this.body,
      state.servers,
      (server) => server.id,
      (server) => html("tr", { "data-log": server.id }),
      (row, server) => updateLogRow(row, server, layout),
    );
    this.drawFoot(layout, box);
    this.refreshTabStop();
  }

  /** @param {LogLayout} layout @param {Box} box */
  drawFoot(layout, { width, text }) {
    const isScrolled = this.opened !== null || this.state.is_scrolled;
    setHidden(this.follow, !isScrolled);
    const line = width - MARGIN_PX - (isScrolled ? text.measure(LOG.follow) : 0);
    const mayWrap = this.state.fate && layout.footHeight >= TWO_LINES_PX;
    const room = mayWrap ? 2 * line - LONGEST_WORD_PX : line;
    const { wordings, ...attributes } = legendOf(layout);
    setAttributes(this.legend, { ...attributes, text: layout.choose(wordings, room) });
  }

  stop() {
    this.observer.disconnect();
  }
}

/** @param {number} pixels */
function scaled(pixels) {
  return `calc(${pixels} * var(--rl-px))`;
}

/** @param {Column | string} column */
function makeHead(column) {
  if (typeof column === "string") return html("th", { scope: "col", class: `rl-${column}` });
  return html("th", { scope: "col", class: "rl-index" }, html("span"), html("span"));
}

/**
 * With an uncommitted index, shows how many servers have its entry.
 * @param {Element} head @param {Column | string} column @param {LogLayout} layout
 */
function updateHead(head, column, layout) {
  const { state, fixed, text } = layout;
  if (typeof column === "string") {
    setAttributes(head, {
      text: { name: WORDING[state.source].title, notes: "match next" }[column] ?? column,
      title: column === "notes" && LOG.progress(state.leader),
      style: `width: ${scaled(fixed[column])}`,
    });
    return;
  }
  const { first, last, width, isFold } = column;
  const copies = state.copies.find((one) => !isFold && one.index === first);
  const [index, count] = head.children;
  const heading = layout.choose([rangeText(first, last), "…"], width);
  const room = width - text.measure(heading) - MARGIN_PX;
  const share = copies ? layout.choose([`${copies.count}/${copies.voters}`], room) : "";
  setAttributes(head, {
    style: `width: ${scaled(width)}`,
    title: copies ? LOG.copies(copies) : null,
  });
  setAttributes(index, { text: heading });
  setAttributes(count, {
    text: share,
    class: copies && share ? `rl-copies ${termClass(copies.term)}` : null,
  });
}

/** The wordings and the attributes of the line below the logs. @param {LogLayout} layout */
function legendOf({ state, fixed }) {
  const { fate, fate_wordings: wordings } = state;
  const { empty, legends } = WORDING[state.source];
  if (fate) return { wordings, title: wordings[0], class: `rl-fate ${fateClass(fate)}` };
  if (state.end === 0) return { wordings: [empty], title: null, class: null };
  if (fixed.notes) return { wordings: [LOG.progress(state.leader)], title: null, class: null };
  return { wordings: legends, title: `Bar: ${legends[0]}. ${LOG.boxShapes}`, class: "rl-key" };
}

export default defineView("log", (root, send) => new LogGrid(root, send));
