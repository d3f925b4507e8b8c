// Ways between servers, and the places of what opens beside them, in pixels.

/** @import { Layout } from "./layout.js" */
/** @typedef {{ x: number, y: number }} Point */
/** @typedef {{ left: number, top: number, width: number, height: number }} Box */
/** @typedef {{ width: number, height: number }} Size */
/**
 * @typedef {{ from: Point, unit: Point, start: number, end: number }} Path A direction, and the
 *   distances at which the way begins and ends.
 */

export const CLIENT = { width: 60, height: 20 };
export const ASIDE = 5;

/**
 * The way from edge to edge.
 * @param {Layout} ring @param {string} source @param {string} target @returns {Path}
 */
export function pathBetween(ring, source, target) {
  const from = positionOf(ring, source);
  const to = positionOf(ring, target);
  const length = apart(from, to);
  const unit = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };
  const clientEdge =
    Math.min(CLIENT.width / Math.abs(unit.x), CLIENT.height / Math.abs(unit.y)) / 2;
  const start = ring.positions.has(source) ? ring.edge : clientEdge;
  const end = length - (ring.positions.has(target) ? ring.edge : clientEdge);
  return { from, unit, start, end };
}

/**
 * Who is drawn for a server or a client. Clients after C1 and C2 share a box (clients.py).
 * @param {Layout} ring @param {string} id
 */
export function standInFor({ positions, clients }, id) {
  if (positions.has(id) || clients.has(id)) return id;
  return [...clients.keys()].find((one) => one !== "C1" && one !== "C2") ?? id;
}

/** A client that is not drawn is in the top left corner. @param {Layout} ring @param {string} id */
export function positionOf(ring, id) {
  return ring.positions.get(id) ?? ring.clients.get(standInFor(ring, id)) ?? { x: 0, y: 0 };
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
  return Math.sqrt((one.x - other.x) ** 2 + (one.y - other.y) ** 2);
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

/** @param {Box} box @param {Point} point @returns {Point} */
export function nearestIn({ left, top, width, height }, { x, y }) {
  return {
    x: Math.max(left, Math.min(x, left + width)),
    y: Math.max(top, Math.min(y, top + height)),
  };
}

/** From a point to the nearest point of a box. @param {Point} point @param {Box} box */
export function distanceTo(point, box) {
  return apart(point, nearestIn(box, point));
}

/** @param {Point} middle @param {Size} size @returns {Box} */
export function boxAround({ x, y }, { width, height }) {
  return { left: x - width / 2, top: y - height / 2, width, height };
}

/** A box without these margins. @param {Box} box @param {number} across @param {number} down */
export function shrunk({ left, top, width, height }, across, down) {
  const size = { width: Math.max(0, width - 2 * across), height: Math.max(0, height - 2 * down) };
  return boxAround({ x: left + width / 2, y: top + height / 2 }, size);
}

/** @type {[RegExp, number][]} */
const LETTER_WIDTHS = [
  [/[ ',./ijl]/, 3.5],
  [/[frt]/, 4.5],
  [/[cs]/, 6],
  [/[a-ln-vx-z\dS?]/, 7],
  [/[A-LN-VX-Zw]/, 9],
];

/**
 * The width of a text of 11 px in DejaVu Sans, a wide font. It is not measured, so that the layout
 * is the same in every browser and in the tests.
 * @param {string} text
 */
export function textWidth(text) {
  let width = 0;
  for (const letter of text) width += LETTER_WIDTHS.find(([kind]) => kind.test(letter))?.[1] ?? 11;
  return width;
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
 * Where a panel of this size goes: at one side of the anchor or else of all obstacles, within the
 * room, where it covers least of the obstacles.
 * @param {Box} anchor @param {Size} size @param {Box} room @param {Box[]} obstacles @returns {Box}
 */
export function placeBeside(anchor, size, room, obstacles) {
  const alignments = [0.5, 0, 1];
  const lefts = alignments.map((share) => anchor.left + share * (anchor.width - size.width));
  const tops = alignments.map((share) => anchor.top + share * (anchor.height - size.height));
  const all = [anchor, ...obstacles];
  const leftOfAll = Math.min(...all.map(({ left }) => left)) - GAP - size.width;
  const rightOfAll = Math.max(...all.map(({ left, width }) => left + width)) + GAP;
  const isOnTheLeft =
    anchor.left - leftOfAll - size.width < rightOfAll - anchor.left - anchor.width;
  const farLefts = isOnTheLeft ? [leftOfAll, rightOfAll] : [rightOfAll, leftOfAll];
  const places = [
    ...tops.map((top) => ({ left: anchor.left + anchor.width + GAP, top })),
    ...lefts.map((left) => ({ left, top: anchor.top + anchor.height + GAP })),
    ...tops.map((top) => ({ left: anchor.left - GAP - size.width, top })),
    ...lefts.map((left) => ({ left, top: anchor.top - GAP - size.height })),
    ...farLefts.map((left) => ({ left, top: tops[0] })),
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
 * @param {number} floor The panel stays above this line, if the window has room for it there.
 */
export function showBeside(panel, anchor, obstacles, floor = Infinity) {
  if (!panel.isConnected) return;
  panel.togglePopover(true);
  const { width, height } = panel.getBoundingClientRect();
  const { clientWidth, clientHeight } = document.documentElement;
  const bottom = floor >= height + 8 ? Math.min(floor, clientHeight) : clientHeight;
  const room = { left: 4, top: 4, width: clientWidth - 8, height: bottom - 8 };
  const { left, top } = placeBeside(anchor, { width, height }, room, obstacles);
  panel.style.translate = `${Math.round(left)}px ${Math.round(top)}px`;
}
