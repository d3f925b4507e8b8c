// The frame of the ring's menus. It opens beside the selection, on top of the whole page.

import { button, html, icon, setAttributes, viewOf } from "../../js/nodes.js";
import { showBeside } from "./geometry.js";
import { MENU } from "./menu_texts.js";

/**
 * What the menu shows, and beside which element. `key` identifies the selection.
 * @typedef {{ title: string, content: HTMLElement, anchor: Element, key: string }} MenuSubject
 */

/**
 * The box on the screen that the menu opens beside, for a server, a message or a link.
 * @param {Element} node
 */
function boxOf(node) {
  if (!node.matches(".link-target"))
    return (node.querySelector(".disc, .shape, rect") ?? node).getBoundingClientRect();
  const { left, top, width, height } = node.getBoundingClientRect();
  // For a link, use a small box around its middle.
  return { left: left + width / 2 - 9, top: top + height / 2 - 9, width: 18, height: 18 };
}

export class Menu {
  /**
   * @param {HTMLElement} root The ring. @param {HTMLElement[]} contents @param {() => void} close
   */
  constructor(root, contents, close) {
    this.root = root;
    this.contents = contents;
    /** @type {MenuSubject | null} */
    this.subject = null;
    this.title = html("b");
    const label = { "data-do": "close-menu", "aria-label": MENU.close, title: MENU.close };
    const closeButton = button("", { class: "rl-plain", ...label, onclick: close }, icon("close"));
    const head = html(
      "div",
      { class: "rl-row rl-menu-title" },
      this.title,
      html("span", { class: "rl-grow" }),
      closeButton,
    );
    this.node = html(
      "div",
      { class: "rl-menu", role: "group", popover: "manual" },
      head,
      ...contents,
    );
    root.append(this.node);
    this.resizeObserver = new ResizeObserver(() => this.place());
    this.resizeObserver.observe(this.node);
    // Shift selects more servers, so the menu must let the user see and click those behind it.
    const seeThrough = (/** @type {PointerEvent | KeyboardEvent} */ { shiftKey }) =>
      this.node.classList.toggle("rl-see-through", shiftKey);
    root.addEventListener("pointermove", seeThrough);
    root.addEventListener("keyup", seeThrough);
  }

  /** @param {MenuSubject | null} subject */
  update(subject) {
    const previous = this.subject;
    this.subject = subject;
    if (!subject) {
      if (previous) this.hide(previous.anchor);
      return;
    }
    setAttributes(this.node, { "aria-label": subject.title });
    setAttributes(this.title, { text: subject.title });
    for (const content of this.contents)
      setAttributes(content, { hidden: content !== subject.content });
    if (previous?.key === subject.key) return;
    this.place();
    if (subject.anchor === document.activeElement) this.focusFirst(subject.content);
  }

  /** @param {HTMLElement} content */
  focusFirst(content) {
    /** @type {HTMLElement | null} */
    const first = content.querySelector(":is(button, input):not(:disabled, [hidden])");
    first?.focus({ preventScroll: true });
  }

  /** Closes the menu, and returns the focus to its anchor. @param {Element} anchor */
  hide(anchor) {
    const hadFocus = this.node.contains(document.activeElement);
    if (this.node.matches(":popover-open")) this.node.hidePopover();
    const next = anchor.isConnected && anchor.matches("[tabindex]") ? anchor : viewOf(this.root);
    if (hadFocus) /** @type {HTMLElement} */ (next).focus({ preventScroll: true });
  }

  /** Moves the menu beside the selection, if possible where it covers no server. */
  place() {
    if (!this.subject) return;
    const discs = [...this.root.querySelectorAll(".server .disc")].map((disc) =>
      disc.getBoundingClientRect(),
    );
    showBeside(this.node, boxOf(this.subject.anchor), discs, this.limits());
  }

  /**
   * The lines that the menu stays between. Above it is the scrubber, and below it the logs show
   * more about the selection, such as matchIndex.
   */
  limits() {
    const playback = this.root.closest(".rl-lab")?.querySelector(".rl-playback");
    const logs = this.root.closest(".rl-lab-run")?.querySelector(".rl-log");
    return {
      ceiling: playback?.getBoundingClientRect().bottom,
      floor: logs?.checkVisibility() ? logs.getBoundingClientRect().top : undefined,
    };
  }
}
