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
import { STORES } from "../../text/views.js";
import { drawKey } from "./key_lines.js";
import { KeyScroller } from "./key_scroller.js";

/** @import { Send } from "../../js/runtime.js" */

/** While the user scrolls, rows for this many times the visible height are ready on each side. */
const BOXES_AHEAD = 3;
/** The header's width without the servers' columns. All widths are at the lab's smallest size. */
const TITLE_AND_FILTER_PX = 150;
const NAMED_COLUMN_PX = 17;
const NUMBERED_COLUMN_PX = 11;
const LONG_PLACEHOLDER_PX = 90;
/** The header's width without the servers' columns and the button's text. */
const NARROWEST_HEAD_PX = 102;
const LETTER_PX = 6;

class KvTable {
  /** @type {StoresState} */
  state;
  /** The latest request. The state may still answer an earlier one. @type {KeysRequest} */
  request;
  width = 0;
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
      "aria-label": STORES.aboutFilter,
      "data-do": "filter",
      oninput: () => this.setFilter({ text: this.filter.value }),
    });
    this.differingButton = button("", {
      "data-do": "differing",
      onclick: () => this.setFilter({ only_differing: !this.request.only_differing }),
    });
    this.names = html("span", { class: "rl-dots" });
    const title = html("b", { title: STORES.about }, STORES.title);
    const head = html(
      "header",
      { role: "none" },
      this.filter,
      title,
      this.differingButton,
      this.names,
    );
    this.note = html("footer", { role: "none" });
    this.scroller = new KeyScroller(this.note, () => this.askForRowsInView());
    this.refreshTabStop = shareTabStop(this.scroller.rows, "[role=button]");
    this.detail = makeDetail();
    this.detail.addEventListener("toggle", () => {
      if (!this.detail.matches(":popover-open")) this.ask({ opened: null });
    });
    const attributes = { role: "region", "aria-label": STORES.title };
    this.region = html("div", attributes, head, this.scroller.box);
    root.append(this.region, this.detail);
    this.observer = new ResizeObserver(([{ contentRect }]) => this.resize(contentRect.width));
    this.observer.observe(this.region);
  }

  /** @param {number} width */
  resize(width) {
    if (width) this.scroller.unit = unitOf(this.region);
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
    // The rows of an earlier request would move the list away from where the user has put it.
    if (!this.isAnswered && this.scroller.topKey === undefined) return;
    this.drawKeys();
    this.drawNote();
    this.drawDetail();
    this.refreshTabStop();
    this.scroll();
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
    const { servers, total, differing } = this.state;
    const { text, only_differing } = this.request;
    const spareWidth = this.width - TITLE_AND_FILTER_PX - servers.length * NAMED_COLUMN_PX;
    const hasNames = spareWidth >= 0;
    const column = hasNames ? NAMED_COLUMN_PX : NUMBERED_COLUMN_PX;
    setAttributes(this.region, { style: `--column: ${column}` });
    if (this.filter !== document.activeElement && this.filter.value !== text)
      this.filter.value = text;
    const hasRoom = spareWidth >= LONG_PLACEHOLDER_PX;
    setAttributes(this.filter, {
      placeholder: hasRoom ? STORES.filterKeys(total) : STORES.filter,
      title: STORES.filterKeys(total),
    });
    const label = STORES.differing(differing);
    const labelRoom = this.width - NARROWEST_HEAD_PX - servers.length * column;
    setAttributes(this.differingButton, {
      text: label.length * LETTER_PX <= labelRoom ? label : STORES.differingInShort(differing),
      "aria-label": label,
      title: STORES.aboutDiffering(differing, total),
      "aria-pressed": String(only_differing),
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
    const { keys, first, latest, total, differing, request } = this.state;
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
        if (this.drawnFrom.get(node) !== source) drawKey(node, row, servers);
        this.drawnFrom.set(node, source);
        setAttributes(node, { "data-latest": row.key === latest });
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

  drawNote() {
    const { keys, remark, left_out } = this.state;
    const sentences = [
      keys.length ? "" : this.whyEmpty(),
      remark,
      left_out ? STORES.notInPage(left_out) : "",
      keys.length ? STORES.legend : "",
    ];
    setAttributes(this.note, { text: sentences.filter(Boolean).join("\n") });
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
