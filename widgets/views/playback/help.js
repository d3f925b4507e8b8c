// The help panel, which "?" opens. It lists the shortcuts and explains the shapes.

import { button, html } from "../../js/nodes.js";
import { makePopover } from "../../js/popover.js";
import { CONTROL_KEYS, SHORTCUTS } from "../../text/keys.js";
import { HELP } from "./texts.js";

/** @param {string} title @param {{ label: string, about: string }[]} entries */
function makeList(title, entries) {
  const rows = entries.flatMap(({ label, about }) => [
    html("dt", {}, label),
    html("dd", {}, about),
  ]);
  return html("section", {}, html("h4", {}, title), html("dl", {}, ...rows));
}

/** @param {boolean} canAct Whether to list the keys that change the run. */
export function makeHelp(canAct) {
  const isAvailable = (/** @type {{ acts?: boolean }} */ { acts }) => canAct || !acts;
  const opener = button("Shortcuts", { "data-do": "help", title: `${HELP.name} (?)` });
  const lists = [
    makeList("Shortcuts", SHORTCUTS.filter(isAvailable)),
    makeList("Shapes", HELP.shapes),
    makeList("With the focus on a control", CONTROL_KEYS.filter(isAvailable)),
  ];
  const panel = makePopover(opener, html("div", { class: "rl-help" }, ...lists));
  return { opener, panel };
}
