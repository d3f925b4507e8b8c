// A panel with the actions on what is selected. It opens beside it, above the whole page.

import { button, html, icon, setAttributes, viewOf } from "../../js/nodes.js";
import { MENU } from "../../text/controls.js";
import { showBeside } from "./geometry.js";

/**
 * What the menu shows, and where.
 * @typedef {{ title: string, content: HTMLElement, anchor: Element, key: string }} Opened key:
 *   names what is selected.
 */

/** @param {Element} node */
function boxOf(node) {
  if (!node.matches(".link-target"))
    return (node.querySelector(".disc, .shape, rect") ?? node).getBoundingClientRect();
  const { left, top, width, height } = node.getBoundingClientRect();
  // the middle of a link
  return { left: left + width / 2 - 9, top: top + height / 2 - 9, width: 18, height: 18 };
}

export class Menu {
  /**
   * @param {HTMLElement} root The ring. @param {HTMLElement[]} contents @param {() => void} close
   */
  constructor(root, contents, close) {
    this.root = root;
    this.contents = contents;
    /** @type {Opened | null} */
    this.opened = null;
    this.title = html("b");
    const label = { "data-do": "close-menu", "aria-label": MENU.close, title: MENU.close };
    const shut = button("", { class: "rl-plain", ...label, onclick: close }, icon("close"));
    const head = html(
      "div",
      { class: "rl-row rl-menu-title" },
      this.title,
      html("span", { class: "rl-grow" }),
      shut,
    );
    this.node = html(
      "div",
      { class: "rl-menu", role: "group", popover: "manual" },
      head,
      ...contents,
    );
    root.append(this.node);
    this.resizes = new ResizeObserver(() => this.place());
    this.resizes.observe(this.node);
    // With Shift, a person selects more servers, including those behind the menu.
    const seeThrough = (/** @type {PointerEvent | KeyboardEvent} */ { shiftKey }) =>
      this.node.classList.toggle("rl-see-through", shiftKey);
    root.addEventListener("pointermove", seeThrough);
    root.addEventListener("keyup", seeThrough);
  }

  /** @param {Opened | null} opened */
  update(opened) {
    const before = this.opened;
    this.opened = opened;
    if (!opened) {
      if (before) this.hide(before.anchor);
      return;
    }
    setAttributes(this.node, { "aria-label": opened.title });
    setAttributes(this.title, { text: opened.title });
    for (const content of this.contents)
      setAttributes(content, { hidden: content !== opened.content });
    if (before?.key === opened.key) return;
    this.place();
    if (opened.anchor === document.activeElement) this.focusFirst(opened.content);
  }

  /** @param {HTMLElement} content */
  focusFirst(content) {
    /** @type {HTMLElement | null} */
    const first = content.querySelector(":is(button, input):not(:disabled, [hidden])");
    first?.focus({ preventScroll: true });
  }

  /** @param {Element} anchor It gets the focus back. */
  hide(anchor) {
    const hadFocus = this.node.contains(document.activeElement);
    if (this.node.matches(":popover-open")) this.node.hidePopover();
    const next = anchor.isConnected && anchor.matches("[tabindex]") ? anchor : viewOf(this.root);
    if (hadFocus) /** @type {HTMLElement} */ (next).focus({ preventScroll: true });
  }

  /** Moves it beside what is selected, to where it covers no server if that is possible. */
  place() {
    if (!this.opened) return;
    const discs = [...this.root.querySelectorAll(".server .disc")].map((disc) =>
      disc.getBoundingClientRect(),
    );
    showBeside(this.node, boxOf(this.opened.anchor), discs, this.topOfLogs());
  }

  /** The menu must not cover the logs: they show more about what is selected, such as matchIndex. */
  topOfLogs() {
    const logs = this.root.closest(".rl-lab-run")?.querySelector(".rl-log");
    return logs?.checkVisibility() ? logs.getBoundingClientRect().top : Infinity;
  }
}
