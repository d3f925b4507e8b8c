// Shows at once that a click was heard: the kernel may be busy. The control is marked until the
// kernel has carried out the command.

/** @import { Model } from "./runtime.js" */

/**
 * `noteCommand` is called before each command is sent.
 * @param {Model} model @param {HTMLElement} root
 */
export function showPending(model, root) {
  /** @type {Element | null} */
  let pressed = null;
  /** @type {Set<Element>} */
  const pending = new Set();
  const note = (/** @type {Event} */ { target }) => {
    pressed = target instanceof Element ? target.closest("button, [role=button]") : null;
  };
  root.addEventListener("click", note, true);
  const finish = () => {
    for (const control of pending) control.removeAttribute("aria-busy");
    pending.clear();
  };
  model.on("change:handled", finish);
  return {
    noteCommand: () => {
      // an exported page has no kernel to wait for
      if (!pressed || model.get("handled") === undefined) return;
      pressed.setAttribute("aria-busy", "true");
      pending.add(pressed);
    },
    stop: () => model.off("change:handled", finish),
  };
}
