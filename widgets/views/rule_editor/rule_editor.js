// The rule editor: a text area with line numbers. The texts stay in the browser until they are run.

import { button, html, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { EDITOR } from "../../text/views.js";

/** @import { Model, Send } from "../../js/runtime.js" */

class RuleEditor {
  /** @param {HTMLElement} root @param {Send} send @param {Model} model */
  constructor(root, send, model) {
    this.model = model;
    /** @type {RuleText[]} */
    this.rules = model.get("rules").map((/** @type {RuleText} */ rule) => ({ ...rule }));
    this.huntStep = 0;
    this.line = 0; // that is marked
    this.choice = html(
      "select",
      { "aria-label": EDITOR.rule, class: "rl-mono", onchange: () => this.write(this.rule.text) },
      ...this.rules.map(({ name }) => html("option", {}, name)),
    );
    this.numbers = html("div", { class: "rl-line-numbers", "aria-hidden": "true" });
    this.text = this.makeTextArea();
    const start = (/** @type {"RunRule" | "StartHunt"} */ type) => () =>
      send({ type, rule: this.rule.name, source: this.rule.text });
    const run = button(EDITOR.run, { "data-do": "run-rule", onclick: start("RunRule") });
    this.hunt = button(EDITOR.hunt, {
      "data-do": "hunt",
      class: "rl-main",
      onclick: () => (this.huntStep ? send({ type: "StopHunt" }) : start("StartHunt")()),
    });
    this.reset = button(EDITOR.reset, {
      "data-do": "reset-rule",
      onclick: () => this.write(this.rule.source),
    });
    this.status = html("p", { role: "status" });
    this.error = html("p", { class: "rl-rule-error", role: "alert" });
    root.append(
      html("div", { class: "rl-row" }, html("h4", {}, EDITOR.title), this.choice, this.reset),
      this.makeSuggestion(model.get("suggestion")),
      html("div", { class: "rl-rule-text rl-mono" }, this.numbers, this.text),
      html("div", { class: "rl-row" }, this.hunt, run),
      this.status,
      this.error,
    );
    this.write(this.rule.text);
  }

  get rule() {
    return this.rules[this.choice.selectedIndex];
  }

  makeTextArea() {
    return html("textarea", {
      "aria-label": EDITOR.text,
      "data-lm-suppress-shortcuts": "true",
      wrap: "off",
      spellcheck: "false",
      autocapitalize: "off",
      autocorrect: "off",
      oninput: () => this.noteChange(0),
      onkeydown: (/** @type {KeyboardEvent} */ event) => this.keepIndentation(event),
    });
  }

  /** @param {Suggestion} suggestion */
  makeSuggestion({ rule, sentence, line, text }) {
    const apply = () => {
      this.choice.value = rule;
      this.write(text, line);
    };
    return html(
      "div",
      { class: "rl-row rl-suggestion" },
      html("span", {}, html("b", {}, EDITOR.tryThis), sentence),
      button(EDITOR.apply, { "data-do": "suggest", onclick: apply }),
    );
  }

  /** @param {KeyboardEvent} event */
  keepIndentation(event) {
    if (event.key !== "Enter" || event.isComposing) return;
    event.preventDefault();
    const line = this.text.value.slice(0, this.text.selectionStart).split("\n").at(-1) ?? "";
    const indentation = `${line.match(/^\s*/)}${line.endsWith(":") ? "    " : ""}`;
    // the only way to insert text that Ctrl+Z can undo
    document.execCommand("insertText", false, `\n${indentation}`);
  }

  /** @param {string} text @param {number} line The one to mark. */
  write(text, line = 0) {
    this.text.value = text;
    this.noteChange(line);
  }

  /** A hunt is about the text with which it began. @param {number} line The one to mark. */
  noteChange(line) {
    if (this.huntStep) this.model.send({ type: "StopHunt" });
    this.rule.text = this.text.value;
    setAttributes(this.reset, { disabled: this.rule.text === this.rule.source });
    this.drawNumbers(line);
  }

  /** @param {number} marked */
  drawNumbers(marked) {
    const lines = this.text.value.split("\n");
    this.text.rows = lines.length + 1; // with room for a scroll bar
    this.numbers.replaceChildren(
      ...lines.map((_, place) => html(place + 1 === marked ? "mark" : "span", {}, `${place + 1}`)),
    );
  }

  /** @param {RuleEditorState} state */
  update({ status, error, line, hunt_step }) {
    if (hunt_step && hunt_step !== this.huntStep) this.model.send({ type: "ContinueHunt" });
    this.huntStep = hunt_step;
    setAttributes(this.hunt, { text: hunt_step ? EDITOR.stop : EDITOR.hunt });
    // a screen reader would announce each run
    setAttributes(this.status, { text: status, "aria-live": hunt_step ? "off" : "polite" });
    setAttributes(this.error, { text: error });
    if (line !== this.line) this.drawNumbers(line);
    this.line = line;
  }
}

export default defineView("rule-editor", (root, send, model) => new RuleEditor(root, send, model));
