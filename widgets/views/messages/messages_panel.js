// The messages that have not arrived yet, held ones first. Folded ones (folding.py) are shown on
// request. A selected message shows its rarer actions, and is marked in the other views.
//
// A message is folded (hidden) if it is outdated, blocked or a repeat. A held message waits until
// the user releases it, and its `deliver_ms` is null. Delivery "by hand" holds new messages in
// another way, by giving every link a very long delay.

import { BY_HAND_MS } from "../../js/constants.js";
import {
  button,
  html,
  reconcile,
  setAttributes,
  setAvailability,
  setHidden,
} from "../../js/nodes.js";
import { defineView, shareInLab } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { DELAY_MS, MESSAGE_ACTIONS, MESSAGES } from "../../text/message_actions.js";
import { directions } from "../links/network_shapes.js";
import { refusal } from "../ring/server_controls.js";

/** @import { Send } from "../../js/runtime.js" */
/** @typedef {keyof typeof MESSAGE_ACTIONS} ActionName */

const IN_FLIGHT_ACTIONS = new Set(["HoldMessage", "DelayMessage"]);
const RARE_ACTIONS = new Set(["DuplicateMessage", "DelayMessage"]);

class MessagesPanel {
  /** @type {MessagesState} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    /** @type {number | null} */
    this.selected = null;
    this.showsFolded = false;
    this.holdAll = this.makeButton("hold-all", MESSAGES.holdAll, () =>
      send({ type: "HoldMessages" }),
    );
    this.releaseAll = this.makeButton("release-all", MESSAGES.releaseAll, () =>
      send({ type: "ReleaseMessages" }),
    );
    this.byHand = this.makeButton("by-hand", MESSAGES.byHand, () => this.toggleByHand());
    this.unfold = button("", {
      class: "rl-list-text",
      "data-do": "unfold",
      title: MESSAGES.folded.about,
      onclick: () => this.toggleFolded(),
    });
    this.hint = html("p", { class: "rl-list-note" });
    this.list = html("ol", { "aria-label": MESSAGES.list });
    this.more = html("p", { class: "rl-list-note" });
    const head = html("div", { class: "rl-list-controls" }, this.holdAll, this.byHand);
    const body = html("div", { class: "rl-list-body" }, this.hint, this.list, this.more);
    const foot = html("div", { class: "rl-list-controls" }, this.unfold, this.releaseAll);
    root.classList.add("rl-list-panel");
    root.append(head, body, foot);
    this.refreshHead = shareTabStop(head, "button");
    this.refreshList = shareTabStop(this.list, "button");
    root.addEventListener("rl-select-message", (/** @type {any} */ event) =>
      this.select(event.detail),
    );
  }

  /**
   * @param {string} name @param {{ label: string }} text @param {() => void} onclick
   */
  makeButton(name, { label }, onclick) {
    return button(label, { "data-do": name, onclick });
  }

  /**
   * Switches to delivery by hand, by making new messages very slow, or restores the usual delay.
   */
  toggleByHand() {
    const { servers, healthy_delay_ms } = this.state;
    const delay_ms = this.isByHand ? healthy_delay_ms : [BY_HAND_MS, BY_HAND_MS];
    const actions = directions(servers).map((ends) => ({ type: "SetLink", ...ends, delay_ms }));
    this.send({
      type: "TakeActions",
      actions,
      what: this.isByHand ? "deliver messages again" : "let new messages wait",
    });
  }

  toggleFolded() {
    this.showsFolded = !this.showsFolded;
    this.update(this.state);
  }

  get isByHand() {
    return this.state.delay_ms >= BY_HAND_MS;
  }

  /** @param {number | null} id */
  select(id) {
    this.selected = id;
    if (!this.state) return;
    this.update(this.state);
    this.list.querySelector(".rl-selected")?.scrollIntoView({ block: "nearest" });
  }

  /** @param {MessagesState} state */
  update(state) {
    this.state = state;
    const { messages, playing, more } = state;
    const heldCount = messages.filter((message) => message.deliver_ms === null).length;
    const noneToHold = heldCount === messages.length && more === 0 ? MESSAGES.none : "";
    const { holdAll, releaseAll, byHand } = MESSAGES;
    setAvailability(this.holdAll, refusal(state, "HoldMessage") || noneToHold, holdAll.about);
    setAvailability(this.releaseAll, refusal(state, "ReleaseMessage"), releaseAll.about);
    // Delivery by hand changes the links, and is of no use if nothing may be delivered.
    const byHandRefusal = refusal(state, "SetLink") || refusal(state, "ReleaseMessage");
    setAvailability(this.byHand, byHandRefusal, byHand.about);
    setHidden(this.releaseAll, heldCount === 0);
    setAttributes(this.byHand, { "aria-pressed": String(this.isByHand) });
    let hint = "";
    if (messages.length === 0) hint = MESSAGES.none;
    else if (playing && !this.isByHand) hint = MESSAGES.pauseFirst;
    setAttributes(this.hint, { text: hint, hidden: !hint });
    const foldedCount = messages.filter((message) => message.folded).length;
    setAttributes(this.unfold, {
      text: MESSAGES.folded.label(foldedCount),
      "aria-expanded": String(this.showsFolded),
    });
    setHidden(this.unfold, foldedCount === 0);
    reconcile(
      this.list,
      messages.filter(
        (message) => this.showsFolded || !message.folded || message.id === this.selected,
      ),
      // The key includes the content, because another run has a different message with this id.
      (message) =>
        `${message.id} ${message.source} ${message.target} ${message.text} ${message.details}`,
      (message) => this.makeRow(message),
      (row, message) => this.updateRow(row, message),
    );
    setAttributes(this.more, { text: more ? `+ ${more} more` : "", hidden: more === 0 });
    this.refreshHead();
    this.refreshList();
  }

  /** @param {MessageState} message */
  makeRow({ id, source, target, text, details }) {
    const ends = `${source} → ${target}`;
    const name = [ends, text, details].filter(Boolean).join(", ");
    const onclick = () =>
      shareInLab(this.root, "rl-select-message", this.selected === id ? null : id);
    const selectButton = button(ends, {
      class: "rl-list-text rl-message",
      "aria-label": name,
      "data-message": id,
      onclick,
    });
    const actions = Object.entries(MESSAGE_ACTIONS).map(([type, { label }]) =>
      button(label, {
        "data-do": type,
        "aria-label": `${label}: ${name}`,
        onclick: () => this.act(/** @type {ActionName} */ (type), id),
      }),
    );
    const description = html(
      "p",
      { onclick },
      html("span", { class: "rl-when" }),
      html("span", {}, text),
      html("small", {}, details),
      html("small", { class: "rl-fold-reason" }),
    );
    // The rare actions are the last ones in MESSAGE_ACTIONS. They go below the description.
    const commonActions = actions.slice(0, -RARE_ACTIONS.size);
    return html(
      "li",
      {},
      selectButton,
      ...commonActions,
      description,
      ...actions.slice(commonActions.length),
    );
  }

  /** @param {Element} row @param {MessageState} message */
  updateRow(row, { id, deliver_ms, folded }) {
    const [selectButton, ...actions] = row.querySelectorAll("button");
    const [arrival, reason] = row.querySelectorAll(".rl-when, .rl-fold-reason");
    const isHeld = deliver_ms === null;
    const isSelected = id === this.selected;
    setAttributes(row, { class: isSelected ? "rl-selected" : null });
    setAttributes(arrival, {
      text: whenText(deliver_ms, this.state.now_ms),
      class: isHeld ? "rl-when rl-held" : "rl-when",
    });
    setAttributes(selectButton, { "aria-pressed": String(isSelected) });
    setAttributes(reason, { text: folded });
    for (const action of actions) {
      const name = /** @type {ActionName} */ (action.getAttribute("data-do"));
      const heldRefusal = isHeld && IN_FLIGHT_ACTIONS.has(name) ? MESSAGES.isHeld : "";
      setAttributes(action, { hidden: RARE_ACTIONS.has(name) && !isSelected });
      setAvailability(
        action,
        refusal(this.state, name) || heldRefusal,
        MESSAGE_ACTIONS[name].about,
      );
    }
  }

  /** @param {ActionName} type @param {number} message */
  act(type, message) {
    if (type === "DelayMessage") this.send({ type, message, by_ms: DELAY_MS });
    else this.send({ type, message });
  }
}

/** @param {number | null} deliver_ms @param {number} now_ms */
function whenText(deliver_ms, now_ms) {
  if (deliver_ms === null) return MESSAGES.held;
  const remaining_ms = Math.max(0, Math.ceil(deliver_ms - now_ms));
  const awaitsDeliveryByHand = remaining_ms > BY_HAND_MS / 2;
  return awaitsDeliveryByHand ? MESSAGES.waits : `in ${remaining_ms} ms`;
}

export default defineView("messages", (root, send) => new MessagesPanel(root, send));
