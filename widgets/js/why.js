// The answer to the user's question "Why?". In a lab it takes the right column, and stays while the
// user steps or acts. Elsewhere it is a popover beside the element that was asked about.

import { isStacked } from "./grid.js";
import { button, html, icon, returnFocus, setAttributes } from "./nodes.js";
import { placeBeside } from "./popover.js";

/** @import { Command, Model } from "./runtime.js" */

/**
 * The grid whose right column can take this view's answers, or null. Stacked views have no columns
 * (layout.css), and the views of a compared run are in that column themselves.
 * @param {HTMLElement} root
 */
function gridFor(root) {
  const grid = root.closest(".rl-lab")?.querySelector(".rl-lab-runs");
  if (!grid || root.closest(".rl-lab-compared")) return null;
  return isStacked(grid) ? null : grid;
}

/** The answers to one view's questions. */
class Answer {
  /** @param {Model} model @param {HTMLElement} root @param {(node: HTMLElement) => void} handleKeys */
  constructor(model, root, handleKeys) {
    this.model = model;
    this.root = root;
    /** @type {Element} The element that last got a click or a key press. */
    this.anchor = root;
    this.question = html("b");
    this.answer = html("span");
    const label = { "aria-label": "Close the answer", class: "rl-plain" };
    const close = button("", { ...label, onclick: () => this.close() }, icon("close"));
    const onclick = () => this.takeOffer();
    this.offer = button("", { class: "rl-main", "data-do": "what-if", onclick });
    const text = html("p", { role: "status" }, this.question, " ", this.answer, this.offer);
    this.parts = [text, close];
    this.popover = html("div", { class: "rl-popover rl-why", popover: "auto" });
    this.popover.addEventListener("beforetoggle", (/** @type {any} */ { newState }) =>
      this.togglePopover(newState === "open"),
    );
    root.append(this.popover);
    this.column = html("div", { class: "rl-view rl-why", tabindex: "-1" });
    this.column.addEventListener("rl-replaced", () => this.close());
    handleKeys(this.column);
    for (const name of ["click", "keydown"])
      root.addEventListener(name, ({ target }) => this.noteAnchor(target), true);
    model.on("change:answer", this.update);
  }

  get isPopoverOpen() {
    return this.popover.matches(":popover-open");
  }

  /** @param {EventTarget | null} target */
  noteAnchor(target) {
    if (target instanceof Element && !this.popover.contains(target))
      this.anchor = target.closest("button, [role=button]") ?? target;
  }

  reposition = () => {
    if (this.isPopoverOpen && this.anchor.isConnected) placeBeside(this.popover, this.anchor);
  };

  /** @param {boolean} open */
  togglePopover(open) {
    if (open) window.addEventListener("scroll", this.reposition, true);
    else window.removeEventListener("scroll", this.reposition, true);
    if (!open) this.model.send({ type: "CloseAnswer" });
  }

  /** Escape closes an open menu first. @param {any} event */
  onKey = (event) => {
    if (event.key !== "Escape" || event.defaultPrevented) return;
    if (event.currentTarget.querySelector(":popover-open")) return;
    event.preventDefault();
    this.close();
  };

  /** Opens with "…" in place of the answer, since a busy kernel may take a while to reply. */
  ask() {
    const lab = this.root.closest(".rl-lab");
    // The kernel answers one question at a time, and another view may have asked the last one.
    lab?.querySelector(".rl-view.rl-why")?.dispatchEvent(new CustomEvent("rl-replaced"));
    this.close();
    setAttributes(this.question, { text: "" });
    setAttributes(this.answer, { text: "…" });
    setAttributes(this.offer, { hidden: true });
    const grid = gridFor(this.root);
    if (grid) {
      this.column.append(...this.parts);
      grid.append(this.column);
      setAttributes(grid, { "data-why": true });
      lab?.addEventListener("keydown", this.onKey);
    } else {
      this.popover.append(...this.parts);
      this.popover.showPopover();
      this.reposition();
    }
  }

  update = () => {
    const { question, answer, offer } = this.model.get("answer");
    if (!answer || !(this.isPopoverOpen || this.column.parentElement)) return;
    setAttributes(this.question, { text: question });
    setAttributes(this.answer, { text: answer });
    const isNewOffer = offer && this.offer.hidden;
    setAttributes(this.offer, { text: offer, hidden: !offer });
    if (isNewOffer) this.offer.scrollIntoView({ block: "nearest" });
    this.reposition();
  };

  takeOffer() {
    this.model.send({ type: "TakeOffer" });
    // The answer and an open panel have the place of the second run.
    /** @type {HTMLElement | null | undefined} */
    const closePanel = this.root.closest(".rl-lab")?.querySelector("[data-do=close-panel]");
    closePanel?.click();
    this.close();
  }

  close() {
    if (this.isPopoverOpen) this.popover.hidePopover();
    if (!this.column.parentElement) return;
    if (this.column.matches(":focus-within")) returnFocus(this.column);
    this.removeColumn();
    this.model.send({ type: "CloseAnswer" });
  }

  removeColumn() {
    this.column.closest(".rl-lab")?.removeEventListener("keydown", this.onKey);
    this.column.parentElement?.removeAttribute("data-why");
    this.column.remove();
  }

  stop() {
    this.removeColumn();
    this.model.off("change:answer", this.update);
    window.removeEventListener("scroll", this.reposition, true);
  }
}

/**
 * Shows the answers to a view's questions. Call the result's `noteCommand` with each command before
 * it is sent.
 * @param {Model} model @param {HTMLElement} root
 * @param {(node: HTMLElement) => void} handleKeys Makes the lab's shortcuts work in a node.
 */
export function answerQuestions(model, root, handleKeys) {
  // An exported page has no kernel to ask.
  const answer = model.get("answer") === undefined ? null : new Answer(model, root, handleKeys);
  return {
    noteCommand: (/** @type {Command} */ { type }) => type.startsWith("AskAbout") && answer?.ask(),
    stop: () => answer?.stop(),
  };
}
