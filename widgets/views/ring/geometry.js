// Ways between servers, and the places of what opens beside them, in pixels.

/** @import { Layout } from "./layout.js" */
/** @typedef {{ x: number, y: number }} Point */
/** @typedef {{ left: number, top: number, width: number, height: number }} Box */
/** @typedef {{ width: number, height: number }} Size */
/**
 * @typedef {{ from: Point, unit: Point, start: number, end: number }} Path A direction, and the
 *   distances at which the way begins and ends.
 */

const CLIENT_EDGE = 18;
export const ASIDE = 5;
export const CROSS_MARK = "M-3.5 -3.5 3.5 3.5M3.5 -3.5-3.5 3.5";

/**
 * The way from edge to edge.
 * @param {Layout} ring @param {string} source @param {string} target @returns {Path}
 */
export function pathBetween(ring, source, target) {
  const from = ring.positions.get(source) ?? clientPosition(ring, source);
  const to = ring.positions.get(target) ?? clientPosition(ring, target);
  const length = apart(from, to);
  const unit = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };
  const start = ring.positions.has(source) ? ring.edge : CLIENT_EDGE;
  const end = length - (ring.positions.has(target) ? ring.edge : CLIENT_EDGE);
  return { from, unit, start, end };
}

/** C1 and C2 have a corner each; all others share one. @param {Layout} ring @param {string} id */
export function clientPosition({ clients: [first, second, others] }, id) {
  return id === "C1" ? first : id === "C2" ? second : others;
}

/** @param {Layout} ring @param {string} id */
export function positionOf(ring, id) {
  return /** @type {Point} */ (ring.positions.get(id));
}

/**
 * The point at this share of a path. `aside` shifts it to the right, so that messages that meet do
 * not cover each other.
 * @param {Path} path @param {number} share @returns {Point}
 */
export function pointOn(path, share, aside = 0) {
  const along = path.start + (path.end - path.start) * share;
  return {
    x: path.from.x + path.unit.x * along - path.unit.y * aside,
    y: path.from.y + path.unit.y * along + path.unit.x * aside,
  };
}

/** The direction of a path in degrees. @param {Path} path */
export function degrees(path) {
  return round((Math.atan2(path.unit.y, path.unit.x) * 180) / Math.PI);
}

/** @param {Point} one @param {Point} other */
export function apart(one, other) {
  return Math.hypot(one.x - other.x, one.y - other.y);
}

/** @param {number} number */
export function round(number) {
  return Math.round(number * 10) / 10;
}

/** @param {Point} point */
export function translateTo(point) {
  return `translate(${round(point.x)},${round(point.y)})`;
}

/** The ends of an SVG line. @param {Point} from @param {Point} to */
export function lineEnds(from, to) {
  return { x1: round(from.x), y1: round(from.y), x2: round(to.x), y2: round(to.y) };
}

/** From a point to the nearest point of a box. @param {Point} point @param {Box} box */
export function distanceTo({ x, y }, { left, top, width, height }) {
  return Math.hypot(
    Math.max(0, left - x, x - left - width),
    Math.max(0, top - y, y - top - height),
  );
}

/** The area that two boxes share. @param {Box} one @param {Box} other */
export function overlap(one, other) {
  const width =
    Math.min(one.left + one.width, other.left + other.width) - Math.max(one.left, other.left);
  const height =
    Math.min(one.top + one.height, other.top + other.height) - Math.max(one.top, other.top);
  return Math.max(0, width) * Math.max(0, height);
}

// ---- what opens beside something

const GAP = 8;
const ANCHOR_COST = 20;

/**
 * Where a panel of this size goes: at one side of the anchor, within the room, where it covers
 * least of the obstacles.
 * @param {Box} anchor @param {Size} size @param {Box} room @param {Box[]} obstacles @returns {Box}
 */
export function placeBeside(anchor, size, room, obstacles) {
  const alignments = [0.5, 0, 1];
  const lefts = alignments.map((share) => anchor.left + share * (anchor.width - size.width));
  const tops = alignments.map((share) => anchor.top + share * (anchor.height - size.height));
  const places = [
    ...tops.map((top) => ({ left: anchor.left + anchor.width + GAP, top })),
    ...lefts.map((left) => ({ left, top: anchor.top + anchor.height + GAP })),
    ...tops.map((top) => ({ left: anchor.left - GAP - size.width, top })),
    ...lefts.map((left) => ({ left, top: anchor.top - GAP - size.height })),
  ].map((corner) => movedInto({ ...corner, ...size }, room));
  const costs = places.map((place) =>
    obstacles.reduce((sum, one) => sum + overlap(place, one), ANCHOR_COST * overlap(place, anchor)),
  );
  return places[costs.indexOf(Math.min(...costs))];
}

/** @param {Box} box @param {Box} room @returns {Box} */
export function movedInto(box, room) {
  const left = Math.max(room.left, Math.min(box.left, room.left + room.width - box.width));
  const top = Math.max(room.top, Math.min(box.top, room.top + room.height - box.height));
  return { ...box, left, top };
}

/**
 * Shows a panel above the whole page, so that no view clips it.
 * @param {HTMLElement} panel @param {Box} anchor @param {Box[]} obstacles
 */
export function showBeside(panel, anchor, obstacles) {
  if (!panel.isConnected) return;
  panel.togglePopover(true);
  const { width, height } = panel.getBoundingClientRect();
  const { clientWidth, clientHeight } = document.documentElement;
  const room = { left: 4, top: 4, width: clientWidth - 8, height: clientHeight - 8 };
  const { left, top } = placeBeside(anchor, { width, height }, room, obstacles);
  panel.style.translate = `${Math.round(left)}px ${Math.round(top)}px`;
}
