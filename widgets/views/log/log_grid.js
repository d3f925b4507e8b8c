// The logs: one row for each server, one column for each index. The kernel sends a window of
// indexes, of which those that fit are drawn.

import {
  button,
  html,
  icon,
  reconcile,
  setAttributes,
  setAvailability,
  termClass,
} from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { APPLIED, LOG } from "../../text/views.js";
import { fitColumns, followCommit } from "./log_columns.js";
import { makeLogRow, updateLogRow } from "./log_row.js";

/** @import { Send } from "../../js/runtime.js" */

const ROOMY_PX = 48; // a narrower column has smaller text
const WHEEL_PX = 30; // for each column

class LogGrid {
  /** @type {LogState} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    this.width = 0;
    /** @type {number | null} */
    this.from = null; // the first index that the person wants to see; null follows the commit index
    /** @type {number[]} */
    this.indexes = []; // those that are drawn
    this.wheeled = 0;
    this.heads = html("tr");
    const ask = (/** @type {Event} */ event) => this.ask(event);
    this.body = html("tbody", {
      onclick: ask,
      onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && ask(event),
    });
    this.refreshTabStop = shareTabStop(this.body, ".rl-entry[role=button]");
    this.table = html("table", { class: "rl-rows" }, html("thead", {}, this.heads), this.body);
    const onwheel = (/** @type {WheelEvent} */ event) => this.turnWheel(event);
    const region = html("div", { role: "region", "aria-label": "logs", onwheel }, this.table);
    root.append(this.makeTitle(), region);
    this.observer = new ResizeObserver(([{ contentRect }]) => {
      this.width = contentRect.width;
      this.draw();
    });
    this.observer.observe(region);
    /** @type {{ servers: string[], index: number } | null | undefined} */
    this.highlighted = null;
    root.addEventListener("rl-highlight", (/** @type {any} */ { detail }) => {
      this.highlighted = detail?.entry;
      this.markTold();
    });
  }

  makeTitle() {
    const turn = (/** @type {number} */ direction) => () =>
      this.move(direction * Math.ceil(this.indexes.length / 2));
    const earlier = button(
      "",
      { "data-do": "earlier", "aria-label": "earlier entries", onclick: turn(-1) },
      icon("back"),
    );
    const later = button(
      "",
      { "data-do": "later", "aria-label": "later entries", onclick: turn(1) },
      icon("on"),
    );
    const follow = button(
      "",
      {
        "data-do": "follow",
        "aria-label": LOG.follow,
        title: LOG.follow,
        onclick: () => this.show(null),
      },
      icon("end"),
    );
    const node = html("span", { class: "rl-look" }, earlier, later, follow);
    const [title, explanation] = [html("b"), html("span")];
    const refresh = shareTabStop(node, "button");
    this.controls = { node, earlier, later, follow, title, explanation, refresh };
    const mark = html("i", { class: "rl-commit-mark" });
    const legend = html("small", { title: LOG.boxShapes }, mark, explanation);
    return html("div", { class: "rl-heading" }, title, legend, node);
  }

  /** @param {number} columns */
  move(columns) {
    const { begin, end } = this.state;
    this.show(Math.max(begin, Math.min(this.indexes[0] + columns, end - this.indexes.length + 1)));
  }

  /** @param {WheelEvent} event */
  turnWheel(event) {
    if (Math.abs(event.deltaX) <= Math.abs(event.deltaY) || this.controls?.node.hidden) return;
    event.preventDefault();
    this.wheeled += event.deltaX;
    if (Math.abs(this.wheeled) >= WHEEL_PX) this.move(Math.trunc(this.wheeled / WHEEL_PX));
    this.wheeled %= WHEEL_PX;
  }

  /**
   * Shows the entries from this index on; null follows the commit index.
   * @param {number | null} from
   */
  show(from) {
    this.from = from;
    this.send({ type: "ScrollLog", from });
    this.draw();
  }

  /** Marks the entry that the narration or a story is about. Without servers, in all logs. */
  markTold() {
    const { servers = [], index = 0 } = this.highlighted ?? {};
    for (const cell of this.body.querySelectorAll(`.rl-highlighted, [data-index="${index}"]`)) {
      const server = cell.parentElement?.dataset.log ?? "";
      const isTold = cell.matches(`[data-index="${index}"]:not(:has(.rl-none))`);
      cell.classList.toggle("rl-highlighted", isTold && (!servers[0] || servers.includes(server)));
    }
  }

  /** Asks why an entry is not committed. @param {Event} event */
  ask(event) {
    const cell = /** @type {Element} */ (event.target).closest(
      ".rl-entry[role=button]",
    )?.parentElement;
    const row = /** @type {HTMLElement | null | undefined} */ (cell?.closest("[data-log]"));
    if (cell && row)
      this.send({
        type: "AskAboutEntry",
        server: row.dataset.log ?? "",
        index: Number(cell.dataset.index),
      });
  }

  /** @param {LogState} state */
  update(state) {
    this.state = state;
    setAttributes(this.root, { style: `--servers: ${state.servers.length}` });
    this.draw();
  }

  draw() {
    const { state } = this;
    if (!state || !this.width) return;
    const fit = fitColumns(state, this.width);
    const latest = Math.max(state.first, Math.min(state.last, state.end) - fit.count + 1);
    const first = Math.max(
      state.first,
      Math.min(this.from ?? followCommit(state, fit.count), latest),
    );
    this.indexes = Array.from({ length: fit.count }, (_, offset) => first + offset);
    const columns = [
      "name",
      ...(fit.notes ? ["notes"] : []),
      ...(fit.snapshot ? ["snapshot"] : []),
      ...this.indexes,
      "rest",
    ];
    setAttributes(this.table, {
      style: `--column: ${fit.column}px; --notes: ${fit.notes}px; --snapshot: ${fit.snapshot}px`,
      "data-compact": fit.column < ROOMY_PX,
    });
    reconcile(this.heads, columns, String, makeColumnHead, (head, index) => {
      if (typeof index === "number") updateColumnHead(head, index, state);
    });
    reconcile(
      this.body,
      state.servers,
      (server) => server.id,
      (server) => makeLogRow(server),
      (node, server) => updateLogRow(node, server, state, columns),
    );
    this.drawControls(first, first + fit.count - 1);
    this.markTold();
    this.refreshTabStop();
  }

  /**
   * The controls of the window, if it does not show everything. An exported page has only the
   * window.
   * @param {number} first @param {number} last
   */
  drawControls(first, last) {
    const { state, controls } = this;
    if (!controls) return;
    const [begin, end] = state.can_ask
      ? [state.begin, state.end]
      : [state.first, Math.min(state.last, state.end)];
    setAttributes(controls.title, { text: state.is_opaque ? APPLIED.title : LOG.title });
    setAttributes(controls.explanation, {
      text: state.is_opaque ? APPLIED.legend : LOG.legend + whoseProgress(state.servers),
    });
    setAttributes(controls.node, { hidden: first <= begin && last >= end && this.from === null });
    setAttributes(controls.follow, { "aria-pressed": String(this.from === null) });
    setAvailability(controls.earlier, first <= begin ? LOG.atFirst : "", LOG.earlier);
    setAvailability(controls.later, last >= end ? LOG.atLast : "", LOG.later);
    controls.refresh();
  }

  stop() {
    this.observer.disconnect();
  }
}

/**
 * With several leaders, says whose matchIndex and nextIndex the rows show.
 * @param {LogRowState[]} servers
 */
function whoseProgress(servers) {
  const leaders = servers
    .filter((server) => server.alive && server.role === "leader")
    .sort((a, b) => b.term - a.term);
  return leaders.length > 1 ? ` · match, next: ${leaders[0].id}'s` : "";
}

/** @param {string | number} column */
function makeColumnHead(column) {
  if (column === "snapshot") return html("th", { scope: "col", class: "rl-snapshot" }, column);
  if (typeof column === "string") return html("td", { class: `rl-${column}` });
  return html(
    "th",
    { scope: "col", class: "rl-index" },
    html("span", { class: "rl-copies" }),
    html("span", {}, String(column)),
  );
}

/**
 * Above an uncommitted index, shows how many servers have its entry.
 * @param {Element} head @param {number} index @param {LogState} state
 */
function updateColumnHead(head, index, state) {
  const copies = state.copies.find((one) => one.index === index);
  setAttributes(head.children[0], {
    text: copies ? `${copies.count} of ${copies.voters}` : "",
    class: copies?.contested ? `rl-copies rl-contested ${termClass(copies.term)}` : "rl-copies",
    title: copies ? LOG.copies(copies) : null,
  });
}

export default defineView("log", (root, send) => new LogGrid(root, send));
