// What the ring adds while it is paused at a step (views/subject.py): an arrow along the way of each
// message that the sentence names, and a tick and a thick line for each voter that a server counts.

import { svg, termClass } from "../../js/nodes.js";
import {
  boxAround,
  curveBetween,
  degrees,
  distanceTo,
  middleOf,
  overlap,
  pathBetween,
  pointAlong,
  positionOf,
  translateTo,
} from "./geometry.js";
import { reservedBoxes } from "./layout.js";
import { linkOf } from "./routes.js";

/** @import { Box, Point } from "./geometry.js" */
/** @import { Layout } from "./layout.js" */
/** @import { Routes } from "./routes.js" */

const HEAD = { width: 12, height: 12 };
const SHAFT_STEP_PX = 8;
const TICK_PX = 15;
/** The directions from its server in which a tick may stand, in degrees, the best first. */
const TICK_ANGLES = [225, 180, 135, 270, 45, 0, 90, 315];

/**
 * The state in which each message says what part it has in the step. What the step has handled
 * waits at its target, and unrelated messages lose their words.
 * @param {RingState} state @returns {RingState}
 */
export function withParts(state) {
  const { step, now_ms } = state;
  if (!step) return state;
  const arrivals = step.arrived.map((it) => ({ ...it, deliver_ms: now_ms, has_arrived: true }));
  const others = state.flights.filter(({ id }) => !arrivals.some((it) => it.id === id));
  const flights = [...arrivals, ...others].map((flight) => withPart(flight, step));
  return { ...state, flights };
}

/** @param {FlightState} flight @param {RingStep} step @returns {FlightState} */
function withPart(flight, { named, related }) {
  const { id, kind, reply, ok, hollow, word, target } = flight;
  if (named.includes(id)) {
    // The way to a client may pass other servers.
    const isAnswer = kind === "client" && reply && word;
    return { ...flight, part: "named", word: isAnswer ? `to ${target}: ${word}` : word };
  }
  if (related.includes(id) || flight.held_ms !== undefined) return flight;
  const isRoutine = hollow || (kind === "append" && ok);
  return { ...flight, word: "", part: isRoutine ? "faint" : "aside" };
}

/**
 * The box of each counted voter's tick, on its rim where that covers nothing.
 * @param {RingState} state @param {Layout} ring @param {Box[]} labels
 */
export function tickBoxes({ step }, ring, labels) {
  const obstacles = [...labels, ...reservedBoxes(ring)];
  const servers = [...ring.positions.values()];
  return (step?.count?.voters ?? []).map((id) => {
    const { x, y } = positionOf(ring, id);
    const distance = ring.disc + TICK_PX / 2;
    const boxes = TICK_ANGLES.map((angle) => (angle * Math.PI) / 180).map((angle) =>
      boxAround(
        { x: x + distance * Math.cos(angle), y: y + distance * Math.sin(angle) },
        { width: TICK_PX, height: TICK_PX },
      ),
    );
    const isFree = (/** @type {Box} */ box) =>
      Math.min(box.left, box.top) >= 0 &&
      obstacles.every((obstacle) => overlap(box, obstacle) === 0) &&
      servers.filter((server) => distanceTo(server, box) < ring.edge).length <= 1;
    return boxes.find(isFree) ?? boxes[0];
  });
}

/** @param {Box} [box] */
export function makeTick(box) {
  return svg(
    "g",
    { class: "tick", transform: box && translateTo(middleOf(box)) },
    svg("circle", { r: TICK_PX / 2 }),
    svg("path", { d: "M-3.5 0.3-1 2.8 3.5-2.5" }),
  );
}

/** @param {RingState} state @param {Routes} routes */
export function makeStepLines({ step, flights }, routes) {
  const { ring } = routes;
  const count = step?.count;
  const voterLines = count?.voters
    .filter((id) => id !== count.server)
    .map((id) => {
      const d = curveBetween(pathBetween(ring, id, count.server));
      return svg("path", { class: `counted ${termClass(count.term)}`, d });
    });
  const arrows = withArrows(flights, routes).map((flight) => makeArrow(flight, ring));
  return [...(voterLines ?? []), ...arrows];
}

/**
 * A client's own line shows the way of its messages, and a cut link has no way to show.
 * @param {FlightState[]} flights @param {Routes} routes
 */
function withArrows(flights, routes) {
  const isBetweenServers = (/** @type {FlightState} */ it) =>
    it.kind !== "client" && !routes.routeOf(it).isCut;
  return flights.filter((it) => it.part === "named" && isBetweenServers(it));
}

/** @typedef {{ link: string, head: Box, shaft: Point[] }} ArrowPlace */

/**
 * Where the arrow of each message is, so that labels can leave it in sight.
 * @param {FlightState[]} flights @param {Routes} routes @returns {ArrowPlace[]}
 */
export function arrowPlaces(flights, routes) {
  return withArrows(flights, routes).map((flight) => {
    const path = pathBetween(routes.ring, flight.source, flight.target);
    const length = Math.ceil((path.end - path.start) / SHAFT_STEP_PX);
    const shaft = Array.from({ length }, (_, step) =>
      pointAlong(path, path.start + step * SHAFT_STEP_PX),
    );
    return {
      link: linkOf(flight),
      head: boxAround(pointAlong(path, path.end - HEAD.width / 2), HEAD),
      shaft,
    };
  });
}

/** @param {FlightState} flight @param {Layout} ring */
function makeArrow({ source, target, term }, ring) {
  const path = pathBetween(ring, source, target);
  const tip = `${translateTo(pointAlong(path, path.end - 2))} rotate(${degrees(path)})`;
  return svg(
    "g",
    { class: `way ${termClass(term)}` },
    svg("path", { d: curveBetween(path, path.start, path.end - 2) }),
    svg("path", { d: "M-7 -4.5 0 0 -7 4.5", transform: tip }),
  );
}
