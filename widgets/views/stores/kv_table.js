// The key–value stores: a row for each key, and a column of dots for each server. The kernel sends
// only the keys around the scroll position, or around the key that changed last (kv_table.py).
//
// The keys that the browser has are the window. It asks for another with a request: `around` is the
// place in the list to centre on, or null to follow the key that changed last, and `reach` is the
// number of keys wanted on each side. Requests are numbered, and each state names the request that
// it answers.

import { button, html, reconcile, setAttributes, unitOf } from "../../js/nodes.js";
import { makeDetail, showDetail } from "../../js/popover.js";
import { defineView, onActivate } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { TextFitter } from "../../js/text_fitter.js";
import { STORES } from "../../text/views.js";
import { drawKey } from "./key_lines.js";
import { KeyScroller } from "./key_scroller.js";

/** @import { Send } from "../../js/runtime.js" */

/** While the user scrolls, rows for this many times the visible height are ready on each side. */
const BOXES_AHEAD = 3;
/** The heading's width without its button. All widths are at the lab's smallest size. */
const TITLE_AND_FILTER_PX = 112;
/** With less width for keys and values, the servers are headed by their numbers alone. */
const NARROW_TEXT_PX = 150;
const NAMED_COLUMN_PX = 17;
const NUMBERED_COLUMN_PX = 11;
/** The width of the scroll bar and the paddings. */
const EDGES_PX = 22;
/** The keys' column follows the rule of models/store_layout.py. */
const KEYS_SHARE = 0.8;
const MIN_KEYS_PX = 44;
const WIDE_GAP_PX = 12;

class KvTable {
  /** @type {StoresState} */
  state;
  /** The latest request. The state may still answer an earlier one. @type {KeysRequest} */
  request;
  width = 0;
  /** The notes that stay in sight, after the count of hidden keys. */
  pinnedNotes = "";
  /** For keys and values. @type {TextFitter} */
  fitter;
  /** For the heading and the notes. @type {TextFitter} */
  smallFitter;
  /** What each key's lines were drawn from. @type {WeakMap<Element, string>} */
  drawnFrom = new WeakMap();
  /** @type {Map<string, number>} */
  nodeIds = new Map();
  nextNodeId = 0;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.filter = html("input", {
      type: "text",
      placeholder: STORES.filter,
      "aria-label": STORES.aboutFilter,
      "data-do": "filter",
      oninput: () => this.setFilter({ text: this.filter.value }),
    });
    this.differingButton = button("", {
      "data-do": "differing",
      title: STORES.aboutDiffering,
      onclick: () => this.setFilter({ only_differing: !this.request.only_differing }),
    });
    this.names = html("span", { class: "rl-dots" });
    const title = html("b", { title: STORES.about }, STORES.title);
    const head = html("header", { role: "none" }, title, this.differingButton, this.filter);
    const labels = STORES.columns.map((label) => html("small", {}, label));
    const columns = html("div", { class: "rl-key-columns" }, ...labels, this.names);
    this.note = html("div");
    this.legend = html("div", {}, STORES.legend);
    const footer = html("footer", { role: "none" }, this.note, this.legend);
    this.lastLine = html("small", { class: "rl-more-keys", hidden: true });
    this.scroller = new KeyScroller(footer, () => {
      this.askForRowsInView();
      this.hideCutLegend();
      this.drawLastLine();
    });
    this.refreshTabStop = shareTabStop(this.scroller.rows, "[role=button]");
    this.detail = makeDetail();
    this.detail.addEventListener("toggle", () => {
      if (!this.detail.matches(":popover-open")) this.ask({ opened: null });
    });
    const attributes = { role: "region", "aria-label": STORES.title };
    this.region = html("div", attributes, head, columns, this.scroller.box, this.lastLine);
    root.append(this.region, this.detail);
    this.observer = new ResizeObserver(([{ contentRect }]) => this.resize(contentRect.width));
    this.observer.observe(this.region);
  }

  /** @param {number} width */
  resize(width) {
    if (width) {
      this.scroller.unit = unitOf(this.region);
      const { fontFamily } = getComputedStyle(this.region);
      this.fitter = new TextFitter(fontFamily);
      this.smallFitter = new TextFitter(fontFamily, 11);
    }
    this.width = width / this.scroller.unit;
    this.draw();
  }

  /** @param {StoresState} state */
  update(state) {
    this.state = state;
    if (!this.request || this.isAnswered) this.request = state.request;
    this.draw();
  }

  // ---- requests

  get isAnswered() {
    return this.state.request.number >= this.request.number;
  }

  /** @param {Partial<KeysRequest>} change */
  ask(change) {
    this.request = { ...this.request, ...change, number: this.request.number + 1 };
    this.send({ type: "ShowKeys", ...this.request });
  }

  /** @param {Partial<KeysRequest>} change */
  setFilter(change) {
    this.ask({ ...change, around: null, reach: this.scroller.capacity });
  }

  askForRowsInView() {
    const { topPlace, capacity } = this.scroller;
    const { around, reach } = this.request;
    const hasRowsInView = this.scroller.topKey !== undefined;
    const isNearRequest = around !== null && Math.abs(topPlace - around) < capacity;
    const hasEnoughReach = reach >= BOXES_AHEAD * capacity;
    if (hasRowsInView && isNearRequest && hasEnoughReach) return;
    this.ask({ around: topPlace, reach: BOXES_AHEAD * capacity });
  }

  // ---- drawing

  draw() {
    if (!this.state || !this.width) return;
    this.drawHead();
    this.drawColumns();
    // The rows of an earlier request would move the list away from where the user has put it.
    if (!this.isAnswered && this.scroller.topKey === undefined) return;
    this.drawKeys();
    this.drawDetail();
    this.refreshTabStop();
    this.drawNotes();
    this.scroll();
    this.hideCutLegend();
    this.drawLastLine();
  }

  /** Restores the scroll position after drawing, and asks for more rows if they are needed. */
  scroll() {
    const { scroller, state, request } = this;
    const isTopRowKept = scroller.restoreTop();
    if (!isTopRowKept) scroller.scrollToPlace(request.around ?? state.first);
    if (request.around !== null && scroller.isAtEnd) scroller.scrollTo(scroller.box.scrollHeight);
    if (request.around === null && state.latest !== null) scroller.reveal(state.latest);
    if (!this.isAnswered || state.keys.length === scroller.length) return;
    // The box may have grown, or new keys may have pushed the rows in view to the window's end.
    if (request.around !== null) {
      if (isTopRowKept) this.askForRowsInView();
    } else if (request.reach < scroller.capacity) this.ask({ reach: scroller.capacity });
  }

  drawHead() {
    const { servers, differing } = this.state;
    const { text, only_differing } = this.request;
    if (this.filter !== document.activeElement && this.filter.value !== text)
      this.filter.value = text;
    const [heading, shortHeading] = STORES.headings(this.state);
    const fits = this.smallFitter.measure(heading) <= this.width - TITLE_AND_FILTER_PX;
    const hasTrouble = servers.some(({ condition }) => ["stale", "diverged"].includes(condition));
    setAttributes(this.differingButton, {
      text: fits ? heading : shortHeading,
      class: differing > 0 && hasTrouble && "rl-differs",
      "aria-label": heading,
      "aria-pressed": String(only_differing),
    });
  }

  drawColumns() {
    const { servers, keys } = this.state;
    const hasNames = this.width - servers.length * NAMED_COLUMN_PX >= NARROW_TEXT_PX;
    const column = hasNames ? NAMED_COLUMN_PX : NUMBERED_COLUMN_PX;
    const room = Math.floor(this.width - EDGES_PX - servers.length * column);
    const widths = keys.map(({ label }) => this.fitter.measure(label));
    const widest = Math.max(MIN_KEYS_PX, ...widths.filter((width) => width <= KEYS_SHARE * room));
    const keysPx = widest + (2 * widest < room ? WIDE_GAP_PX : 0);
    setAttributes(this.region, {
      style: `--column: ${column}; --room: ${room}; --keys: ${keysPx}`,
    });
    reconcile(
      this.names,
      servers,
      ({ id }) => id,
      ({ id }) => html("small", { "data-store": id }),
      (node, server) =>
        setAttributes(node, {
          text: hasNames ? server.id : server.id.slice(1), // "S3" is shortened to "3".
          title: STORES.condition(server),
          class: `rl-${server.condition}`,
        }),
    );
  }

  drawKeys() {
    const { keys, first, total, differing, request } = this.state;
    const servers = this.state.servers.map(({ id }) => id);
    const names = keys.map(({ key }) => key);
    this.assignNodes(names);
    reconcile(
      this.scroller.rows,
      keys,
      (row) => this.nodeIds.get(row.key),
      () => this.makeRow(),
      (node, row) => {
        const source = JSON.stringify([row, servers]);
        if (this.drawnFrom.get(node) !== source) drawKey(node, row, servers, this.fitter);
        this.drawnFrom.set(node, source);
      },
    );
    this.scroller.setWindow(names, first, request.only_differing ? differing : total);
  }

  /**
   * A key keeps its node while it is in the window. If the whole window moves, as it does with each
   * write to a large store, the new keys take over the nodes, which is faster than making new ones.
   * @param {string[]} names
   */
  assignNodes(names) {
    const previousIds = this.nodeIds;
    const hasMoved = !names.some((name) => previousIds.has(name));
    const freeIds = hasMoved ? [...previousIds.values()] : [];
    this.nodeIds = new Map();
    for (const name of names) {
      this.nodeIds.set(name, previousIds.get(name) ?? freeIds.shift() ?? this.nextNodeId);
      this.nextNodeId += 1;
    }
  }

  makeRow() {
    const open = () => {
      const key = this.scroller.keyOf(node);
      showDetail(this.detail, node, this.detailOf(key) ?? "");
      this.ask({ opened: key });
    };
    const node = html("div", { role: "listitem", onclick: open });
    onActivate(node, open);
    return node;
  }

  /**
   * Updates the open popover, because a very long value arrives in full only after its key is
   * opened.
   */
  drawDetail() {
    const { opened } = this.request;
    const text = this.detailOf(opened);
    if (text === undefined || text === this.detail.textContent) return;
    const row = this.scroller.rowOf(opened ?? undefined);
    if (row && this.detail.matches(":popover-open")) showDetail(this.detail, row, text);
  }

  /** @param {string | null} key */
  detailOf(key) {
    const row = this.state.keys.find((candidate) => candidate.key === key);
    return row && STORES.detail(row, this.state.servers);
  }

  /** The notes follow the last key, except for those that fit beside the count of hidden keys. */
  drawNotes() {
    const { keys, remark, left_out } = this.state;
    const sentences = [
      keys.length ? "" : this.whyEmpty(),
      remark,
      left_out ? STORES.notInPage(left_out) : "",
      keys.length ? STORES.legend : "",
    ].filter(Boolean);
    const { rows, box, length } = this.scroller;
    const hasRoomForAll = rows.offsetHeight <= box.clientHeight + this.lastLine.offsetHeight;
    // Allow for the longest count, so that scrolling does not change the list's height.
    const [count] = STORES.outOfSight(1, length, length);
    this.pinnedNotes = "";
    while (!hasRoomForAll && sentences.length) {
      if (!this.fitsLine(`${count}${this.pinnedNotes}   ${sentences[0]}`)) break;
      this.pinnedNotes += `   ${sentences.shift()}`;
    }
    setAttributes(this.lastLine, { hidden: hasRoomForAll });
    const notes = sentences.filter((sentence) => sentence !== STORES.legend);
    setAttributes(this.note, { text: notes.join("\n") });
    setAttributes(this.legend, { hidden: !sentences.includes(STORES.legend) });
  }

  /** A legend that the box would cut off keeps its room, so that scrolling can reveal it. */
  hideCutLegend() {
    const edge = this.scroller.box.getBoundingClientRect().bottom;
    const isCut = this.legend.getBoundingClientRect().bottom > edge + 1;
    setAttributes(this.legend, { style: isCut && "visibility: hidden" });
  }

  drawLastLine() {
    setAttributes(this.lastLine, { text: this.keysOutOfSight() + this.pinnedNotes });
  }

  keysOutOfSight() {
    const { keys, first, differing } = this.state;
    const numbers = this.scroller.rowsInSight();
    if (!numbers.length || numbers.length === this.scroller.length) return "";
    const above = first + numbers[0];
    const below = this.scroller.length - above - numbers.length;
    const differingInSight = numbers.filter((number) => keys[number]?.values.length > 1).length;
    const [text, shortText] = STORES.outOfSight(above, below, differing - differingInSight);
    return this.fitsLine(text) ? text : shortText;
  }

  /** @param {string} text */
  fitsLine(text) {
    return this.smallFitter.measure(text) <= this.width - EDGES_PX / 2;
  }

  whyEmpty() {
    const { total, request } = this.state;
    if (total) return STORES.noneDiffers;
    return request.text ? STORES.noMatch : STORES.empty;
  }

  stop() {
    this.observer.disconnect();
  }
}

export default defineView("kv", (root, send) => new KvTable(root, send));
