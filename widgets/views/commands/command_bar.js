// The faults, a field for a client's command, and below them the latest requests.

import {
  button,
  html,
  reconcile,
  setAttributes,
  setAvailability,
  setHidden,
} from "../../js/nodes.js";
import { makeDetail, showDetail } from "../../js/popover.js";
import { defineView } from "../../js/runtime.js";
import { COMMANDS } from "../../text/views.js";
import { Dropdown } from "./dropdown.js";
import { Faults, refusal } from "./faults.js";

/** @import { Send } from "../../js/runtime.js" */

/** @param {HTMLSelectElement} select @param {{ value: string, text: string }[]} options */
function setOptions(select, options) {
  reconcile(
    select,
    options,
    ({ value }) => value,
    () => html("option"),
    setAttributes,
  );
}

class CommandBar {
  /** @type {CommandBarState} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.faults = new Faults(send);
    this.chosenClient = "";
    this.client = html("select", { "aria-label": "client", title: COMMANDS.client });
    this.field = html("input", {
      type: "text",
      value: COMMANDS.example,
      placeholder: COMMANDS.example,
      "aria-label": "command",
      "data-field": "text",
      spellcheck: "false",
      autocomplete: "off",
      autocapitalize: "off",
    });
    this.examples = new Dropdown("", {
      "aria-label": COMMANDS.examples,
      title: `${COMMANDS.examples} (↓ in the field)`,
      tabindex: "-1",
    });
    this.through = html("select", { "aria-label": "through", title: COMMANDS.through });
    this.submitButton = button("Submit", {
      class: "rl-main",
      "data-do": "submit",
      onclick: () => this.submit(),
    });
    this.mistake = html("div", { class: "rl-mistake rl-not-ok", role: "alert" });
    this.hint = html("div", { class: "rl-usage", role: "status" });
    this.requests = html("div", { class: "rl-requests", role: "group", "aria-label": "requests" });
    this.detail = makeDetail();
    const field = html("span", { class: "rl-field" }, this.field, this.examples.node);
    root.append(
      this.faults.node,
      html(
        "div",
        { class: "rl-row rl-submit" },
        this.client,
        field,
        this.through,
        this.submitButton,
      ),
      this.mistake,
      this.hint,
      this.requests,
      this.detail,
    );
    this.listen();
    this.explain("");
  }

  listen() {
    this.requests.addEventListener("click", (/** @type {any} */ { target }) => {
      if (target.matches("span")) showDetail(this.detail, target, target.parentNode.title);
    });
    this.client.addEventListener("change", () => {
      this.chosenClient = this.client.value;
    });
    this.field.addEventListener("input", () => this.showHint());
    this.field.addEventListener("blur", () => this.explain(this.mistake.textContent ?? ""));
    this.field.addEventListener("keydown", (event) => {
      const control = { Enter: this.submitButton, ArrowDown: this.examples.opener }[event.key];
      if (!control || event.isComposing) return;
      event.preventDefault();
      control.click();
    });
  }

  submit() {
    this.explain("");
    const target = this.through.value;
    const through = target === "leader" ? this.state.leader : target || null;
    this.send({ type: "SubmitText", client: this.client.value, text: this.field.value, through });
  }

  /** Shows a mistake or a hint instead of the requests; "" for none. @param {string} mistake */
  explain(mistake, hint = "") {
    setAttributes(this.mistake, { text: mistake, hidden: !mistake });
    setAttributes(this.hint, { text: hint, hidden: !hint });
    setAttributes(this.field, { "aria-invalid": String(mistake !== "") });
    setHidden(this.requests, Boolean(mistake || hint));
  }

  /** Shows the parameters of the custom commands whose verb is being typed. */
  showHint() {
    const typed = this.field.value.trimStart().toUpperCase();
    const verb = typed.replace(/\s.*/, " "); // a space after it rules out longer verbs
    const usages = this.state.usages.filter((usage) => verb && `${usage} `.startsWith(verb));
    this.explain("", usages.join(" · "));
  }

  /** @param {string} text */
  fill(text) {
    this.field.value = text;
    this.field.focus();
    this.showHint();
  }

  /** @param {CommandBarState} state */
  update(state) {
    if (this.state && state.mistake_count !== this.state.mistake_count) this.explain(state.mistake);
    this.state = state;
    this.faults.update(state);
    this.updateClients(state);
    this.examples.update(
      state.examples.map(({ text, about }) => ({
        label: text,
        note: about,
        act: () => this.fill(text),
      })),
    );
    setOptions(this.through, [
      { value: "leader", ...COMMANDS.toLeader },
      ...state.servers.map(({ id, status }) => ({
        value: id,
        text: `to ${id}${status && ` (${status})`}`,
      })),
      { value: "", ...COMMANDS.toGuess },
    ]);
    const whyNot = refusal(state, "Submit");
    setAvailability(this.submitButton, whyNot, COMMANDS.submit);
    setAttributes(this.requests, { "data-empty": whyNot ? "" : COMMANDS.verbs(state.verbs) });
    this.updateRequests(state);
  }

  /** A free client stands in while the chosen one is waiting. @param {CommandBarState} state */
  updateClients({ clients, free_clients }) {
    const options = clients.map((value) => {
      const disabled = !free_clients.includes(value);
      return { value, disabled, text: disabled ? `${value} (waiting)` : value };
    });
    setOptions(this.client, options);
    const client = free_clients.includes(this.chosenClient) ? this.chosenClient : free_clients[0];
    if (this.client.value !== client) this.client.value = client;
  }

  /** @param {CommandBarState} state */
  updateRequests({ requests }) {
    reconcile(
      this.requests,
      requests,
      (request) => (request.status === "waiting" ? request.client : requests.indexOf(request)),
      ({ client, status }) =>
        html(
          "div",
          {},
          html("span"),
          html("span"),
          status === "waiting" ? this.makeWhy(client) : "",
        ),
      (node, { status, text, details }) => {
        const arrow = text.indexOf(" → ");
        setAttributes(node, { title: details, class: `rl-${status}` });
        setAttributes(node.children[0], { text: text.slice(0, arrow) });
        setAttributes(node.children[1], { text: text.slice(arrow) });
      },
    );
  }

  /** @param {string} client */
  makeWhy(client) {
    return button("Why?", {
      class: "rl-ask",
      "data-do": "why-operation",
      "aria-label": `Why does ${client} wait?`,
      title: COMMANDS.whyWaiting,
      onclick: () => this.send({ type: "AskAboutClient", client }),
    });
  }
}

export default defineView("command", (root, send) => new CommandBar(root, send));
