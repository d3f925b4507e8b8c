// The key–value stores: one row for each server, one column for each key. A value that just changed
// is highlighted for a moment.

import { html, isLong, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { STORES } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

const HIGHLIGHT_MS = 1400;
const DIGITS = 8; // in the widest column
const FILTER_FROM = 4; // keys

/** @type {WeakMap<Element, number>} */
const highlightTimers = new WeakMap();

class KvTable {
  /** @type {StoresState | undefined} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.filter = html("input", {
      type: "text",
      placeholder: "filter",
      "aria-label": "filter keys",
      "data-do": "filter",
      oninput: () => send({ type: "FilterKeys", text: this.filter.value }),
    });
    this.head = html("tr");
    this.body = html("tbody");
    const table = html("table", { class: "rl-rows" }, html("thead", {}, this.head), this.body);
    const scroll = html(
      "div",
      { class: "rl-scroll", tabindex: "0", role: "region", "aria-label": "key–value stores" },
      table,
    );
    root.append(
      html(
        "div",
        { class: "rl-heading" },
        html("b", { title: STORES.about }, STORES.title),
        this.filter,
      ),
      scroll,
    );
  }

  /** @param {StoresState} state */
  update(state) {
    const { servers, keys, more, filter } = state;
    const continues =
      this.state?.discontinuity === state.discontinuity && this.state.filter === filter;
    this.state = state;
    setAttributes(this.root, { style: `--servers: ${servers.length}` });
    setAttributes(this.filter, {
      hidden: keys.length + more < FILTER_FROM && !filter && this.filter !== document.activeElement,
    });
    const columns = /** @type {(KeyState | "server" | "rest")[]} */ (["server", ...keys, "rest"]);
    reconcile(
      this.head,
      columns,
      columnName,
      makeHead,
      (node, column) => column === "rest" && setAttributes(node, { text: moreText(state) }),
    );
    reconcile(
      this.body,
      servers,
      (server) => server.id,
      (server) => html("tr", { "data-store": server.id }),
      (row, server) => {
        const title = server.alive ? STORES.applied(server) : STORES.crashed;
        setAttributes(row, { class: server.alive ? null : "rl-crashed", title });
        reconcile(
          row,
          columns,
          columnName,
          (column) => makeCell(column, server),
          (cell, column) =>
            typeof column !== "string" &&
            updateValue(cell, column, servers.indexOf(server), server, continues),
        );
      },
    );
  }
}

/** @param {KeyState | string} column */
function columnName(column) {
  return typeof column === "string" ? column : `key ${column.title}`;
}

/** @param {KeyState | string} column */
function makeHead(column) {
  if (typeof column === "string") return html("td", { class: `rl-${column}` });
  return html(
    "th",
    { scope: "col", title: column.title },
    html("div", { "data-long": isLong(column.key, DIGITS) }, column.key),
  );
}

/** @param {KeyState | string} column @param {StoreHeading} server */
function makeCell(column, server) {
  if (column === "server")
    return html("th", { scope: "row", class: "rl-server" }, html("span", {}, server.id));
  return typeof column === "string"
    ? html("td")
    : html("td", { "data-key": column.title }, html("div"));
}

/** @param {StoresState} state */
function moreText({ more, keys, filter }) {
  if (more > 0) return `+ ${more.toLocaleString("en")} more ${more === 1 ? "key" : "keys"}`;
  if (keys.length) return "";
  return filter ? STORES.noMatch : STORES.empty;
}

/**
 * @param {HTMLElement} cell
 * @param {KeyState} key
 * @param {number} place
 * @param {StoreHeading} server
 * @param {boolean} mayHighlight
 */
function updateValue(cell, key, place, { alive }, mayHighlight) {
  const number = key.cells[place];
  const [text, title] = !alive ? ["", null] : number === null ? ["–", null] : key.values[number];
  const changed = mayHighlight && alive && cell.getAttribute("title") !== title;
  setAttributes(cell, { title, class: alive && key.differs[place] ? "rl-differs" : null });
  setAttributes(cell.children[0], { text, "data-long": isLong(text, DIGITS) });
  if (changed) highlight(cell);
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
