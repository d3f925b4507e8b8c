// Maximise makes the lab a popover that fills the window. No ancestor can clip a popover, and the
// lab keeps its place in the document, which JupyterLab relies on.

import { button, icon, setAttributes, viewOf } from "../../js/nodes.js";
import { PLAYBACK } from "./texts.js";

export class MaximiseButton {
  /** @type {HTMLElement | null} The lab, while it is maximised. */
  lab = null;

  constructor() {
    const attributes = {
      "data-do": "maximise",
      "aria-label": PLAYBACK.maximise,
      "aria-pressed": "false",
      title: PLAYBACK.maximiseAbout,
      onclick: () => (this.lab ? this.restore() : this.maximise()),
    };
    this.node = button("", attributes, icon("maximise"));
  }

  maximise() {
    this.lab = /** @type {HTMLElement} */ (this.node.closest(".rl-lab"));
    this.lab.popover = "manual";
    this.lab.showPopover();
    // The browser closes a popover silently when JupyterLab takes it out of the page.
    this.resizeObserver.observe(this.lab);
    addEventListener("keydown", this.onKey);
    setAttributes(this.node, { "aria-pressed": "true" });
  }

  restore() {
    this.lab?.removeAttribute("popover");
    this.lab = null;
    this.resizeObserver.disconnect();
    removeEventListener("keydown", this.onKey);
    setAttributes(this.node, { "aria-pressed": "false" });
  }

  resizeObserver = new ResizeObserver(() => {
    if (!this.lab?.matches(":popover-open")) requestAnimationFrame(() => this.restore());
  });

  /** Escape closes an open menu or answer first. @param {KeyboardEvent} event */
  onKey = (event) => {
    if (event.key !== "Escape" || event.defaultPrevented) return;
    if (this.lab?.querySelector(":popover-open, [data-why]")) return;
    this.restore();
    viewOf(this.node).focus({ preventScroll: true });
  };
}
