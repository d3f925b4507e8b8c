// Bends the links that would be hidden, so that each can be seen and clicked. In a partition or
// a crowded ring, a server may stand between two others, and a client may cover a short link.
//
// A bend is the distance in pixels between the middle of a link and the straight line.

import {
  ASIDE,
  distanceBetween,
  distanceTo,
  distanceToPath,
  insetBox,
  linkName,
  pathBetween,
  pointAlong,
} from "./geometry.js";

/** @import { Box, Path, Point } from "./geometry.js" */
/** @import { Layout } from "./layout.js" */
/** @typedef {{ path: Path, freePoints: Point[] }} Link `freePoints` are covered by nothing. */

/** The bends to try, in radii of a server and best first. With 1.2, a link passes around one. */
const BENDS = [0, 1.2, -1.2, 0.7, -0.7, 1.7, -1.7, 0.35, -0.35, 2.3, -2.3];
const STEP_PX = 2; // Between the points of a link that are tested.
const CLEARANCE_PX = 3; // Half the width of a .link-target in ring.css.
const ENOUGH_POINTS = 8;
const BEHIND_SERVER_COST = 9; // As much as a link that lacks three of those points.

/**
 * The bend of each link in both directions, by `linkName`.
 * @param {Layout} ring @param {Box[]} obstacles @returns {Map<string, number>}
 */
export function bendLinks(ring, obstacles) {
  const bends = new Map();
  /** @type {Link[]} */
  let links = [];
  for (const { source, target, path } of shortestFirst(ring)) {
    links = withBestBend(links, path, ring, obstacles);
    const { bend } = links[links.length - 1].path;
    bends.set(linkName(source, target), bend);
    bends.set(linkName(target, source), -bend);
  }
  return bends;
}

/** Short links choose first, since they have the least room to bend. @param {Layout} ring */
function shortestFirst(ring) {
  const ids = [...ring.positions.keys()];
  const pairs = [];
  for (const [place, source] of ids.entries())
    for (const target of ids.slice(place + 1))
      pairs.push({ source, target, path: pathBetween(ring, source, target) });
  return pairs.sort((a, b) => a.path.length - b.path.length);
}

/**
 * The links and a new one, which has the first bend that hides no link, or else the best one.
 * @param {Link[]} links @param {Path} straightPath @param {Layout} ring @param {Box[]} obstacles
 */
function withBestBend(links, straightPath, ring, obstacles) {
  let best = { links, cost: Infinity };
  for (const radii of BENDS) {
    const path = { ...straightPath, bend: radii * ring.edge };
    if (radii !== 0 && !staysInside(path, ring)) continue;
    const candidate = withLink(links, path, visiblePoints(path, ring, obstacles));
    const detourCost = isBehindServer(path, ring) ? BEHIND_SERVER_COST : 0;
    const cost = costOf(candidate) - costOf(links) + detourCost;
    if (cost === 0) return candidate;
    if (cost < best.cost) best = { links: candidate, cost };
  }
  return best.links;
}

/**
 * Whether a link within one side passes behind a third server, which its arrows would seem to reach.
 * @param {Path} path @param {Layout} ring
 */
function isBehindServer(path, ring) {
  const servers = [...ring.positions.values()];
  const touchedCount = servers.filter((server) => distanceToPath(server, path) < ring.disc).length;
  return touchedCount > 2 && sideAround(path, ring) !== undefined;
}

/** The side that has both ends of a link, if any. @param {Path} path @param {Layout} ring */
function sideAround(path, { sides }) {
  const ends = [path.from, pointAlong(path, path.length)];
  return sides.find(({ box }) => ends.every((end) => distanceTo(end, box) === 0));
}

/** @param {Link[]} links @param {Path} path @param {Point[]} points @returns {Link[]} */
function withLink(links, path, points) {
  const earlierLinks = links.map((link) => ({
    path: link.path,
    freePoints: link.freePoints.filter((point) => isClearOf(point, path)),
  }));
  const freePoints = points.filter((point) => links.every((link) => isClearOf(point, link.path)));
  return [...earlierLinks, { path, freePoints }];
}

/** @param {Point} point @param {Path} path */
function isClearOf(point, path) {
  return distanceToPath(point, path) > CLEARANCE_PX;
}

/** One hidden link costs more than two that are half hidden. @param {Link[]} links */
function costOf(links) {
  let cost = 0;
  for (const { freePoints } of links) cost += Math.max(0, ENOUGH_POINTS - freePoints.length) ** 2;
  return cost;
}

/** @param {Path} path */
function pointsOf(path) {
  const length = Math.ceil(path.length / STEP_PX);
  return Array.from({ length }, (_, step) => pointAlong(path, step * STEP_PX));
}

/**
 * Whether a link and its messages stay on their side, or in the picture if the link joins two sides.
 * @param {Path} path @param {Layout} ring
 */
function staysInside(path, ring) {
  const { width, height } = ring;
  const side = sideAround(path, ring);
  const room = insetBox(side?.box ?? { left: 0, top: 0, width, height }, ASIDE, ASIDE);
  return pointsOf(path).every((point) => distanceTo(point, room) === 0);
}

/** @param {Path} path @param {Layout} ring @param {Box[]} obstacles */
function visiblePoints(path, { positions, disc }, obstacles) {
  const servers = [...positions.values()];
  return pointsOf(path).filter(
    (point) =>
      servers.every((server) => distanceBetween(point, server) > disc + CLEARANCE_PX) &&
      obstacles.every((box) => distanceTo(point, box) > 0),
  );
}
