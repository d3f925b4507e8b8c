// Lets the user walk through the model checker's states. Each step that is possible next is a
// button, and the steps so far are listed beside them. Their texts come from the kernel.

import { button, html, icon, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";

/** @import { Send } from "../../js/runtime.js" */

class Choices {
  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.back = button(
      "",
      { "data-repeats": true, onclick: () => send({ type: "StepBack" }) },
      icon("back"),
      "Take back",
    );
    this.violation = html("p", { class: "rl-violation", role: "alert" });
    this.notice = html("p", { class: "rl-soft", role: "status" });
    this.list = html("ul", { "aria-label": "what can happen next" });
    this.history = html("ol", { "aria-label": "what was chosen", tabindex: "0" });
    this.path = html("code");
    const title = html(
      "div",
      { class: "rl-row" },
      html("h4", {}, "What happens next?"),
      html("span", { class: "rl-grow" }),
      this.back,
    );
    const historyColumn = html(
      "div",
      {},
      html("h4", {}, "So far"),
      this.history,
      html("p", { class: "rl-soft" }, "path ", this.path),
    );
    root.append(
      title,
      this.violation,
      this.notice,
      html("div", { class: "rl-both" }, this.list, historyColumn),
    );
  }

  /** @param {ChoicesState} state */
  update(state) {
    setAttributes(this.back, { disabled: state.history.length === 0 });
    setAttributes(this.violation, { text: state.violation, hidden: !state.violation });
    setAttributes(this.notice, { text: state.notice, hidden: !state.notice });
    setAttributes(this.path, { text: state.path });
    reconcile(
      this.list,
      state.choices.map((text, index) => ({ text, index })),
      (choice) => choice.index,
      ({ index }) =>
        html(
          "li",
          {},
          html("button", {
            type: "button",
            onclick: () => this.send({ type: "ChooseNext", index }),
          }),
        ),
      (node, { text }) => setAttributes(node.children[0], { text }),
    );
    reconcile(
      this.history,
      state.history.map((text, index) => ({ text, index })),
      (choice) => choice.index,
      () => html("li"),
      (node, { text }) => setAttributes(node, { text }),
    );
    this.history.scrollTop = this.history.scrollHeight;
  }
}

export default defineView("choices", (root, send) => new Choices(root, send));
