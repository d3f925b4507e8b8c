// The actions on the selected servers, which open beside them: only those that are possible now.

import { button, explainRefusal, html, setAttributes, setHidden } from "../../js/nodes.js";
import { aboutControl, CONTROL_TEXTS, MENU, SELECT_FIRST } from "../../text/controls.js";
import { conditionText, progressText, votedForText } from "../../text/ring.js";
import { isAvailable, isOffered, MAIN, SECTIONS } from "./server_controls.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { Control } from "./server_controls.js" */
/** @import { Selection } from "./selection.js" */

export class ServerMenu {
  /** @type {RingState} */
  state;

  /** @param {Send} send @param {Selection} selection */
  constructor(send, selection) {
    this.send = send;
    this.selection = selection;
    this.showsMore = false;
    /** @type {Map<Control, HTMLButtonElement>} */
    this.buttons = new Map();
    this.more = button(MENU.more, {
      "data-do": "more",
      "aria-description": `${MENU.aboutMore} (m)`,
      onclick: () => this.toggleMore(),
    });
    this.vote = html("span", { class: "rl-soft" });
    const main = html(
      "div",
      { class: "rl-buttons rl-list" },
      this.vote,
      ...MAIN.map((control) => this.makeButton(control)),
      this.more,
    );
    this.sections = SECTIONS.map((section) => this.makeSection(section));
    this.condition = html("p", { class: "rl-soft" });
    // a longer text moves no button
    this.details = html("div", { class: "rl-sections rl-wide" }, ...this.sections, this.condition);
    this.node = html("div", { class: "rl-server-menu" }, main, this.details);
  }

  /** @param {Control} control */
  makeButton(control) {
    const node = button(CONTROL_TEXTS[control.name].label, {
      "data-do": control.name,
      onclick: () => this.act([control]),
    });
    this.buttons.set(control, node);
    return node;
  }

  /** @param {{ title: string, controls: Control[] }} section */
  makeSection({ title, controls }) {
    const label = html("span", { class: "rl-soft" }, title);
    return html(
      "div",
      { class: "rl-row", role: "group", "aria-label": title },
      label,
      ...controls.map((one) => this.makeButton(one)),
    );
  }

  get selected() {
    return this.state.servers.filter((server) => this.selection.servers.has(server.id));
  }

  get title() {
    return this.selected.map((server) => server.id).join(", ");
  }

  /** @param {Control} control */
  refusalOf(control) {
    const { selected } = this;
    return control.needsNoServer || selected.length
      ? (control.refuses?.(selected, this.state) ?? "")
      : SELECT_FIRST;
  }

  /** @param {Control[]} controls */
  act(controls) {
    for (const control of controls)
      for (const command of control.commands(this.selected, this.state)) this.send(command);
    this.selection.closeMenu();
  }

  /** @param {RingState} state */
  update(state) {
    this.state = state;
    const { selected } = this;
    const [server] = selected;
    const condition =
      selected.length === 1
        ? `${conditionText(server)}. ${progressText(server, state.now_ms)}`
        : MENU.several;
    setAttributes(this.condition, { text: condition });
    const hasVote = selected.length === 1 && server.alive && state.reports_figure_2;
    setAttributes(this.vote, { hidden: !hasVote, text: hasVote ? votedForText(server) : "" });
    for (const [control, node] of this.buttons) this.updateButton(control, node);
    for (const section of this.sections)
      setAttributes(section, { hidden: !section.querySelector("button:not([hidden])") });
    const hasMore = this.sections.some((section) => !section.hidden);
    const hasAny = hasMore || MAIN.some((control) => isOffered(control, selected, state));
    setAttributes(this.more, { hidden: !hasMore, "aria-expanded": String(this.showsMore) });
    // without any action, the menu shows the server's condition
    setHidden(this.details, hasAny && !(hasMore && this.showsMore));
  }

  /** @param {Control} control @param {HTMLButtonElement} node */
  updateButton(control, node) {
    const { selected, state } = this;
    setHidden(node, !isOffered(control, selected, state));
    setAttributes(node, {
      "aria-description":
        aboutControl(control.name, state) + (control.key ? ` (${control.key})` : ""),
    });
    if (control.pressed)
      setAttributes(node, { "aria-pressed": String(selected.every(control.pressed)) });
  }

  toggleMore() {
    this.showsMore = !this.showsMore;
    this.selection.set([...this.selection.servers]);
  }

  /** Whether it handled the key. @param {string} name @param {RingState} state */
  key(name, state) {
    this.state = state;
    if (
      name === "m" &&
      SECTIONS.some(({ controls }) => controls.some((control) => isAvailable(state, control.type)))
    ) {
      if (this.selection.servers.size) this.toggleMore();
      else explainRefusal(this.node, SELECT_FIRST);
      return true;
    }
    const found = [...this.buttons.keys()].filter(
      (control) => control.key === name && isAvailable(state, control.type),
    );
    const possible = found.filter((control) => !this.refusalOf(control));
    if (possible.length) this.act(possible);
    else if (found.length) explainRefusal(this.node, this.refusalOf(found[0]));
    return found.length > 0;
  }
}
