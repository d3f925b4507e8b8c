// The space-time diagram: time runs to the right, and each server has a lane. Hovering over a
// message or an event shows its causes and effects.

import { html, setAttributes, unitOf } from "../../js/nodes.js";
import { defineView, onActivate, shareInLab } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { causesOf, coneOf, effectsOf } from "./causality.js";
import { Drawing } from "./drawing.js";
import { SPACE_TIME } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */
/**
 * Something to point at: a message by its id, or an event (a "point") by its position in the trace.
 * @typedef {{ message: number } | { point: number }} Item
 */

class SpaceTimePanel {
  /** @type {SpaceTimeState} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    /** @type {Item | null} */
    this.hoveredItem = null;
    /** @type {number | null} */
    this.selected = null; // The id of the selected message, from this view or another.
    /** @type {number | null} */
    this.highlighted = null; // The id of the message that the narration is about.
    this.drawing = new Drawing((node) => onActivate(node, () => this.go(itemAt(node), null)));
    this.info = html("p", { class: "rl-soft rl-info" });
    const diagram = this.drawing.root;
    const area = html("div", { class: "rl-diagram" }, diagram);
    root.append(area, this.info);
    this.refreshTabStop = shareTabStop(diagram, "[role=button]");
    for (const name of ["pointerover", "focusin"])
      diagram.addEventListener(name, ({ target }) => this.hover(itemAt(target)));
    for (const name of ["pointerleave", "focusout"])
      diagram.addEventListener(name, () => this.hover(null));
    diagram.addEventListener("click", (event) => this.go(itemAt(event.target), event.clientX));
    root.addEventListener("rl-select-message", (/** @type {any} */ event) => {
      this.selected = event.detail;
      this.highlight();
    });
    root.addEventListener("rl-highlight", (/** @type {any} */ event) => {
      this.highlighted = event.detail.message;
      this.highlight();
    });
    this.box = { width: 0, height: 0, unit: 1 };
    this.observer = new ResizeObserver(([{ contentRect }]) => {
      this.box = { width: contentRect.width, height: contentRect.height, unit: unitOf(root) };
      this.draw();
    });
    this.observer.observe(area);
  }

  /** @param {SpaceTimeState} state */
  update(state) {
    this.state = state;
    this.draw();
  }

  draw() {
    if (!this.state || !this.box.width) return;
    this.drawing.update(this.state, this.box);
    this.refreshTabStop();
    this.highlight();
  }

  /** @param {Item | null} item */
  hover(item) {
    this.hoveredItem = item;
    this.highlight();
  }

  /**
   * Marks the causes and effects of what is pointed at, or else of the message that is selected or
   * highlighted.
   */
  highlight() {
    if (!this.drawing.state) return;
    const { messages, points } = this.drawing.state;
    const messageId = this.selected ?? this.highlighted;
    const item = this.hoveredItem ?? (messageId === null ? null : { message: messageId });
    const message =
      item && "message" in item ? messages.find(({ id }) => id === item.message) : undefined;
    const point =
      item && "point" in item ? points.find(({ position }) => position === item.point) : undefined;
    let text = SPACE_TIME.hint;
    if (message) text = messageText(message);
    else if (point) text = `${timeText(point.at_ms)}: ${point.text}`;
    setAttributes(this.info, { text });
    if (message) this.drawing.mark(coneOf(messages, message), message.id);
    else if (point) {
      const causes = causesOf(messages, point.place, point);
      this.drawing.mark({ causes, effects: effectsOf(messages, point.place, point) }, null);
    } else this.drawing.mark(null, null);
  }

  /**
   * Goes to an event, or selects a message and goes to the moment that was clicked. From the
   * keyboard `clientX` is null, and it goes to the moment when the message was sent.
   * @param {Item | null} item @param {number | null} clientX
   */
  go(item, clientX) {
    if (item && "message" in item) shareInLab(this.root, "rl-select-message", item.message);
    if (item && "point" in item) return this.send({ type: "GoToEvent", position: item.point });
    const message = item && this.state.messages.find(({ id }) => id === item.message);
    const at_ms = clientX === null ? message?.sent_ms : this.drawing.timeAt(clientX);
    if (at_ms !== undefined && at_ms >= 0 && at_ms <= this.state.end_ms)
      this.send({ type: "GoToTime", at_ms });
  }

  stop() {
    this.observer.disconnect();
  }
}

/** @param {EventTarget | null} target @returns {Item | null} */
function itemAt(target) {
  const node = target instanceof Element ? target.closest("[data-message], [data-point]") : null;
  if (!node) return null;
  const message = node.getAttribute("data-message");
  return message
    ? { message: Number(message) }
    : { point: Number(node.getAttribute("data-point")) };
}

/** @param {number} at_ms */
function timeText(at_ms) {
  return `${at_ms.toLocaleString("en", { maximumFractionDigits: 1 })} ms`;
}

/** @param {SentMessageState} message */
function messageText({ text, sent_ms, end_ms, ended_at, way, lost }) {
  const period = `${timeText(sent_ms)} to ${timeText(end_ms)}`;
  let outcome = "";
  if (lost) outcome = `, ${SPACE_TIME.lost}: ${lost}`;
  else if (ended_at === null) {
    const isHeld = way < 1; // The line of a held message covers only part of the way.
    outcome = `, ${isHeld ? SPACE_TIME.held : SPACE_TIME.inFlight}`;
  }
  return `${text} (${period}${outcome})`;
}

export default defineView("space-time", (root, send) => new SpaceTimePanel(root, send));
