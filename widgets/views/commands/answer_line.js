// The one line below the controls: the latest request, a mistake, or a command's parameters.

import { button, html, setAttributes, setHidden, viewOf } from "../../js/nodes.js";
import { makeDetail, showDetail } from "../../js/popover.js";
import { TextFitter } from "../../js/text_fitter.js";
import { COMMANDS } from "../../text/views.js";
import { refusal } from "./faults.js";

/** @import { Send } from "../../js/runtime.js" */

const TEXT_PX = 12;
const SHORTEST_OUTCOME_PX = 70;
const BUTTON_PADDING_PX = 16;
const ARROW = " → ";

export class AnswerLine {
  /** @type {CommandBarState} */
  state;
  text = new TextFitter("sans-serif");
  width = 0;

  /** @param {Send} send */
  constructor(send) {
    this.mistake = html("div", { class: "rl-mistake", role: "alert" });
    this.hint = html("div", { class: "rl-usage", role: "status" });
    this.detail = makeDetail();
    this.request = html("div", {}, html("span"), html("b"), html("span"));
    this.request.addEventListener("click", () => {
      if (this.state.request) showDetail(this.detail, this.request, this.state.request.details);
    });
    this.why = button("", {
      class: "rl-ask",
      "data-do": "why-operation",
      title: COMMANDS.whyWaiting,
      hidden: true,
      onclick: () => send({ type: "AskAboutClient", client: this.state.waiting_client ?? "" }),
    });
    this.requests = html("div", { class: "rl-requests", role: "group", "aria-label": "requests" });
    this.requests.append(this.request, this.why);
    this.node = html("div", { class: "rl-answer-line" });
    this.node.append(this.mistake, this.hint, this.requests, this.detail);
    this.observer = new ResizeObserver(([{ contentRect }]) => {
      const { fontSize, fontFamily } = getComputedStyle(this.node);
      this.width = (contentRect.width * TEXT_PX) / Number.parseFloat(fontSize);
      this.text = new TextFitter(fontFamily);
      if (this.state) this.update(this.state);
    });
    this.observer.observe(this.node);
  }

  /** Shows a mistake or a hint instead of the request; "" for none. @param {string} mistake */
  explain(mistake, hint = "") {
    const fits = this.text.measure(mistake) <= this.width;
    setAttributes(this.mistake, { text: fits ? mistake : COMMANDS.invalid, hidden: !mistake });
    setAttributes(this.hint, { text: this.text.fit(hint, this.width), hidden: !hint });
    setHidden(this.requests, Boolean(mistake || hint));
    // Beside the whole bar, so that the command to be corrected stays visible.
    if (mistake && !fits) showDetail(this.detail, viewOf(this.node), mistake);
    else if (this.detail.matches(":popover-open")) this.detail.hidePopover();
  }

  /** @param {CommandBarState} state */
  update(state) {
    this.state = state;
    if (!this.width) return;
    const { request, waiting_client } = state;
    const question = COMMANDS.whyWaits(waiting_client ?? "");
    const label = request?.client === waiting_client ? "Why?" : question;
    setAttributes(this.why, { text: waiting_client ? label : "", "aria-label": question });
    setHidden(this.why, !waiting_client);
    const room = this.width - (waiting_client ? this.text.measure(label) + BUTTON_PADDING_PX : 0);
    const parts = request ? this.fitRequest(request, room) : [this.invitation(), "", ""];
    setAttributes(this.request, {
      class: `rl-${request?.status ?? "soft"}`,
      title: request?.details ?? null,
    });
    for (const [place, text] of parts.entries())
      setAttributes(this.request.children[place], { text });
  }

  invitation() {
    if (refusal(this.state, "Submit")) return "";
    const wordings = COMMANDS.invitations(this.state.verbs);
    return wordings.find((text) => this.text.measure(text) <= this.width) ?? "";
  }

  /**
   * Notes are left out first. Then the command's value is cut, then the outcome, and last the key.
   * @param {RequestState} request @param {number} width
   */
  fitRequest(request, width) {
    const { text } = this;
    let room = width - text.measure(ARROW);
    const needed = Math.min(text.measure(request.command), text.measure(request.shortest_command));
    const reserved = Math.min(needed, room - SHORTEST_OUTCOME_PX);
    const outcome = text.fit(request.outcome, room - reserved, 600);
    room -= text.measure(outcome, 600);
    const command = text.fit(request.command, room);
    room -= text.measure(command);
    const notes = request.notes.map((note) => `, ${note}`);
    while (notes.length && text.measure(notes.join("")) > room) notes.pop();
    return [command + ARROW, outcome, notes.join("")];
  }
}
