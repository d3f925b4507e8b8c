// The menu of the selected servers. It offers only the actions that are possible now.
// It shows one short page at a time: the main actions, the groups behind "More", or one group.

import { button, explainRefusal, html, icon, setAttributes, setHidden } from "../../js/nodes.js";
import { aboutControl, CONTROL_TEXTS } from "../../text/controls.js";
import { MENU, REFUSALS, SELECT_FIRST } from "./menu_texts.js";
import { isAvailable, isOffered, MAIN, SECTIONS } from "./server_controls.js";
import { conditionText, progressText, votedForText } from "./texts.js";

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
    this.page = "main"; // or "more", or the title of a group
    /** @type {Map<Control, HTMLButtonElement>} */
    this.buttons = new Map();
    this.more = button(MENU.more, {
      "data-do": "more",
      "aria-description": `${MENU.aboutMore} (m)`,
      onclick: () => this.turnTo("more"),
    });
    this.vote = html("span", { class: "rl-soft" });
    this.main = html(
      "div",
      { class: "rl-buttons rl-list" },
      this.vote,
      ...MAIN.map((control) => this.makeButton(control)),
      this.more,
    );
    this.sections = SECTIONS.map((section) => this.makeSection(section));
    this.condition = html("p", { class: "rl-soft" });
    const openers = this.sections.map(({ opener }) => opener);
    this.details = html("div", { class: "rl-sections rl-list" }, ...openers, this.condition);
    const goBack = () => this.turnTo(this.page === "more" ? "main" : "more");
    this.back = button(
      "",
      { "data-do": "menu-back", class: "rl-soft", onclick: goBack },
      icon("back"),
      MENU.back,
    );
    const lists = this.sections.map(({ list }) => list);
    this.node = html("div", { class: "rl-list" }, this.main, this.back, this.details, ...lists);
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
    const attributes = {
      "data-do": `more-${title.toLowerCase()}`,
      onclick: () => this.turnTo(title),
    };
    const list = html(
      "div",
      { class: "rl-list", role: "group", "aria-label": title },
      html("b", {}, title),
      ...controls.map((control) => this.makeButton(control)),
    );
    return { title, controls, list, opener: button("", attributes, title, icon("on")) };
  }

  get selected() {
    return this.state.servers.filter((server) => this.selection.servers.has(server.id));
  }

  get title() {
    return this.selected.map((server) => server.id).join(", ");
  }

  /** Why a control can't be used now, or "". @param {Control} control */
  refusalOf(control) {
    const { selected, state } = this;
    if (!isAvailable(state, control.type)) return REFUSALS.notAllowed;
    if (!control.needsNoServer && selected.length === 0) return SELECT_FIRST;
    return control.refuses?.(selected, state) ?? "";
  }

  /** @param {Control[]} controls */
  act(controls) {
    const commands = controls.flatMap((control) => control.commands(this.selected, this.state));
    // Send a single message, so that Undo and challenges count it as one step.
    if (commands.length > 1) this.send({ type: "TakeActions", actions: commands });
    else if (commands.length) this.send(commands[0]);
    this.selection.closeMenu();
  }

  update() {
    const { selected, state } = this;
    const [server] = selected;
    const condition =
      selected.length === 1
        ? `${conditionText(server)}. ${progressText(server, state.now_ms)}`
        : MENU.several;
    setAttributes(this.condition, { text: condition });
    const hasVote = selected.length === 1 && server.alive && state.reports_figure_2;
    setAttributes(this.vote, { hidden: !hasVote, text: hasVote ? votedForText(server) : "" });
    for (const [control, node] of this.buttons) this.updateButton(control, node);
    const offers = (/** @type {Control} */ control) => isOffered(control, selected, state);
    const hasMore = SECTIONS.some(({ controls }) => controls.some(offers));
    for (const { title, controls, opener, list } of this.sections) {
      setHidden(opener, !controls.some(offers));
      setHidden(list, this.page !== title);
    }
    setHidden(this.more, !hasMore);
    setHidden(this.main, this.page !== "main");
    setHidden(this.back, this.page === "main");
    // If no action is possible, the menu shows the server's condition instead.
    setHidden(this.details, this.page !== "more" && (hasMore || MAIN.some(offers)));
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

  /** @param {string} page */
  turnTo(page) {
    const hadFocus = this.node.contains(document.activeElement);
    this.page = page;
    this.selection.set([...this.selection.servers]); // This opens the menu and redraws it.
    if (hadFocus) (page === "main" ? this.more : this.back).focus({ preventScroll: true });
  }

  /**
   * Handles a shortcut key, and returns whether it was one.
   * @param {string} name
   * @param {RingState} state
   */
  key(name, state) {
    this.state = state;
    if (state.available_commands?.length === 0) return false; // This ring is only a picture.
    const hasMore = SECTIONS.some(({ controls }) =>
      controls.some((control) => isAvailable(state, control.type)),
    );
    if (name === "m" && hasMore) {
      if (this.selection.servers.size) this.turnTo(this.page === "main" ? "more" : "main");
      else explainRefusal(this.node, SELECT_FIRST);
      return true;
    }
    // Controls can share a key. For example, "p" pauses running servers and resumes paused ones.
    const keyControls = [...this.buttons.keys()].filter((control) => control.key === name);
    const usableControls = keyControls.filter((control) => !this.refusalOf(control));
    if (usableControls.length) this.act(usableControls);
    else if (keyControls.length) explainRefusal(this.node, this.refusalOf(keyControls[0]));
    return keyControls.length > 0;
  }
}
