// The logs: one row for each server, one column for each index. The kernel sends a window; here it scrolls, and another one is requested.

import { button, html, icon, reconcile, setAttributes, setAvailability } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { LOG } from "../../text/views.js";
import { makeLogRow, updateLogRow } from "./log_row.js";

/** @import { Send } from "../../js/runtime.js" */

const NEAR_PX = 40;
const COMMITTED_SHARE = 0.65; // of the visible columns, when entries wait to be committed
const HEAD_PX = 104;
const DIGIT_PX = 14; // in the head, for each further digit of matchIndex and nextIndex
const SNAPSHOT_PX = 84;
const NARROW_PX = 400; // then entries get the room of the snapshots
const COLUMN_PX = [88, 70, 56]; // the widest that shows all columns; many columns scroll

class LogGrid {
  /** @type {LogState} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.following = true; // whether the scroll position follows the commit index
    this.wanted = 0; // the scroll position that follows it
    this.column = COLUMN_PX[0]; // the width of a column
    this.visible = 0; // how many columns fit
    this.heads = html("tr");
    const ask = (/** @type {Event} */ event) => this.ask(event);
    this.body = html("tbody", { onclick: ask, onkeydown: (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && ask(event) });
    this.refreshTabStop = shareTabStop(this.body, ".rl-entry[role=button]");
    this.table = html("table", {}, html("thead", {}, this.heads), this.body);
    const region = { role: "region", "aria-label": "logs" };
    this.scroll = html("div", { class: "rl-scroll", ...region, onscroll: () => this.noteScroll() }, this.table);
    this.earlier = button("", { "data-do": "earlier", "aria-label": "earlier entries", onclick: () => this.turn(-1) }, icon("back"));
    this.later = button("", { "data-do": "later", "aria-label": "later entries", onclick: () => this.turn(1) }, icon("on"));
    this.follow = button("", { "data-do": "follow", onclick: () => this.followCommit() }, icon("end"), " Follow");
    this.range = html("span", { class: "rl-soft rl-range" });
    this.whose = html("b");
    const legend = ["Logs · colour = term · dashed = uncommitted · ", html("i", { class: "rl-dot" }), " = applied", this.whose];
    this.window = html("span", { class: "rl-row rl-look" }, this.range, this.earlier, this.later, this.follow);
    this.refreshWindow = shareTabStop(this.window, "button");
    const title = [html("h4", { title: LOG.boxShapes }, ...legend), html("span", { class: "rl-grow" }), this.window];
    root.append(html("div", { class: "rl-row rl-title" }, ...title), this.scroll);
    this.fitted = ""; // what the columns were fitted to; measuring forces a layout of the page, so it is done rarely
    this.observer = new ResizeObserver(() => this.fit());
    this.observer.observe(this.scroll);
    /** @type {{ server: string, index: number } | null | undefined} */
    this.highlighted = null;
    root.addEventListener("rl-highlight", (/** @type {any} */ { detail }) => {
      this.highlighted = detail?.entry;
      this.markTold();
    });
  }

  /** Shows earlier or later entries, by half of what is visible: scrolls, or at the end of the window requests another. @param {-1 | 1} direction */
  turn(direction) {
    const half = Math.max(1, Math.floor(this.visible / 2));
    const before = this.scroll.scrollLeft;
    this.scroll.scrollLeft = before + direction * half * this.column;
    if (this.scroll.scrollLeft === before) this.show(Math.max(this.state.begin, this.state.first + direction * half));
  }

  /** Requests the window from this index on; null follows the commit index. @param {number | null} from */
  show(from) {
    this.send({ type: "ScrollLog", from });
  }

  followCommit() {
    this.following = true;
    this.show(null);
    this.fit();
  }

  /** Marks the entry that the narration is about. */
  markTold() {
    const { server = "", index = 0 } = this.highlighted ?? {};
    const cell = this.highlighted && this.body.querySelector(`[data-log="${CSS.escape(server)}"] [data-index="${index}"]`);
    for (const other of this.body.querySelectorAll(".rl-highlighted")) other.classList.toggle("rl-highlighted", other === cell);
    cell?.classList.add("rl-highlighted");
  }

  /** Asks why an entry is not committed. @param {Event} event */
  ask(event) {
    const cell = /** @type {Element} */ (event.target).closest(".rl-open")?.parentElement;
    const row = /** @type {HTMLElement | null | undefined} */ (cell?.closest("[data-log]"));
    if (cell && row) this.send({ type: "AskAboutEntry", server: row.dataset.log ?? "", index: Number(cell.dataset.index) });
  }

  noteScroll() {
    this.following = Math.abs(this.scroll.scrollLeft - this.wanted) < NEAR_PX;
    this.showWindow();
  }

  fit() {
    if (!this.state) return;
    const { first, last, end, commit, follow, servers } = this.state;
    const hasSnapshots = this.scroll.clientWidth > NARROW_PX && servers.some((server) => server.snapshot);
    setAttributes(this.table, { class: hasSnapshots ? "rl-has-snapshots" : null });
    const columns = last - first + 1;
    const head = HEAD_PX + DIGIT_PX * (String(end).length - 1);
    const before = head + (hasSnapshots ? SNAPSHOT_PX : 0);
    const room = this.scroll.clientWidth - before;
    const width = COLUMN_PX.find((one) => one * columns <= room) ?? COLUMN_PX[COLUMN_PX.length - 1];
    this.table.style.setProperty("--row", `${servers.length < 6 ? 38 : servers.length < 8 ? 34 : 32}px`);
    this.table.style.setProperty("--head", `${head}px`);
    this.table.style.setProperty("--column", `${width}px`);
    this.table.style.minWidth = `${before + columns * width}px`;
    this.column = width;
    this.visible = Math.max(1, Math.floor(room / width));
    const rightmost = this.scroll.scrollWidth - this.scroll.clientWidth;
    const wanted = Math.max(0, Math.min(rightmost, (commit - first + 1) * width - COMMITTED_SHARE * room));
    this.wanted = Math.floor(wanted / width) * width; // the first visible column is whole
    if (this.following && follow) this.scroll.scrollLeft = this.wanted;
    this.showWindow();
  }

  /** The controls of the window, if it does not show everything. */
  showWindow() {
    const { begin, first, last, end, columns, follow } = this.state;
    const from = first + Math.round(this.scroll.scrollLeft / this.column);
    const to = Math.min(from + this.visible - 1, last, end);
    const canScroll = this.scroll.scrollWidth > this.scroll.clientWidth;
    const isPartial = end - begin >= columns || canScroll;
    setAttributes(this.scroll, { tabindex: canScroll ? "0" : null });
    setAttributes(this.window, { hidden: !isPartial });
    setAttributes(this.range, { text: `${from}–${to} of ${end.toLocaleString("en")}` });
    setAttributes(this.follow, { "aria-pressed": String(follow && this.following) });
    setAvailability(this.earlier, from <= begin ? LOG.atFirst : "", LOG.earlier);
    setAvailability(this.later, to >= end ? LOG.atLast : "", LOG.later);
  }

  /** @param {LogState} state */
  update(state) {
    this.state = state;
    const { first, last, begin, end, commit, servers } = state;
    setAttributes(this.whose, { text: whoseProgress(servers) });
    const indexes = Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
    reconcile(
      this.heads,
      ["", "snapshot", ...indexes, "rest"],
      (index) => index,
      makeColumnHead,
      (head, index) => typeof index === "number" && setAttributes(head, { class: index <= commit ? "rl-committed" : null }),
    );
    reconcile(
      this.body,
      servers,
      (server) => server.id,
      makeLogRow,
      (node, server) => updateLogRow(node, server, state),
    );
    const needs = `${servers.length} ${begin} ${first} ${last} ${end} ${commit} ${servers.some((server) => server.snapshot)} ${state.follow}`;
    if (needs !== this.fitted) this.fit();
    this.fitted = needs;
    this.markTold();
    this.refreshTabStop();
    this.refreshWindow();
  }

  stop() {
    this.observer.disconnect();
  }
}

/** With several leaders, says whose matchIndex and nextIndex the rows show. @param {LogRowState[]} servers */
function whoseProgress(servers) {
  const leaders = servers.filter((server) => server.alive && server.role === "leader").sort((a, b) => b.term - a.term);
  return leaders.length > 1 ? ` · match and next are ${leaders[0].id}'s` : "";
}

/** @param {string | number} index */
function makeColumnHead(index) {
  if (index === "" || index === "rest") return html("td");
  return html("th", { scope: "col", class: index === "snapshot" ? "rl-snapshot" : null }, String(index));
}

export default defineView("log", (root, send) => new LogGrid(root, send));
