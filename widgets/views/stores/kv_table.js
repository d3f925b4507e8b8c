// The key–value stores: a row for as many keys as fit, and a column for each server. The kernel
// ranks the keys (models/stores.py). A value that just changed is highlighted for a moment.

import { button, html, reconcile, setAttributes, setHidden } from "../../js/nodes.js";
import { makeDetail, showDetail } from "../../js/popover.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { TextFitter } from "../../js/text_fitter.js";
import { STORES } from "../../text/views.js";
import { drawKey } from "./key_lines.js";
import { chooseBlocks, chooseColumns, countLines, GAP_PX } from "./store_layout.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { Table } from "./key_lines.js" */
/** @import { Block, Columns } from "./store_layout.js" */

const HIGHLIGHT_MS = 1400;
const LOWEST_LINE_PX = 15;
const HIGHEST_LINE_PX = 22;
// These agree with kv_table.css.
const HEAD_AND_FOOT_PX = 42;
const LINK_PX = 38;
const SEARCH_PX = 110;

/** @type {WeakMap<Element, number>} */
const highlightTimers = new WeakMap();

class KvTable {
  /** @type {StoresState} */
  state;
  /** @type {Block[]} */
  shown = [];
  skip = 0; // the keys that the person has paged past
  width = 0;
  height = 0; // of the keys' lines
  text = new TextFitter("sans-serif");
  small = this.text;
  /** What each key's lines were drawn from. @type {WeakMap<Element, string>} */
  drawn = new WeakMap();

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.more = button("", { hidden: true, "data-do": "more", onclick: () => this.showNext() });
    this.back = button(STORES.back, { hidden: true, onclick: () => this.turnTo(0) });
    this.filter = html("input", {
      type: "text",
      placeholder: STORES.find,
      "aria-label": STORES.aboutFind,
      "data-do": "filter",
      oninput: () => this.turnTo(0),
      onfocus: () => this.drawFoot(),
      onblur: () => this.drawFoot(),
    });
    this.remark = html("small");
    this.head = html("tr");
    this.table = html("table");
    this.refreshTabStop = shareTabStop(this.table, "[role=button]");
    this.detail = makeDetail();
    const foot = html("footer", { role: "none" }, this.remark, this.back, this.more, this.filter);
    const attributes = { role: "region", "aria-label": STORES.title };
    const region = html("div", attributes, html("div", {}, this.table), foot);
    root.append(region, this.detail);
    this.observer = new ResizeObserver(([{ contentRect }]) => this.resize(root, contentRect));
    this.observer.observe(region);
  }

  /** @param {HTMLElement} root @param {DOMRectReadOnly} box */
  resize(root, { width, height }) {
    if (!width) return;
    const { fontSize, fontFamily } = getComputedStyle(root);
    const scale = Number.parseFloat(fontSize) / 13;
    this.width = Math.floor(width / scale);
    this.height = height / scale - HEAD_AND_FOOT_PX;
    this.text = new TextFitter(fontFamily);
    this.small = new TextFitter(fontFamily, 11);
    this.draw();
  }

  showNext() {
    const { total, keys, filter } = this.state;
    const skip = this.skip + this.shown.length;
    if (skip >= total) this.turnTo(0);
    else if (filter !== undefined || skip < keys.length) this.turnTo(skip);
    else showDetail(this.detail, this.more, STORES.notInPage(keys.length));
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
    if (!isSameList) this.skip = state.skip;
    if (this.filter !== document.activeElement) this.filter.value = state.filter ?? "";
    const isContinuous = isSameList && before.discontinuity === state.discontinuity;
    this.draw(isContinuous ? changedKeys(before, state) : []);
  }

  /** @param {string[]} changed The keys to highlight. */
  draw(changed = []) {
    const { state, text, width } = this;
    if (!state || !width) return;
    const capacity = Math.max(1, Math.floor(this.height / LOWEST_LINE_PX));
    const first = this.skip - state.skip;
    const ranked = state.ranked.slice(first, first + capacity).map((place) => state.keys[place]);
    const measure = text.measure.bind(text);
    const columns = chooseColumns(ranked, state.servers.length, width, measure);
    this.shown = chooseBlocks(ranked, capacity, columns, measure);
    this.shown.sort((one, other) => state.keys.indexOf(one.row) - state.keys.indexOf(other.row));
    const isFull = this.shown.length < state.total;
    const lines = isFull ? capacity : Math.min(capacity, countLines(this.shown));
    const line = Math.min(HIGHEST_LINE_PX, Math.floor(this.height / lines));
    setAttributes(this.table, {
      class: columns.isWide ? "rl-values" : "rl-dots",
      style: `--line: ${line}; --cell: ${columns.cell}`,
    });
    const servers = state.servers.map(({ id }) => id);
    const conditions = state.servers.map(({ condition }) => condition);
    const names = this.shown.map(({ row }) => row.key);
    this.drawKeys({ columns, width, servers, conditions, names, text }, changed);
    this.drawHead(columns);
    this.drawFoot();
    this.refreshTabStop();
  }

  /** @param {Table} table @param {string[]} changed */
  drawKeys(table, changed) {
    const shared = JSON.stringify([table.columns, table.width, table.servers, table.names]);
    reconcile(
      this.table,
      [null, ...this.shown],
      (block) => (block ? `key ${block.row.key}` : "head"),
      (block) => (block ? this.makeBody(block.row.key) : html("thead", {}, this.head)),
      (body, block) => {
        if (!block) return;
        const conditions = block.row.values.length > 1 ? table.conditions : [];
        const source = shared + JSON.stringify([block, conditions]);
        if (this.drawn.get(body) !== source) drawKey(body, block, table);
        this.drawn.set(body, source);
        if (changed.includes(block.row.key)) highlight(body);
      },
    );
  }

  /** @param {string} key */
  makeBody(key) {
    const onclick = (/** @type {any} */ event) => {
      event.preventDefault();
      const { keys, servers } = this.state;
      const row = /** @type {KeyRow} */ (keys.find((it) => it.key === key));
      showDetail(this.detail, event.target.closest("tr") ?? body, STORES.detail(row, servers));
    };
    const onkeydown = (/** @type {KeyboardEvent} */ event) =>
      ["Enter", " "].includes(event.key) && onclick(event);
    const body = html("tbody", { onclick, onkeydown });
    return body;
  }

  /** @param {Columns} columns */
  drawHead({ key, value, cell }) {
    const cells = [
      { id: "title", text: STORES.title, title: STORES.about, style: widthStyle(key) },
      { id: "value", style: widthStyle(value) },
      ...this.state.servers.map((server) => ({
        id: server.id,
        text: this.longestFitting(server.labels, cell - 2) ?? server.labels.at(-1),
        title: STORES.condition(server),
        class: `rl-${server.condition}`,
        style: widthStyle(cell),
        "data-store": server.id,
      })),
      { id: "rest" },
    ];
    reconcile(
      this.head,
      cells,
      ({ id }) => id,
      (it) => ("text" in it ? html("th", { scope: "col" }) : html("td")),
      (node, { id, ...attributes }) => setAttributes(node, attributes),
    );
  }

  drawFoot() {
    const { total, differing, filter, servers } = this.state;
    const shownDiffering = this.shown.filter(({ row }) => row.values.length > 1).length;
    const more = total - this.shown.length;
    const isSearching = this.filter.value !== "" || this.filter === document.activeElement;
    setAttributes(this.more, {
      text: STORES.more(more),
      title: STORES.aboutMore(differing - shownDiffering),
    });
    setHidden(this.more, more === 0);
    setHidden(this.back, this.skip === 0);
    setHidden(this.filter, filter === undefined || (!total && !filter));
    let room = this.width;
    if (!this.more.hidden) room -= this.small.measure(STORES.more(more)) + 2 * GAP_PX;
    if (!this.back.hidden) room -= LINK_PX;
    if (!this.filter.hidden) room -= isSearching ? SEARCH_PX + GAP_PX : LINK_PX;
    setAttributes(this.remark, {
      text: this.longestFitting(this.remarks(), room) ?? "",
      class: servers.some(({ condition }) => condition === "diverged") && "rl-diverged",
    });
  }

  remarks() {
    const { total, filter, remarks } = this.state;
    if (!total) return filter ? [STORES.noMatch] : STORES.empty;
    return remarks.length || this.table.className !== "rl-dots" ? remarks : STORES.legend;
  }

  /** @param {string[]} labels The longest first. @param {number} room */
  longestFitting(labels, room) {
    return labels.find((label) => this.small.measure(label) <= room);
  }

  stop() {
    this.observer.disconnect();
  }
}

/** @param {StoresState} before @param {StoresState} state */
function changedKeys(before, state) {
  const changed = state.keys.filter(({ key, values }) => {
    const old = before.keys.find((row) => row.key === key);
    if (old) return old.values[0].detail !== values[0].detail;
    // a key that only comes into view has not changed
    const isReplicating = values.some(({ condition }) => condition === "behind");
    return isReplicating || before.keys.length === before.total;
  });
  return changed.map(({ key }) => key);
}

/** @param {number} width */
function widthStyle(width) {
  return `width: calc(${width} * var(--rl-px))`;
}

/** @param {HTMLElement} body */
function highlight(body) {
  clearTimeout(highlightTimers.get(body));
  setAttributes(body, { "data-fresh": true });
  highlightTimers.set(
    body,
    setTimeout(() => delete body.dataset.fresh, HIGHLIGHT_MS),
  );
}

export default defineView("kv", (root, send) => new KvTable(root, send));
