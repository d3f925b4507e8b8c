// Where the servers stand, in pixels: clockwise on a curve that fills the room, with a gap between
// the sides of a partition.
// No server covers another one or a corner, and no note covers a server.

import { apart, distanceTo, movedInto, overlap } from "./geometry.js";

/** @import { Box, Point, Size } from "./geometry.js" */
/**
 * disc, edge: the radii of a server without and with its timer. gaps: a point between each two
 * sides.
 * clients: the middles of their three corners.
 * @typedef {Size & { positions: Map<string, Point>, disc: number, edge: number, gaps: Point[],
 *   clients: Point[] }} Layout
 */

const LARGEST_DISC = 30;
const LEGIBLE_DISC = 22; // holds "term 15" in letters of 11 px
const SMALLEST_DISC = 12;
const TIMER_PX = 5;
const MARGIN_PX = 4; // for the marks around a server
const SHORTEST_LINK_PX = 2;
const LINK_PX_PER_DISC_PX = 18; // a disc grows beyond the legible size only if the links stay long
// of the way around, for all gaps of a partition together; less among many servers
const GAP_SHARE = 0.2;
const FEW_SERVERS = 5;
const MAX_FLATNESS = 3;
const CURVE_POINTS = 240;
export const CLIENT = { width: 54, height: 18 };

/** The room of Legend, and then of the clients. @param {Size} size @returns {Box[]} */
export function cornerBoxes({ width, height }) {
  const [right, bottom] = [width - CLIENT.width, height - CLIENT.height];
  return [
    { left: right, top: 0, width: CLIENT.width, height: 24 },
    { left: 0, top: bottom, ...CLIENT },
    { left: right, top: bottom, ...CLIENT },
    { left: 0, top: 0, ...CLIENT },
  ];
}

/**
 * The layout with the largest discs that fit.
 * @param {string[]} ids
 * @param {string[][]} sides The servers that links connect.
 * @param {number} width
 * @param {number} height
 * @returns {Layout}
 */
export function ringLayout(ids, sides, width, height) {
  const seats = seatsOf(ids, sides);
  let ring = arrange(seats, LARGEST_DISC, width, height);
  while (!hasRoom(ring) && ring.disc > SMALLEST_DISC)
    ring = arrange(seats, ring.disc - 1, width, height);
  return ring;
}

/**
 * @typedef {{ servers: [string, number][], gaps: number[] }} Seats Shares of the way around,
 *   clockwise from the top.
 */

/**
 * The smallest side stands at the left, beside C1, which usually writes to it first.
 * @param {string[]} ids @param {string[][]} sides @returns {Seats}
 */
function seatsOf(ids, sides) {
  const usual = (/** @type {string} */ id) => ids.indexOf(id) / ids.length;
  if (sides.length === 1) return { servers: ids.map((id) => [id, usual(id)]), gaps: [] };
  const sideOf = (/** @type {string} */ id) => sides.findIndex((side) => side.includes(id));
  const border = ids.findIndex((id) => sideOf(id) !== sideOf(ids[ids.length - 1]));
  // neighbours stay neighbours, including the last and the first server
  const around = [...ids.slice(border), ...ids.slice(0, border)];
  const ordered = [...new Set(around.map(sideOf))].map((side) =>
    around.filter((id) => sideOf(id) === side),
  );
  return seatsApart(ordered.sort((one, other) => one.length - other.length));
}

/** The first side stands at the left. @param {string[][]} sides @returns {Seats} */
function seatsApart(sides) {
  const count = sides.flat().length;
  const gap = (GAP_SHARE * Math.min(1, FEW_SERVERS / count) ** 2) / sides.length;
  const step = (1 - gap * sides.length) / count;
  /** @type {Seats} */
  const seats = { servers: [], gaps: [] };
  let share = 0.75 - (step * (sides[0].length - 1)) / 2;
  for (const side of sides) {
    for (const [place, id] of side.entries()) seats.servers.push([id, share + step * place]);
    share += step * side.length + gap;
    seats.gaps.push(share - (step + gap) / 2);
  }
  return seats;
}

/**
 * @param {Seats} seats
 * @param {number} disc
 * @param {number} width
 * @param {number} height
 * @returns {Layout}
 */
function arrange(seats, disc, width, height) {
  const edge = disc + TIMER_PX;
  const [wide, high] = [width, height].map((length) =>
    Math.max(1, length - 2 * (edge + MARGIN_PX)),
  );
  const size = {
    width: Math.min(wide, high * MAX_FLATNESS),
    height: Math.min(high, wide * MAX_FLATNESS),
  };
  const at = curveOf(size);
  const stretch = stretchTo(
    seats.servers.map(([, share]) => at(share)),
    size,
  );
  const place = (/** @type {number} */ share) => {
    const { x, y } = stretch(at(share));
    return { x: width / 2 + x, y: height / 2 + y };
  };
  const positions = new Map(
    seats.servers.map(([id, share]) => [id, clearOfCorners(place(share), edge, { width, height })]),
  );
  const clients = cornerBoxes({ width, height }).slice(1).map(middleOf);
  return { positions, disc, edge, width, height, gaps: seats.gaps.map(place), clients };
}

/**
 * An ellipse around the origin: the point at a share of its length, clockwise from the top.
 * @param {Size} size
 */
function curveOf({ width, height }) {
  const points = Array.from({ length: CURVE_POINTS + 1 }, (_, step) => {
    const angle = (2 * Math.PI * step) / CURVE_POINTS;
    return { x: (width / 2) * Math.sin(angle), y: (-height / 2) * Math.cos(angle) };
  });
  let length = 0;
  const lengths = points.map((point, step) => {
    length += step && apart(point, points[step - 1]);
    return length;
  });
  return (/** @type {number} */ share) => {
    const misses = lengths.map((one) => Math.abs(one - (share % 1) * length));
    return points[misses.indexOf(Math.min(...misses))];
  };
}

/**
 * Moves points so that these ones fill the size, around the origin.
 * @param {Point[]} points @param {Size} size
 */
function stretchTo(points, { width, height }) {
  const along = (/** @type {number[]} */ values, /** @type {number} */ length) => {
    const [least, most] = [Math.min(...values), Math.max(...values)];
    // one or two servers fill nothing
    const factor = most - least > length / 2 ? length / (most - least) : 1;
    return (/** @type {number} */ value) => (value - (least + most) / 2) * factor;
  };
  const [xs, ys] = [points.map(({ x }) => x), points.map(({ y }) => y)];
  const [across, down] = [along(xs, width), along(ys, height)];
  return (/** @type {Point} */ { x, y }) => ({ x: across(x), y: down(y) });
}

/** @param {Point} point @param {number} edge @param {Size} size @returns {Point} */
function clearOfCorners({ x, y }, edge, size) {
  const step = y < size.height / 2 ? 1 : -1;
  const moved = { x, y };
  while (cornerBoxes(size).some((box) => distanceTo(moved, box) < edge)) moved.y += step;
  return moved;
}

/** @param {Layout} ring */
function hasRoom({ positions, disc, edge }) {
  const link = SHORTEST_LINK_PX + LINK_PX_PER_DISC_PX * Math.max(0, disc - LEGIBLE_DISC);
  const all = [...positions.values()];
  return all.every((one, place) =>
    all.slice(place + 1).every((other) => apart(one, other) >= 2 * edge + link),
  );
}

// ---- beside a server

const CLEARLY_FARTHER_PX = 9;
// to the middle of a box; a wide one seems to belong to a server only above or below it
const REACH_PX = 32;
const LINK_SHARES = [0.2, 0.3, 0.4, 0.5, 0.6]; // where a link is tested for lying under a box
const LINK_COST = 60;
const DIRECTIONS = Array.from({ length: 24 }, (_, step) => (2 * Math.PI * step) / 24);

/** @param {Box} box @returns {Point} */
export function middleOf({ left, top, width, height }) {
  return { x: left + width / 2, y: top + height / 2 };
}

/**
 * A box at this distance from a server that covers nothing and is nearest to that server: of those,
 * one off its links, close to it and far from the middle. Undefined if there is none.
 * @param {Layout} ring
 * @param {string} id
 * @param {Size} size
 * @param {number} distance
 * @param {Box[]} taken
 */
export function freeBoxBeside(ring, id, size, distance, taken) {
  const server = /** @type {Point} */ (ring.positions.get(id));
  const room = { left: 1, top: 1, width: ring.width - 2, height: ring.height - 2 };
  const obstacles = [...cornerBoxes(ring), ...taken];
  const others = [...ring.positions.values()].filter((other) => other !== server);
  const isFree = (/** @type {Box} */ box) =>
    distanceTo(server, box) >= ring.edge + distance - 2 &&
    apart(server, middleOf(box)) <= ring.edge + distance + REACH_PX &&
    others.every(
      (other) => distanceTo(other, box) > distanceTo(server, box) + CLEARLY_FARTHER_PX,
    ) &&
    obstacles.every((obstacle) => overlap(box, obstacle) === 0);
  const free = DIRECTIONS.map((angle) =>
    movedInto(boxAt(server, angle, ring.edge + distance, size), room),
  ).filter(isFree);
  const onLinks = others.flatMap(({ x, y }) =>
    LINK_SHARES.map((share) => ({
      x: server.x + share * (x - server.x),
      y: server.y + share * (y - server.y),
    })),
  );
  const costs = free.map((box) => {
    const covered = onLinks.filter((point) => distanceTo(point, box) < 3).length;
    return (
      LINK_COST * covered + 3 * apart(middleOf(box), server) - apart(middleOf(box), middleOf(room))
    );
  });
  return free.at(costs.indexOf(Math.min(...costs)));
}

/**
 * The box in this direction that has this distance from the point.
 * @param {Point} point @param {number} angle @param {number} distance @param {Size} size
 */
function boxAt(point, angle, distance, size) {
  const at = (/** @type {number} */ way) => ({
    left: point.x + way * Math.cos(angle) - size.width / 2,
    top: point.y + way * Math.sin(angle) - size.height / 2,
    ...size,
  });
  let way = distance;
  while (distanceTo(point, at(way)) < distance) way += 1;
  return at(way);
}
