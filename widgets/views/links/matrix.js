// The matrix of all directed links. Clicking a row or column heading cuts or restores everything
// that the server sends or receives.
//
// Each row is a sender, and each column a receiver. In the lists of ids below, "" stands for the
// first cell of a row, which holds its heading.

import { button, html, reconcile, setAttributes } from "../../js/nodes.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { hearingText, LINKS, sendingText } from "./texts.js";

/**
 * What the user can do: open the settings of one direction, or cut or restore several at once.
 * @typedef {{
 *   open(name: string): void,
 *   setUp(links: LinkState[], up: boolean, description: string): void,
 * }} MatrixActions
 */

const HEALTHY = { up: true, duplication: 0, reordering: 0, faults: [] };

/**
 * The state of each direction, by its name, such as "S1-S2". The kernel sends only the faulty
 * directions, so the healthy ones are filled in here.
 * @param {LinksState} state
 */
export function allLinks({ servers, links, healthy_delay_ms: delay_ms, healthy_loss: loss }) {
  /** @type {Map<string, LinkState>} */
  const linksByName = new Map();
  for (const source of servers) {
    for (const target of servers) {
      if (source !== target)
        linksByName.set(`${source}-${target}`, { ...HEALTHY, source, target, delay_ms, loss });
    }
  }
  for (const link of links) linksByName.set(`${link.source}-${link.target}`, link);
  return linksByName;
}

/** A cut hides all other faults. @param {LinkState} link */
function conditionOf({ up, faults }) {
  if (!up) return "cut";
  return faults.length ? "faulty" : "up";
}

/** The legend below the matrix. */
export function makeLegend() {
  const signs = Object.entries(LINKS.signs).map(([condition, sign]) =>
    html("span", {}, html("i", { class: `rl-${condition}` }, sign), condition),
  );
  return html("p", { class: "rl-list-note rl-signs" }, LINKS.legend, html("span", {}, ...signs));
}

/** @param {MatrixActions} actions */
export function makeMatrix(actions) {
  const head = html("tr");
  const body = html("tbody");
  const node = html(
    "table",
    { class: "rl-matrix", "aria-label": LINKS.matrix },
    html("thead", {}, head),
    body,
  );
  const refreshTabStop = shareTabStop(node, "button");

  /** @param {string[]} servers @param {Map<string, LinkState>} links @param {string | null} open */
  function update(servers, links, open) {
    reconcile(
      head,
      ["", ...servers],
      (id) => id,
      (id) => (id ? makeHead("col") : html("td")),
      (cell, id) => {
        const incomingLinks = [...links.values()].filter((link) => link.target === id);
        if (id) updateHead(cell, id, incomingLinks, (isCut) => hearingText(id, isCut), actions);
      },
    );
    reconcile(
      body,
      servers,
      (id) => id,
      () => html("tr"),
      (row, id) => updateRow(row, id, servers, links, open, actions),
    );
    refreshTabStop();
  }

  return { node, update };
}

/** @param {"row" | "col"} scope */
function makeHead(scope) {
  return html("th", { scope }, button("", {}));
}

/**
 * Updates a heading. A click restores its links if they are all cut, and otherwise cuts them.
 * @param {Element} cell
 * @param {string} text
 * @param {LinkState[]} links
 * @param {(isCut: boolean) => string} describe
 * @param {MatrixActions} actions
 */
function updateHead(cell, text, links, describe, actions) {
  const node = /** @type {HTMLButtonElement} */ (cell.firstElementChild);
  const isCut = links.every((link) => !link.up);
  const description = describe(isCut);
  node.onclick = () => actions.setUp(links, isCut, description);
  setAttributes(node, {
    text,
    class: isCut ? "rl-cut" : null,
    title: description,
    "aria-label": description,
  });
}

/**
 * @param {Element} row
 * @param {string} source
 * @param {string[]} servers
 * @param {Map<string, LinkState>} links
 * @param {string | null} open
 * @param {MatrixActions} actions
 */
function updateRow(row, source, servers, links, open, actions) {
  const outgoingLinks = [...links.values()].filter((link) => link.source === source);
  reconcile(
    row,
    ["", ...servers],
    (id) => id,
    (id) => {
      if (id === "") return makeHead("row");
      return id === source ? html("td") : makeCell(`${source}-${id}`, actions);
    },
    (cell, id) => {
      const link = links.get(`${source}-${id}`);
      if (id === "")
        updateHead(cell, source, outgoingLinks, (isCut) => sendingText(source, isCut), actions);
      else if (link)
        updateCell(
          /** @type {Element} */ (cell.firstElementChild),
          link,
          open === `${source}-${id}`,
        );
    },
  );
}

/** @param {string} name @param {MatrixActions} actions */
function makeCell(name, actions) {
  return html("td", {}, button("", { "data-matrix": name, onclick: () => actions.open(name) }));
}

/** @param {Element} node @param {LinkState} link @param {boolean} isOpen */
function updateCell(node, link, isOpen) {
  const faults = link.up ? link.faults.join(", ") || "up" : "cut";
  setAttributes(node, {
    text: LINKS.signs[conditionOf(link)],
    class: `rl-${conditionOf(link)}`,
    title: `${link.source} → ${link.target}: ${faults}. ${LINKS.open}`,
    "aria-label": `${link.source} to ${link.target}: ${faults}`,
    "aria-expanded": String(isOpen),
  });
}
