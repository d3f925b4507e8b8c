// The lines of one key in the stores' table: one for each value, with a dot for each server.
//
// `row.values` has the key's distinct values, and a `number` is a position in it. `row.cells` has
// the number of each server's value, or null if the server is down.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { STORES } from "../../text/views.js";

/** @param {HTMLElement} node @param {KeyRow} row @param {string[]} servers */
export function drawKey(node, row, servers) {
  setAttributes(node, { class: row.values.length > 1 && "rl-differs" });
  reconcile(
    node,
    [...row.values.keys()],
    (number) => `${number} ${servers}`,
    (number) => makeLine(number, servers),
    (line, number) => drawLine(line, row, number, servers),
  );
}

/** @param {number} number @param {string[]} servers */
function makeLine(number, servers) {
  const dots = servers.map((server) => html("span", { "data-server": server }));
  return html(
    "div",
    {},
    html("span", { class: "rl-dots", role: "img" }, ...dots),
    number === 0 ? html("span", { role: "button", tabindex: "-1" }) : html("small"),
    " ",
    html("span", { "data-value": true }),
  );
}

/**
 * The first line begins with the key, and each other line with the reason why its value differs.
 * @param {HTMLElement} line @param {KeyRow} row @param {number} number @param {string[]} servers
 */
function drawLine(line, row, number, servers) {
  const [dots, name, text] = line.children;
  const value = row.values[number];
  const holders = servers.filter((_, place) => row.cells[place] === number);
  // If stores have diverged, the first value is no more right than the others.
  const isDisputed = number === 0 && row.values.some(({ condition }) => condition === "different");
  const look = isDisputed ? "different" : value.condition;
  setAttributes(line, { "data-key": row.key, class: `rl-${look}` });
  if (number === 0) writeKey(name, row.label);
  else setAttributes(name, { text: value.condition });
  setAttributes(text, { text: value.label, "data-absent": value.detail === null });
  setAttributes(dots, { title: STORES.holders(holders) });
  row.cells.forEach((valueNumber, place) => {
    setAttributes(dots.children[place], {
      "data-has": valueNumber === number,
      "data-down": valueNumber === null,
    });
  });
}

/** Lets a long key wrap after its separators. @param {Element} node @param {string} key */
function writeKey(node, key) {
  if (node.textContent === key) return;
  const parts = key.split(/(?<=[/:_-])/); // "user/ada_1" becomes "user/", "ada_" and "1".
  const children = parts.flatMap((part, place) => (place === 0 ? [part] : [html("wbr", {}), part]));
  node.replaceChildren(...children);
}
