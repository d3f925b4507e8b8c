// The marks of messages: a shape for each kind, and an arrowhead that points to the receiver.

import { svg } from "../../js/nodes.js";

/** @typedef {Pick<FlightState, "kind" | "reply" | "ok" | "hollow">} Mark */

/**
 * The shapes of messages; AppendEntries and those of opaque nodes are circles.
 * @type {Partial<Record<FlightState["kind"], string>>}
 */
const OUTLINES = {
  vote: "M0 -7.5 7.5 0 0 7.5 -7.5 0z",
  prevote: "M0 -7.5 7.5 0 0 7.5 -7.5 0z",
  snapshot: "M-5.5 -5.5h11v11h-11z",
  timeout: "M0 -8 2.2 -2.2 8 0 2.2 2.2 0 8 -2.2 2.2 -8 0 -2.2 -2.2z",
};
const SHAPE_PX = 7;
const CLIENT_HEIGHT = 16;

/**
 * @param {Mark} mark
 * @param {number | null} heading In degrees; null for no arrowhead.
 * @param {string} [client]
 */
export function makeMark(mark, heading, client = "") {
  const side = mark.reply ? "reply" : mark.hollow ? "request hollow" : "request";
  const isClient = mark.kind === "client";
  const node = svg("g", { class: `flight ${mark.kind} ${side}` }, markShape(mark));
  if (heading !== null)
    node.prepend(makeHead(heading, isClient ? clientRadius(mark, heading) : SHAPE_PX));
  const label = client.length > 3 ? "C" : client; // a longer name does not fit
  if (isClient) node.append(svg("text", { x: mark.reply ? -5 : 0, y: 4 }, label));
  // the lab can't tell whether an opaque reply is positive
  if (mark.reply && mark.kind !== "opaque") {
    const d = mark.ok ? "M-3 0h6M0 -3v6" : "M-3 0h6";
    node.append(svg("path", { class: "sign", d, transform: isClient ? "translate(9,0)" : null }));
  }
  return node;
}

/** @param {number} heading @param {number} distance */
function makeHead(heading, distance) {
  return svg("path", {
    class: "head",
    d: "M-0.5 -6 9 0 -0.5 6z",
    transform: `rotate(${heading}) translate(${distance},0)`,
  });
}

/** @param {Mark} mark */
function clientWidth(mark) {
  return mark.reply ? 34 : 24;
}

/** From the middle of a client's mark to its border. @param {Mark} mark @param {number} heading */
function clientRadius(mark, heading) {
  const angle = (heading * Math.PI) / 180;
  return (
    Math.round(
      Math.min(
        clientWidth(mark) / Math.abs(Math.cos(angle)),
        CLIENT_HEIGHT / Math.abs(Math.sin(angle)),
      ) / 2,
    ) + 1
  );
}

/** @param {Mark} mark */
function markShape(mark) {
  const [width, height] = [clientWidth(mark), CLIENT_HEIGHT];
  if (mark.kind === "client")
    return svg("rect", { x: -width / 2, y: -height / 2, width, height, rx: height / 2 });
  const outline = OUTLINES[mark.kind];
  return outline
    ? svg("path", { class: "shape", d: outline })
    : svg("circle", { class: "shape", r: 6 });
}
