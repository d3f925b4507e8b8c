// The button in the top right corner of each of the lab's four views. It chooses its view alone, as
// the menu Views could, and a second click returns to the earlier choice.

import { VIEWS } from "./arrangement.js";
import { chooseViews, chosenViews, followGrid } from "./grid.js";
import { button, icon, ignoreRepeats, keepPlainKeys, setAttributes } from "./nodes.js";
import { ENLARGE } from "./texts.js";

/** @import { ViewName } from "./arrangement.js" */

/** @type {Record<string, ViewName>} The views of the grid, by the names of their modules. */
const NAMES = { ring: "ring", commit: "plot", log: "logs", kv: "stores" };

/** @param {HTMLElement} grid @param {ViewName} name */
function toggle(grid, name) {
  const chosen = chosenViews(grid);
  if (chosen.length > 1) {
    setAttributes(grid, { "data-chosen-before": chosen.join(" ") });
    chooseViews(grid, [name]);
    return;
  }
  const before = VIEWS.filter((view) => grid.matches(`[data-chosen-before~=${view}]`));
  chooseViews(grid, before.includes(name) ? before : VIEWS);
}

/**
 * Adds the button once the view is in a lab's grid. Returns a function that removes it.
 * @param {HTMLElement} root @param {string} moduleName
 */
export function addEnlargeButton(root, moduleName) {
  const name = NAMES[moduleName];
  if (!name) return () => {};
  const node = button("", { class: "rl-enlarge", "data-do": `enlarge-${moduleName}` });
  // The view gets the focus, so that Space still plays after a click.
  node.addEventListener("mousedown", (event) => {
    event.preventDefault();
    root.focus({ preventScroll: true });
  });
  ignoreRepeats(node);
  keepPlainKeys(node);
  const stopFollowing = followGrid(root, (grid) => {
    node.addEventListener("click", () => toggle(grid, name));
    if (grid.contains(root)) root.after(node);
    return () => {
      const isAlone = chosenViews(grid).length === 1;
      const label = isAlone ? ENLARGE.restore : ENLARGE[name];
      setAttributes(node, { "aria-label": label, title: label });
      node.replaceChildren(icon(isAlone ? "restore" : "maximise"));
    };
  });
  return () => {
    stopFollowing();
    node.remove();
  };
}
