// Marks a clicked control as busy until the kernel has carried out its command, so that the user
// sees a response even while the kernel is busy.

/** @import { Model } from "./runtime.js" */

/**
 * Tracks a view's busy controls. Call the result's `noteCommand` before sending each command.
 * @param {Model} model @param {HTMLElement} root
 */
export function showPending(model, root) {
  /** @type {Element | null} */
  let clickedControl = null;
  /** @type {Set<Element>} */
  const busyControls = new Set();
  const noteClick = (/** @type {Event} */ { target }) => {
    clickedControl = target instanceof Element ? target.closest("button, [role=button]") : null;
  };
  root.addEventListener("click", noteClick, true);
  const finish = () => {
    for (const control of busyControls) control.removeAttribute("aria-busy");
    busyControls.clear();
  };
  model.on("change:handled", finish);
  return {
    noteCommand: () => {
      // an exported page has no kernel to wait for
      if (!clickedControl || model.get("handled") === undefined) return;
      clickedControl.setAttribute("aria-busy", "true");
      busyControls.add(clickedControl);
    },
    stop: () => model.off("change:handled", finish),
  };
}
