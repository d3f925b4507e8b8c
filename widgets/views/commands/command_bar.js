// The commands of clients: entered in fields, or typed as "SET x 1"; beside them the latest
// outcomes.

import { addOptions, button, html, icon, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { COMMANDS } from "../../text/views.js";

/** @import { Command, Send } from "../../js/runtime.js" */

const OPERATIONS = ["set", "get", "delete", "append", "cas"];
const WITH_VALUE = new Set(["set", "append", "cas"]);

/** @param {string} name @param {string} placeholder @param {object} [attributes] */
function textInput(name, placeholder, attributes) {
  const common = {
    type: "text",
    placeholder,
    "aria-label": name,
    "data-field": name,
    spellcheck: "false",
    autocomplete: "off",
  };
  return html("input", { ...common, ...attributes });
}

class CommandBar {
  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.client = html("select", {
      "aria-label": "client",
      title: COMMANDS.client,
      "data-field": "client",
    });
    this.operation = html("select", {
      "aria-label": "operation",
      title: COMMANDS.operation,
      "data-field": "op",
      onchange: () => this.showFields(),
    });
    addOptions(this.operation, OPERATIONS);
    // so that a person without a keyboard can send a command
    this.keyInput = textInput("key", COMMANDS.key, { value: "x" });
    this.mode = html("select", {
      "aria-label": "read mode",
      title: COMMANDS.mode,
      "data-field": "mode",
      onchange: () => this.explainMode(),
    });
    this.expected = textInput("expected", COMMANDS.expected);
    this.value = textInput("value", COMMANDS.value, { value: "1" });
    this.typed = textInput("text", COMMANDS.typed, {
      "aria-label": "command",
      class: "rl-mono rl-typed",
      hidden: true,
    });
    const title = COMMANDS.type;
    this.toggle = button(
      "",
      { "data-do": "type", "aria-pressed": "false", title, onclick: () => this.toggleTyping() },
      icon("keyboard"),
    );
    // Its value is the leader on the screen. Without a server as the value, the client chooses.
    this.toLeader = html("option", { value: "", title: COMMANDS.aboutLeader }, COMMANDS.leader);
    this.through = html(
      "select",
      { "aria-label": "through", title: COMMANDS.through, "data-field": "through" },
      this.toLeader,
      html("option", { value: "", title: COMMANDS.aboutGuess }, COMMANDS.guess),
    );
    const submit = html(
      "button",
      { type: "submit", class: "rl-main", "data-do": "submit", title: COMMANDS.submit },
      "Submit",
    );
    const fields = [
      this.operation,
      this.keyInput,
      this.mode,
      this.expected,
      this.value,
      this.typed,
      this.toggle,
    ];
    const form = html("form", { class: "rl-row" }, this.client, ...fields, this.through, submit);
    this.hint = html("p", { class: "rl-about", role: "status", hidden: true });
    this.outcomes = html("div", { class: "rl-outcomes", role: "log", "aria-label": "outcomes" });
    this.refreshTabStop = shareTabStop(this.outcomes, "button");
    this.listen(form);
    root.append(form, this.hint, html("div", { class: "rl-latest" }, this.outcomes));
    this.showFields();
  }

  /** @param {HTMLFormElement} form */
  listen(form) {
    // JupyterLab prevents Enter from submitting a form.
    form.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" || !(event.target instanceof HTMLInputElement)) return;
      event.preventDefault();
      form.requestSubmit();
    });
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      if (this.isComplete()) this.send(this.command());
    });
    form.addEventListener("input", () => this.say("", false));
  }

  /**
   * Shows this instead of the outcomes, until something is entered.
   * @param {string} text @param {boolean} isError
   */
  say(text, isError) {
    setAttributes(this.hint, {
      text,
      hidden: text === "",
      class: isError ? "rl-about rl-not-ok" : "rl-about",
    });
  }

  /** Says what is missing, and goes there. */
  isComplete() {
    const [field, advice] = this.typed.hidden
      ? [this.keyInput, COMMANDS.noKey]
      : [this.typed, COMMANDS.noCommand];
    const isGiven = field.value !== "";
    this.say(isGiven ? "" : advice, true);
    if (!isGiven) field.focus();
    return isGiven;
  }

  toggleTyping() {
    this.typed.hidden = !this.typed.hidden;
    this.showFields();
    (this.typed.hidden ? this.keyInput : this.typed).focus();
  }

  /** Shows only the fields that the operation needs. */
  showFields() {
    const typing = !this.typed.hidden;
    const operation = this.operation.value;
    setAttributes(this.toggle, { "aria-pressed": String(typing) });
    this.operation.hidden = this.keyInput.hidden = typing;
    this.mode.hidden = typing || operation !== "get";
    this.value.hidden = typing || !WITH_VALUE.has(operation);
    this.expected.hidden = typing || operation !== "cas";
  }

  explainMode() {
    this.say(this.mode.selectedOptions[0].title, false);
  }

  /** @returns {Command} */
  command() {
    const common = { client: this.client.value, through: this.through.value || null };
    if (!this.typed.hidden) return { type: "SubmitText", ...common, text: this.typed.value };
    const operation = this.operation.value;
    const values = {
      get: [this.mode.value || null],
      delete: [],
      cas: [this.expected.value, this.value.value],
    }[operation];
    return {
      type: "Submit",
      ...common,
      command: [operation, this.keyInput.value, ...(values ?? [this.value.value])],
    };
  }

  /** @param {CommandBarState} state */
  update(state) {
    addOptions(this.client, state.clients);
    setAttributes(this.toLeader, { value: state.leader ?? "" });
    const fixed = [...this.through.options].filter((option) => option !== this.toLeader);
    const known = new Set(fixed.map((option) => option.value));
    const added = state.servers.filter((id) => !known.has(id));
    this.through.append(...added.map((id) => html("option", { value: id }, `to ${id}`)));
    if (!this.mode.options.length) {
      this.mode.append(
        ...state.reads.map(({ mode, label, about }) =>
          html("option", { value: mode, title: about }, label),
        ),
      );
    }
    const pending = state.pending.map((line) => ({ ...line, ok: null }));
    const lines = [...pending, ...state.outcomes.map((line) => ({ ...line, client: "" }))];
    reconcile(
      this.outcomes,
      lines,
      (line) => `${line.client} ${lines.indexOf(line)}`,
      ({ client }) => this.makeLine(client),
      (node, { client, text, ok }) => {
        setAttributes(node, {
          title: text,
          class: client ? "rl-pending" : ok ? "rl-ok" : "rl-not-ok",
        });
        setAttributes(node.children[0], { text });
      },
    );
    this.refreshTabStop();
  }

  /** @param {string} client Who waits, or "". */
  makeLine(client) {
    if (!client) return html("span", {}, html("span"));
    const ask = () => this.send({ type: "AskAboutClient", client });
    const label = { "aria-label": `Why does ${client} wait?`, title: COMMANDS.whyWaiting };
    return html(
      "span",
      {},
      html("span"),
      button("Why?", { class: "rl-ask", "data-do": "why-operation", ...label, onclick: ask }),
    );
  }
}

export default defineView("command", (root, send) => new CommandBar(root, send));
