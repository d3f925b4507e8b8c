// The button in the top right corner of each of the lab's four views. It only records the user's
// choice on the grid element, and layout.css applies it, so the sizes from splitters.js are kept.

import { button, icon, ignoreRepeats, keepPlainKeys, setAttributes } from "./nodes.js";
import { ENLARGE } from "./texts.js";

/** The row and the column of each view in the grid. */
const CORNERS = { ring: "top left", commit: "top right", log: "bottom left", kv: "bottom right" };

/** @param {HTMLElement} root @param {Element} grid @param {keyof typeof CORNERS} name */
function makeButton(root, grid, name) {
  const node = button("", { class: "rl-enlarge", "data-do": `enlarge-${name}` });
  const isEnlarged = () => grid.getAttribute("data-enlarged") === CORNERS[name];
  const draw = () => {
    const label = isEnlarged() ? ENLARGE.restore : ENLARGE[name];
    setAttributes(node, { "aria-label": label, title: label });
    node.replaceChildren(icon(isEnlarged() ? "restore" : "maximise"));
  };
  node.addEventListener("click", () => {
    setAttributes(grid, { "data-enlarged": isEnlarged() ? null : CORNERS[name] });
    draw();
  });
  // The view gets the focus, so that Space still plays after a click.
  node.addEventListener("mousedown", (event) => {
    event.preventDefault();
    root.focus({ preventScroll: true });
  });
  ignoreRepeats(node);
  keepPlainKeys(node);
  draw();
  return node;
}

/**
 * Adds the button once the view is in a lab's grid. Returns a function that removes it.
 * @param {HTMLElement} root @param {string} name
 */
export function addEnlargeButton(root, name) {
  /** @type {Element | undefined} */
  let node;
  const openObserver = new ResizeObserver(() => {
    if (!root.offsetParent) return;
    openObserver.disconnect();
    const grid = root.closest(".rl-lab-run:not(.rl-lab-compared)")?.parentElement;
    if (!grid) return;
    node = makeButton(root, grid, /** @type {keyof typeof CORNERS} */ (name));
    root.after(node);
  });
  if (name in CORNERS) openObserver.observe(root);
  return () => {
    openObserver.disconnect();
    node?.remove();
  };
}
