// The marks of messages: a shape for each kind, and an arrowhead that points to the receiver.

import { svg } from "../../js/nodes.js";
import { heldSize } from "./routes.js";

/** @typedef {Pick<FlightState, "kind" | "reply" | "ok" | "hollow">} Mark */

/**
 * The shapes of messages; AppendEntries and those of an unknown kind are circles.
 * @type {Partial<Record<MessageKind, string>>}
 */
const OUTLINES = {
  vote: "M0 -7.5 7.5 0 0 7.5 -7.5 0z",
  prevote: "M0 -7.5 7.5 0 0 7.5 -7.5 0z",
  snapshot: "M-5.5 -5.5h11v11h-11z",
  client: "M-3.5 -4.5h7a4.5 4.5 0 0 1 0 9h-7a4.5 4.5 0 0 1 0 -9z",
  timeout: "M0 -8 2.2 -2.2 8 0 2.2 2.2 0 8 -2.2 2.2 -8 0 -2.2 -2.2z",
};
const SHAPE_PX = 7;

/**
 * @param {Mark} mark
 * @param {number | null} heading In degrees; null for no arrowhead.
 * @param {boolean} isSeveral Whether it stands for several messages.
 */
export function makeMark(mark, heading, isSeveral = false) {
  const requestClass = mark.hollow ? "request hollow" : "request";
  const direction = mark.reply ? "reply" : requestClass;
  const node = svg("g", { class: `flight ${mark.kind ?? ""} ${direction}` }, markShape(mark));
  if (isSeveral) node.prepend(markShape(mark, "translate(-3,-3)"));
  if (heading !== null) node.prepend(makeHead(heading, SHAPE_PX));
  if (mark.ok !== null)
    node.append(svg("path", { class: "sign", d: mark.ok ? "M-3 0h6M0 -3v6" : "M-3 0h6" }));
  return node;
}

/**
 * The one mark for all messages that are held on a link. It shows their number, `held`, unless
 * there is no room for that (`isCramped`).
 * @param {{ held?: number, heading: number | null, isCramped?: boolean }} place
 */
export function makeHeldMark({ held = 1, heading, isCramped }) {
  const { width, height } = isCramped ? { width: 4, height: 10 } : heldSize(held);
  const box = { x: -width / 2, y: -height / 2, width, height, rx: isCramped ? 0 : height / 2 };
  const node = svg("g", { class: "flight" }, svg("rect", { class: "shape hold", ...box }));
  if (heading !== null) node.prepend(makeHead(heading, width / 2 + 1));
  if (!isCramped) node.append(svg("text", { class: "count", y: 4 }, String(held)));
  return node;
}

/** A circle that is struck through. */
export function makeLostMark() {
  return svg("path", { class: "lost", d: "M-5 0a5 5 0 1 0 10 0a5 5 0 1 0 -10 0M-6 6 6 -6" });
}

/**
 * An arrowhead at this distance from the middle of a mark.
 * @param {number} heading @param {number} distance
 */
function makeHead(heading, distance) {
  return svg("path", {
    class: "head",
    d: "M0 -3.5 5 0 0 3.5z",
    transform: `rotate(${heading}) translate(${distance},0)`,
  });
}

/** @param {Mark} mark @param {string} [transform] */
function markShape(mark, transform) {
  const outline = mark.kind && OUTLINES[mark.kind];
  return outline
    ? svg("path", { class: "shape", d: outline, transform })
    : svg("circle", { class: "shape", r: 5.2, transform });
}
