// The key–value stores: one row for each server, and a column for as many keys as fit. The kernel
// ranks them (models/stores.py). A value that just changed is highlighted for a moment.

import { button, html, reconcile, setAttributes, setHidden } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { buttonRole, NAME_PX, ServerRows, widthStyle } from "../../js/server_rows.js";
import { STORES } from "../../text/views.js";
import { keepColumns } from "./key_columns.js";

/** @import { Send } from "../../js/runtime.js" */
/** @typedef {KeyState & { width: number }} Column */

const HIGHLIGHT_MS = 1400;
const NARROWEST_PX = 64;
const READABLE_PX = 130;
const WIDEST_PX = 184;
const PADDING_PX = 10;
const USUAL_STANDING = "1 behind".length; // this fits, so the usual lag moves no column
const STANDING_SCALE = 0.8; // its small, narrow type against the measured one

/** @type {WeakMap<Element, number>} */
const highlightTimers = new WeakMap();

class KvTable {
  /** @type {StoresState} */
  state;
  /** @type {string[]} */
  shown = [];
  skip = 0; // the keys that the person has paged past
  /** Whether it has ever shown a key. Going back in time must not change the layout. */
  isUsed = false;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    /** @type {ServerRows} */
    this.rows = new ServerRows(
      root,
      STORES.title,
      () => this.draw(),
      (box) => this.rows.showDetail(box),
    );
    this.filter = html("input", {
      type: "text",
      placeholder: STORES.find,
      "aria-label": STORES.find,
      "data-do": "filter",
      oninput: () => this.turnTo(0),
    });
    this.legend = html("small");
    this.back = button(STORES.back, { hidden: true, onclick: () => this.turnTo(0) });
    this.more = button("", { hidden: true, title: STORES.next, onclick: () => this.showNext() });
    this.rows.foot.append(this.legend, this.back, this.more, this.filter);
  }

  showNext() {
    const { total, keys, filter } = this.state;
    const skip = this.skip + this.shown.length;
    if (skip >= total) this.turnTo(0);
    else if (filter !== undefined || skip < keys.length) this.turnTo(skip);
    else this.rows.showDetail(this.more, STORES.notInPage(keys.length));
  }

  /** @param {number} skip */
  turnTo(skip) {
    if (this.state.filter === undefined) {
      this.skip = skip;
      this.draw();
    } else this.send({ type: "FilterKeys", text: this.filter.value, skip });
  }

  /** @param {StoresState} state */
  update(state) {
    const before = this.state;
    const isSameList = before?.filter === state.filter && before?.skip === state.skip;
    this.state = state;
    if (!isSameList) [this.shown, this.skip] = [[], state.skip];
    if (this.filter !== document.activeElement) this.filter.value = state.filter ?? "";
    this.isUsed ||= state.total > 0;
    setAttributes(this.root, { "data-unused": !this.isUsed });
    this.rows.setCount(state.servers.length);
    this.draw(isSameList && before.discontinuity === state.discontinuity);
  }

  /** How much wider than usual the names' column is, for stores that are far behind. */
  get extraWidth() {
    const { state, rows } = this;
    const long = state.servers.filter(({ standing }) => standing.length > USUAL_STANDING);
    const widths = long.map(
      ({ id, standing }) =>
        rows.text.measure(`${id} `, 600) + STANDING_SCALE * rows.text.measure(standing),
    );
    return Math.max(0, Math.ceil(Math.max(...widths)) + 2 - NAME_PX);
  }

  /** The most important keys that fit. @returns {Column[]} */
  arrange() {
    const { state, rows } = this;
    const fitting = new Map();
    let room = rows.room - this.extraWidth;
    // two keys if both can be read, and otherwise one
    const half = Math.max(room / 2, Math.min(room, READABLE_PX));
    const widest = Math.floor(Math.min(WIDEST_PX, half));
    for (const place of state.ranked.slice(this.skip - state.skip)) {
      const { key, values } = state.keys[place];
      const needed = Math.max(
        rows.text.measure("≠ ", 600) + rows.text.measure(key, 600),
        ...values.map(([text]) => rows.text.measure(text)),
      );
      const width = Math.min(Math.max(NARROWEST_PX, needed + PADDING_PX), widest);
      room -= width;
      if (room < 0) break;
      fitting.set(key, { ...state.keys[place], width });
    }
    this.shown = keepColumns(this.shown, [...fitting.keys()]);
    return this.shown.map((key) => fitting.get(key));
  }

  draw(mayHighlight = false) {
    const { state, rows } = this;
    if (!state || !rows.room) return;
    const keys = this.arrange();
    const names = state.keys.map(({ key }) => key);
    const columns = ["name", ...keys, "rest"];
    reconcile(rows.head, columns, columnKey, makeHead, (head, column) => {
      if (column === "name") setAttributes(head, { style: widthStyle(NAME_PX + this.extraWidth) });
      if (typeof column === "string") return;
      const { key, width } = column;
      const sign = differs(column) ? "≠ " : "";
      const room = width - PADDING_PX - rows.text.measure(sign, 600);
      const text = sign + rows.text.fit(key, room, names, 600);
      setAttributes(head, { text, style: widthStyle(width) });
    });
    reconcile(
      rows.body,
      state.servers,
      (server) => server.id,
      (server) => html("tr", { "data-store": server.id }),
      (row, server) => {
        setAttributes(row, { class: `rl-${server.condition}`, title: STORES.condition(server) });
        reconcile(
          row,
          columns,
          columnKey,
          (column) => makeCell(column, server),
          (cell, column) => {
            if (typeof column !== "string") this.updateValue(cell, column, server, mayHighlight);
            else if (column === "name") setAttributes(cell.children[1], { text: server.standing });
          },
        );
      },
    );
    this.drawFoot(keys);
    rows.refreshTabStop();
  }

  /** @param {Column[]} keys */
  drawFoot(keys) {
    const { total, differing, filter, trouble, servers } = this.state;
    const more = total - keys.length;
    const none = filter ? STORES.noMatch : STORES.empty;
    const isDiverged = servers.some(({ condition }) => condition === "diverged");
    const worst = isDiverged ? "diverged" : "stale";
    setAttributes(this.legend, {
      text: total ? trouble : none,
      title: trouble ? STORES.conditions[worst] : null,
      class: total && trouble ? `rl-key rl-${worst}` : null,
    });
    this.rows.foot.classList.toggle("rl-paged", more > 0);
    setAttributes(this.more, { text: STORES.more(more, differing - keys.filter(differs).length) });
    setHidden(this.more, more === 0);
    setHidden(this.back, this.skip === 0);
    setHidden(this.filter, filter === undefined || (!total && !filter));
  }

  /**
   * @param {HTMLElement} cell @param {Column} column @param {StoreHeading} server
   * @param {boolean} mayHighlight
   */
  updateValue(cell, { key, cells, values, width }, server, mayHighlight) {
    const [box] = cell.children;
    const number = cells[this.state.servers.indexOf(server)];
    const [text, whole] = values[number];
    const isAlive = server.condition !== "crashed";
    const labels = values.map(([label]) => label);
    const title = isAlive ? STORES.value(key, whole === "" ? text : whole) : null;
    const before = box.getAttribute("title");
    // a key that only comes into view has not changed
    const isNew = before ? before !== title : values.length > 1 && number === 0;
    if (mayHighlight && title && isNew) highlight(cell);
    setAttributes(cell, { class: number ? "rl-differs" : null });
    setAttributes(box, {
      ...buttonRole(box, isAlive && `${server.id}: ${title}`),
      title,
      text: isAlive ? this.rows.text.fit(text, width - PADDING_PX, labels) : "",
    });
  }

  stop() {
    this.rows.observer.disconnect();
  }
}

/** @param {Column} column */
function differs(column) {
  return column.values.length > 1;
}

/** @param {Column | string} column */
function columnKey(column) {
  return typeof column === "string" ? column : `key ${column.key}`;
}

/** @param {Column | string} column */
function makeHead(column) {
  if (typeof column !== "string") return html("th", { scope: "col", title: column.key });
  const name = { scope: "col", class: "rl-name", title: STORES.about };
  return column === "name" ? html("th", name, STORES.title) : html("td");
}

/** @param {Column | string} column @param {StoreHeading} server */
function makeCell(column, server) {
  if (typeof column !== "string") return html("td", { "data-key": column.key }, html("div"));
  if (column === "rest") return html("td");
  return html("th", { scope: "row" }, html("b", {}, server.id), " ", html("small"));
}

/** @param {HTMLElement} cell */
function highlight(cell) {
  clearTimeout(highlightTimers.get(cell));
  cell.dataset.fresh = "true";
  highlightTimers.set(
    cell,
    setTimeout(() => delete cell.dataset.fresh, HIGHLIGHT_MS),
  );
}

export default defineView("kv", (root, send) => new KvTable(root, send));
