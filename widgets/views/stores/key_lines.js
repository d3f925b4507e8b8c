// The lines of one key in the stores' table: each has a value, and a mark for each server.
//
// `row.values` has the key's distinct values, and a `number` is a position in it. `row.cells` has
// the number of each server's value, or null if the server is down.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { STORES } from "../../text/views.js";

/** @import { TextFitter } from "../../js/text_fitter.js" */

/** @param {HTMLElement} node @param {KeyRow} row @param {string[]} servers @param {TextFitter} fitter */
export function drawKey(node, row, servers, fitter) {
  const numbers = [...row.values.keys()].filter((number) => row.marks[number]);
  const isPlain = row.look === "plain";
  const widths = numbers.map((number) =>
    fitter.measure(row.values[number].label, isPlain || number ? 400 : 600),
  );
  setAttributes(node, {
    class: !isPlain && "rl-differs",
    style: `--value: ${Math.max(...widths)}`,
  });
  reconcile(
    node,
    numbers,
    (number) => `${numbers.indexOf(number)} ${servers}`,
    (number) => makeLine(number, servers),
    (line, number) => {
      const name = number === 0 ? row.label : row.values[number].condition;
      setAttributes(line, { style: `--name: ${fitter.measure(name)}` });
      drawLine(line, row, number, servers);
    },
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
  const isDisputed = number === 0 && row.look === "different";
  const look = isDisputed ? "different" : value.condition;
  setAttributes(line, { "data-key": row.key, class: `rl-${look}` });
  if (number === 0) writeKey(name, row.label);
  else setAttributes(name, { text: value.condition });
  setAttributes(text, { text: value.label, "data-absent": value.detail === null });
  setAttributes(dots, { title: STORES.holders(holders) });
  [...row.marks[number]].forEach((mark, place) => {
    setAttributes(dots.children[place], {
      "data-has": mark === "●",
      "data-lacks": mark === "–",
      "data-down": mark === "×",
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
