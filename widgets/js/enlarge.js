// The button in the top right corner of each of the lab's four views. It chooses its view alone, as
// the menu Views could, and a second click or Escape returns to the earlier choice.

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
  setAttributes(grid, { "data-chosen-before": null });
  chooseViews(grid, before.includes(name) ? before : VIEWS);
}

/**
 * Escape closes an open menu or answer first, and leaves a view alone that was chosen as the only one.
 * @param {KeyboardEvent} event @param {HTMLElement} grid @param {ViewName} name
 */
function restoreOnEscape(event, grid, name) {
  if (event.key !== "Escape" || event.defaultPrevented) return;
  if (grid.closest(".rl-lab")?.querySelector(":popover-open, [data-why]")) return;
  if (!grid.hasAttribute("data-chosen-before") || `${chosenViews(grid)}` !== name) return;
  event.preventDefault();
  toggle(grid, name);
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
  const listeners = new AbortController();
  const stopFollowing = followGrid(root, (grid) => {
    node.addEventListener("click", () => toggle(grid, name));
    const lab = /** @type {HTMLElement} */ (grid.closest(".rl-lab"));
    const { signal } = listeners;
    lab.addEventListener("keydown", (event) => restoreOnEscape(event, grid, name), { signal });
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
    listeners.abort();
    node.remove();
  };
}
