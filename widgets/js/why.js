// The answer to the user's question "Why?", beside the element that was asked about. The browser
// closes it on Escape and on a click elsewhere.

import { button, html, icon, setAttributes } from "./nodes.js";
import { placeBeside } from "./popover.js";

/** @import { Command, Model } from "./runtime.js" */

/**
 * A view's popover for answers. It appears beside its anchor: the element that last got a click or
 * a key press.
 */
class AnswerPopover {
  /** @param {Model} model @param {HTMLElement} root */
  constructor(model, root) {
    this.model = model;
    /** @type {Element} */
    this.anchor = root;
    this.question = html("b");
    this.answer = html("span");
    const label = { "aria-label": "Close the answer", class: "rl-plain" };
    const close = button("", { ...label, onclick: () => this.node.hidePopover() }, icon("close"));
    this.node = html(
      "div",
      { class: "rl-popover rl-why", popover: "auto" },
      html("p", { role: "status" }, this.question, " ", this.answer),
      close,
    );
    this.node.addEventListener("beforetoggle", (/** @type {any} */ { newState }) =>
      this.toggle(newState === "open"),
    );
    root.append(this.node);
    for (const name of ["click", "keydown"])
      root.addEventListener(name, ({ target }) => this.noteAnchor(target), true);
    this.reposition = () => this.anchor.isConnected && placeBeside(this.node, this.anchor);
    this.update = () => this.show(model.get("answer"));
    model.on("change:answer", this.update);
  }

  /** @param {EventTarget | null} target */
  noteAnchor(target) {
    if (target instanceof Element && !this.node.contains(target))
      this.anchor = target.closest("button, [role=button]") ?? target;
  }

  /** @param {boolean} open */
  toggle(open) {
    if (open) window.addEventListener("scroll", this.reposition, true);
    else window.removeEventListener("scroll", this.reposition, true);
    if (!open) this.model.send({ type: "CloseAnswer" });
  }

  /** Opens with "…" in place of the answer, since a busy kernel may take a while to reply. */
  ask() {
    if (this.node.matches(":popover-open")) this.node.hidePopover();
    setAttributes(this.question, { text: "" });
    setAttributes(this.answer, { text: "…" });
    this.node.showPopover();
    this.reposition();
  }

  /** @param {{ question?: string, answer?: string }} state */
  show({ question, answer }) {
    if (!answer || !this.node.matches(":popover-open")) return;
    setAttributes(this.question, { text: question });
    setAttributes(this.answer, { text: answer });
    this.reposition();
  }

  stop() {
    this.model.off("change:answer", this.update);
    window.removeEventListener("scroll", this.reposition, true);
  }
}

/**
 * Shows the answers to a view's questions. Call the result's `noteCommand` with each command before
 * it is sent.
 * @param {Model} model @param {HTMLElement} root
 */
export function answerQuestions(model, root) {
  // An exported page has no kernel to ask.
  const popover = model.get("answer") === undefined ? null : new AnswerPopover(model, root);
  return {
    noteCommand: (/** @type {Command} */ { type }) => type.startsWith("AskAbout") && popover?.ask(),
    stop: () => popover?.stop(),
  };
}
