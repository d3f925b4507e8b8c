// Where servers and clients stand, in pixels. The servers of each side stand clockwise on a curve
// that fills its room. No server touches another one, a client or a line, and no note covers them.

import {
  apart,
  boxAround,
  CLIENT,
  distanceTo,
  movedInto,
  nearestIn,
  overlap,
  shrunk,
  standInFor,
} from "./geometry.js";
import { divideRoom } from "./sides.js";

/** @import { Box, Point, Size } from "./geometry.js" */
/** @import { Client, Side } from "./sides.js" */
/** @typedef {Size & { sides: Side[], clients: Map<string, Point> }} Room */
/**
 * disc, edge: the radii of a server without and with its timer.
 * @typedef {Room & { positions: Map<string, Point>, disc: number, edge: number }} Layout
 */

/**
 * The radii of discs, each with the shortest link that it must leave for messages. Large discs also
 * need a height, or they would lie on their neighbours' links.
 */
const DISCS = [
  { disc: 30, link: 90, height: 260 },
  { disc: 26, link: 50, height: 215 },
  { disc: 23, link: 12 },
  { disc: 20, link: 10 },
  { disc: 16, link: 4 },
  { disc: 13, link: 2 },
  { disc: 10, link: 0 },
];
const TIMER_PX = 5;
const MARGIN_PX = 3;
const PADDING_SHARE = 0.09; // of a side's width, at its left and at its right
const MAX_FLATNESS = 1.8;
const CURVE_POINTS = 40;
const SEPARATION_ROUNDS = 30;
const AT_REST_PX = 0.3;
const LEGEND = { width: 50, height: 20 };

/**
 * The layout with the largest discs that fit.
 * @param {string[][]} groups The servers that links connect.
 * @param {Client[]} clients At most three. @param {Size} size @returns {Layout}
 */
export function ringLayout(groups, clients, size) {
  const sides = divideRoom(groups, clients, size);
  const room = { ...size, sides, clients: placeClients(clients, sides, size) };
  for (const choice of DISCS.slice(0, -1)) {
    if (size.height < (choice.height ?? 0)) continue;
    const ring = arrange(room, choice);
    if (hasRoom(ring, choice.link)) return ring;
  }
  return arrange(room, DISCS[DISCS.length - 1]);
}

/** Undefined for a client that stands on the line. @param {Layout} ring @param {string} id */
export function sideOf(ring, id) {
  const shown = standInFor(ring, id);
  return ring.sides.find(
    ({ servers, clients }) => servers.includes(shown) || clients.includes(shown),
  );
}

/** The boxes of Legend and of the clients. @param {Pick<Room, "width" | "clients">} room @returns {Box[]} */
export function reservedBoxes({ width, clients }) {
  const legend = { left: width - LEGEND.width, top: 0, ...LEGEND };
  return [legend, ...[...clients.values()].map((point) => boxAround(point, CLIENT))];
}

/**
 * A client stands in a corner of its side, or at an end of the line if it reaches several sides.
 * @param {Client[]} all @param {Side[]} sides @param {Size} size
 */
function placeClients(all, sides, { width, height }) {
  const line = { left: sides[sides.length - 1].box.left, top: 0, width: 0, height };
  const boxOf = (/** @type {string} */ id) =>
    sides.find((side) => side.clients.includes(id))?.box ?? line;
  const ids = all.map(({ id }) => id).sort((one, other) => boxOf(one).height - boxOf(other).height);
  /** @type {Map<string, Point>} */
  const clients = new Map();
  for (const id of ids) {
    const taken = reservedBoxes({ width, clients });
    const seats = clientSeats(boxOf(id));
    const free = seats.find((seat) =>
      taken.every((box) => overlap(box, boxAround(seat, CLIENT)) === 0),
    );
    clients.set(id, free ?? seats[0]);
  }
  return clients;
}

/** The corners of a box, and then the places above the lower ones. @param {Box} box */
function clientSeats(box) {
  const { left, top, width, height } = shrunk(
    box,
    CLIENT.width / 2 + MARGIN_PX,
    CLIENT.height / 2 + 1,
  );
  const xs = box.left > 0 ? [left + width, left] : [left, left + width];
  const [bottom, step] = [top + height, CLIENT.height + MARGIN_PX];
  return [bottom, top, bottom - step, bottom - 2 * step].flatMap((y) => xs.map((x) => ({ x, y })));
}

/** @param {Room} room @param {{ disc: number, link: number }} choice @returns {Layout} */
function arrange(room, { disc, link }) {
  const edge = disc + TIMER_PX;
  const reserved = reservedBoxes(room);
  const positions = new Map();
  for (const { servers, box } of room.sides) {
    const inner = shrunk(box, edge + MARGIN_PX, edge + MARGIN_PX);
    const points = seatsIn(inner, servers.length, room.sides.length > 1);
    separate(points, inner, reserved, { edge, link });
    for (const [place, id] of servers.entries()) positions.set(id, points[place]);
  }
  return { ...room, positions, disc, edge };
}

/**
 * Points on a curve in the box. Those of a side are turned so that two of them face the left.
 * @param {Box} box @param {number} count @param {boolean} isSide
 */
function seatsIn(box, count, isSide) {
  if (count < 2) return count ? [middleOf(box)] : [];
  // The client on the line stands below the sides.
  const above = { ...box, height: box.height * (isSide && count > 2 ? 0.86 : 1) };
  const isPair = count === 2; // it leaves room for notes above and below
  const padded = shrunk(above, PADDING_SHARE * box.width, isPair ? 0.15 * box.height : MARGIN_PX);
  const size = {
    width: Math.min(padded.width, padded.height * MAX_FLATNESS),
    height: padded.height,
  };
  const at = curveOf({ width: size.width || 1, height: size.height || 1 });
  const first = isSide ? 0.75 + 0.5 / count : 0;
  const points = Array.from({ length: count }, (_, place) => at(first + place / count));
  const middle = middleOf(padded);
  return points
    .map(stretchTo(points, size))
    .map(({ x, y }) => ({ x: middle.x + x, y: middle.y + y }));
}

/**
 * Moves servers away from each other and from the reserved boxes, until they come to rest.
 * @param {Point[]} points @param {Box} room @param {Box[]} reserved
 * @param {{ edge: number, link: number }} distances
 */
function separate(points, room, reserved, { edge, link }) {
  let moved = Infinity;
  for (let round = 0; round < SEPARATION_ROUNDS && moved > AT_REST_PX; round++) {
    moved = 0;
    for (const point of points) {
      const before = { ...point };
      for (const other of points) if (other !== point) pushAway(point, other, 2 * edge + link + 1);
      for (const box of reserved) pushOutOf(point, box, edge + MARGIN_PX, room);
      Object.assign(point, nearestIn(room, point));
      moved += apart(before, point);
    }
  }
}

/** Moves a point halfway to this distance. @param {Point} point @param {Point} other @param {number} distance */
function pushAway(point, other, distance) {
  const missing = distance - apart(point, other);
  if (missing <= 0) return;
  const angle = Math.atan2(point.y - other.y, point.x - other.x);
  point.x += (missing / 2) * Math.cos(angle);
  point.y += (missing / 2) * Math.sin(angle);
}

/**
 * Moves a point the shortest way to this distance from a box, within the room.
 * @param {Point} point @param {Box} box @param {number} distance @param {Box} room
 */
function pushOutOf(point, box, distance, room) {
  const { x, y } = nearestIn(room, point);
  if (distanceTo({ x, y }, box) >= distance) return;
  const nearest = nearestIn(box, { x, y });
  const across = Math.sqrt(distance ** 2 - (y - nearest.y) ** 2);
  const down = Math.sqrt(distance ** 2 - (x - nearest.x) ** 2);
  const exits = [
    { x: box.left - across, y },
    { x: box.left + box.width + across, y },
    { x, y: box.top - down },
    { x, y: box.top + box.height + down },
  ].filter((exit) => distanceTo(exit, room) < MARGIN_PX + TIMER_PX);
  exits.sort((one, other) => apart(one, point) - apart(other, point));
  Object.assign(point, exits[0]);
}

/**
 * An ellipse around the origin: the point at a share of its length, clockwise from the top.
 * @param {Size} size
 */
function curveOf({ width, height }) {
  const pointAt = (/** @type {number} */ step) => {
    const angle = (2 * Math.PI * step) / CURVE_POINTS;
    return { x: (width / 2) * Math.sin(angle), y: (-height / 2) * Math.cos(angle) };
  };
  const points = Array.from({ length: CURVE_POINTS + 1 }, (_, step) => pointAt(step));
  let length = 0;
  const lengths = points.map((point, step) => {
    length += step && apart(point, points[step - 1]);
    return length;
  });
  return (/** @type {number} */ share) => {
    const goal = (share % 1) * length;
    const next = lengths.findIndex((one) => one > goal);
    return pointAt(next - (lengths[next] - goal) / (lengths[next] - lengths[next - 1]));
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

/** @param {Layout} ring @param {number} link */
function hasRoom(ring, link) {
  const { positions, edge, sides } = ring;
  const reserved = reservedBoxes(ring);
  return sides.every(({ servers, box }) => {
    const points = servers.flatMap((id) => positions.get(id) ?? []);
    return points.every(
      (one, place) =>
        Math.min(box.width, box.height) >= 2 * (edge + MARGIN_PX) &&
        reserved.every((taken) => distanceTo(one, taken) >= edge) &&
        points.slice(place + 1).every((other) => apart(one, other) >= 2 * edge + link),
    );
  });
}

// ---- beside a server

const CLEARLY_FARTHER_PX = 9;
// to the middle of a box; a wide one seems to belong to a server only above or below it
const REACH_PX = 32;
const LINK_SHARES = [0.2, 0.3, 0.4, 0.5, 0.6]; // where a link is tested for lying under a box
/** Notes that are closer than this would read as one. They keep twice as far apart if they can. */
const BETWEEN_NOTES = { width: 8, height: 5 };
const NEIGHBOUR_COST = 200;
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
  const room = shrunk(/** @type {Side} */ (sideOf(ring, id)).box, 1, 1);
  // A note right beside a client would seem to be about it.
  const obstacles = [
    ...reservedBoxes(ring).map((box) => shrunk(box, -2 * CLEARLY_FARTHER_PX, 0)),
    ...taken.map((box) => withGaps(box, 1)),
  ];
  const others = [...ring.positions.values()].filter((other) => other !== server);
  const isFree = (/** @type {Box} */ box) =>
    box.width <= room.width &&
    box.height <= room.height &&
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
    const neighbours = taken.filter((note) => overlap(box, withGaps(note, 2)) > 0).length;
    const away = 3 * apart(middleOf(box), server) - apart(middleOf(box), middleOf(room));
    return LINK_COST * covered + NEIGHBOUR_COST * neighbours + away;
  });
  return free.at(costs.indexOf(Math.min(...costs)));
}

/** A note's box, grown by this many gaps on each side. @param {Box} box @param {number} count */
function withGaps(box, count) {
  return shrunk(box, -count * BETWEEN_NOTES.width, -count * BETWEEN_NOTES.height);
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
