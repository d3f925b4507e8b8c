// The ring's tooltip, for the element that has the pointer or the keyboard focus. It holds the
// numbers and explanations, so that the picture and the menus stay small.

import { html, setAttributes } from "../../js/nodes.js";
import { showBeside } from "./geometry.js";

const DELAY_MS = 120;

export class Tip {
  /**
   * @param {HTMLElement} root The ring. Parts of its picture show their aria-label as a tip, and
   *   buttons their aria-description.
   */
  constructor(root) {
    this.timer = 0;
    this.node = html("div", { class: "rl-tip", "aria-hidden": "true", popover: "manual" });
    root.append(this.node);
    for (const event of ["pointerover", "focusin"])
      root.addEventListener(event, ({ target }) => this.showSoon(target));
    for (const event of ["pointerleave", "focusout", "click", "wheel"])
      root.addEventListener(event, () => this.hide(), { passive: true });
  }

  /** @param {EventTarget | null} target */
  showSoon(target) {
    this.hide();
    const node =
      target instanceof Element
        ? target.closest("[role=button][aria-label], [aria-description], [data-client]")
        : null;
    if (node) this.timer = setTimeout(() => this.show(node), DELAY_MS);
  }

  /** @param {Element} node */
  show(node) {
    if (!node.checkVisibility()) return;
    setAttributes(this.node, {
      text: node.getAttribute("aria-description") ?? node.getAttribute("aria-label"),
    });
    // For a button in a menu, use the menu's full width, so that the tip opens beside the menu.
    const { left, width } = (node.closest(".rl-menu") ?? node).getBoundingClientRect();
    const { top, height } = node.getBoundingClientRect();
    const obstacles = [
      ...(this.node.parentElement?.querySelectorAll(".rl-menu, .chosen .disc") ?? []),
    ];
    showBeside(
      this.node,
      { left, width, top, height },
      obstacles.map((obstacle) => obstacle.getBoundingClientRect()),
    );
  }

  hide() {
    clearTimeout(this.timer);
    if (this.node.matches(":popover-open")) this.node.hidePopover();
  }
}
