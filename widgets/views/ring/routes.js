// Where a message is drawn. It never crosses a partition or the gap of a cut link, and all that are
// held on a link share one place.

import { BY_HAND_MS } from "../../text/message_actions.js";
import { ASIDE, apart, boxAround, degrees, overlap, pathBetween, pointOn } from "./geometry.js";
import { reservedBoxes, sideOf } from "./layout.js";
import { linkName } from "./links.js";

/** @import { Box, Path, Point } from "./geometry.js" */
/** @import { Layout } from "./layout.js" */
/**
 * heading: the direction in degrees, or null for no arrowhead. held: how many messages are held
 * there. isCramped: there is no room for that number.
 * @typedef {Point & { heading: number | null, held?: number, isCramped?: boolean }} Place
 */

const INSET_PX = 8; // at both ends of a way, so that a message covers no server and no line
const HEADING_STEP = 10; // each heading of each mark is a picture of its own
const HELD_SHARES = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8, 0.1, 0.9];

/** @param {FlightState} flight */
export function isHeld({ held_ms, sent_ms, deliver_ms }) {
  return held_ms !== undefined || deliver_ms - sent_ms > BY_HAND_MS / 2;
}

/** The same name for both directions. @param {FlightState} flight */
export function linkOf({ source, target }) {
  return source < target ? linkName(source, target) : linkName(target, source);
}

/** The size of the mark for this many held messages. @param {number} count */
export function heldSize(count) {
  return { width: Math.max(18, 8 * String(count).length + 6), height: 18 };
}

/** The ways of messages, for one layout and one set of cut links. */
export class Routes {
  /** @param {Layout} ring @param {LinkState[]} links */
  constructor(ring, links) {
    this.ring = ring;
    this.cut = new Set(
      links.filter(({ up }) => !up).map((one) => linkName(one.source, one.target)),
    );
    /** @type {WeakMap<FlightState, { path: Path, heading: number, isCut: boolean }>} */
    this.known = new WeakMap();
  }

  /** @param {FlightState} flight */
  routeOf(flight) {
    const known = this.known.get(flight);
    if (known) return known;
    const { source, target } = flight;
    const name = linkName(source, target);
    const path = pathBetween(this.ring, source, target);
    const [from, to] = [sideOf(this.ring, source), sideOf(this.ring, target)];
    const isAcross = from !== undefined && to !== undefined && from !== to;
    if (isAcross) path.end = distanceToBorder(path, from.box);
    else if (this.cut.has(name)) path.end = (path.start + path.end) / 2;
    const inset = Math.min(INSET_PX, Math.abs(path.end - path.start) / 3);
    path.end -= inset;
    path.start = Math.min(path.start + inset, path.end);
    const heading = HEADING_STEP * Math.round(degrees(path) / HEADING_STEP);
    const route = { path, heading, isCut: isAcross || this.cut.has(name) };
    this.known.set(flight, route);
    return route;
  }

  /** Whether one of its ends is a server of the ring. @param {FlightState} flight */
  has({ source, target }) {
    return this.ring.positions.has(source) || this.ring.positions.has(target);
  }

  /**
   * Where a message is after this share of its delay. A cut link drops it after half of that.
   * @param {FlightState} flight @param {number} share @returns {Place}
   */
  placeAt(flight, share) {
    const { path, heading, isCut } = this.routeOf(flight);
    const { x, y } = isCut ? pointOn(path, Math.min(1, 2 * share)) : pointOn(path, share, ASIDE);
    return { x, y, heading: isCut ? null : heading };
  }

  /**
   * A place for each link with held messages, by `linkOf`. It has a heading if they all agree.
   * @param {FlightState[]} flights @param {Box[]} notes
   */
  heldPlaces(flights, notes) {
    const { positions, edge } = this.ring;
    const taken = [...reservedBoxes(this.ring), ...notes];
    /** @type {Map<string, FlightState[]>} */
    const byLink = new Map();
    for (const flight of flights.filter(isHeld))
      byLink.set(linkOf(flight), [...(byLink.get(linkOf(flight)) ?? []), flight]);
    /** @type {Map<string, Place>} */
    const places = new Map();
    for (const [link, held] of byLink) {
      const { path, heading } = this.routeOf(held[0]);
      const size = heldSize(held.length);
      const isFree = (/** @type {Point} */ point) =>
        [...positions.values()].every((server) => apart(server, point) >= edge + size.width / 2) &&
        taken.every((box) => overlap(box, boxAround(point, size)) === 0);
      const free = HELD_SHARES.map((share) => pointOn(path, share)).find(isFree);
      if (free) taken.push(boxAround(free, size));
      const isOneWay = held.every(({ source }) => source === held[0].source);
      places.set(link, {
        ...(free ?? pointOn(path, 0.5)),
        heading: free && isOneWay ? heading : null,
        held: held.length,
        isCramped: !free,
      });
    }
    return places;
  }
}

/** How far a path that begins in a box stays in it. @param {Path} path @param {Box} box */
function distanceToBorder({ from, unit }, { left, top, width, height }) {
  const across = unit.x > 0 ? left + width - from.x : from.x - left;
  const down = unit.y > 0 ? top + height - from.y : from.y - top;
  return Math.min(across / Math.abs(unit.x), down / Math.abs(unit.y));
}
