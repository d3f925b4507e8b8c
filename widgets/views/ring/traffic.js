// The messages in flight, and those that fall off where they were dropped. While time stands still,
// each is an SVG node that can be selected.

import { setAttributes, setChildren, svg, viewOf } from "../../js/nodes.js";
import { onActivate } from "../../js/runtime.js";
import {
  ASIDE,
  apart,
  CROSS_MARK,
  degrees,
  pathBetween,
  pointOn,
  translateTo,
} from "./geometry.js";
import { makeMark } from "./marks.js";
import { MessageCanvas } from "./message_canvas.js";

/** @import { Point } from "./geometry.js" */
/** @import { Layout } from "./layout.js" */
/**
 * @typedef {Point & { heading: number | null }} Place heading: the direction of a message in
 *   degrees, if it is drawn.
 */
/**
 * @typedef {{ flight: FlightState, node: SVGGElement | null, droppedAt?: number, point?: Place |
 *   null, hides?: number[], look?: string }} Flying hides: the ids of messages that can't be told
 *   apart from it; undefined if it is hidden itself.
 */
/** @typedef {{ count: number, held: boolean, chosen: boolean, highlighted: boolean }} Look */

const FALL_MS = 700;
const NEAR_PX = 9;
const INSET_PX = 9; // at both ends of a way, so that a message covers no server
const CROWD = 30; // More messages move without arrowheads and counts.
const HIT_PX = 12;
const HEADING_STEP = 10; // each heading of each mark is a picture of its own
export const HOLD_MARK = "M-6 -9h-4v18h4M6 -9h4v18h-4";

/**
 * Bundles messages that fly the same way and can't be told apart: the first one stands for the
 * others.
 * @param {Iterable<Flying>} flying
 */
export function bundle(flying) {
  /** @type {Map<string, Flying[]>} */
  const seen = new Map();
  for (const entry of flying) {
    entry.hides = [];
    if (!entry.point) continue;
    const { x, y } = entry.point;
    const way = `${entry.flight.source}>${entry.flight.target}`;
    const visible = seen.get(way) ?? [];
    const first = visible.find(
      ({ point }) => point && Math.abs(point.x - x) + Math.abs(point.y - y) < NEAR_PX,
    );
    if (first) {
      first.hides?.push(entry.flight.id);
      entry.hides = undefined;
    } else seen.set(way, [...visible, entry]);
  }
}

/**
 * The canvas lies above the servers, so it leaves out a message that would cover a label.
 * @param {Point} point @param {Layout} ring
 */
function isBehindServer(point, ring) {
  return [...ring.positions.values()].some((server) => apart(server, point) < ring.edge);
}

/**
 * Keeps a flight until the time shown has passed its arrival, since the kernel's latest state is a
 * little ahead of that.
 */
export class Traffic {
  /** @param {Element} layer @param {(id: number) => void} select */
  constructor(layer, select) {
    this.layer = layer;
    this.canvas = new MessageCanvas(layer);
    this.select = select;
    /** @type {Map<number, Flying>} */
    this.flying = new Map();
    /** @type {Map<number, { flight: FlightState, point: Place, since: number }>} */
    this.falling = new Map();
    /** @type {Set<number>} */
    this.fallen = new Set();
    /** @type {Set<number>} */
    this.current = new Set();
    this.playing = true;
    this.selected = 0; // ids start at 1
    this.highlighted = 0; // what the narration is about
  }

  get busy() {
    return this.falling.size > 0;
  }

  /**
   * @param {RingState} state
   * @param {boolean} jumped Whether time has jumped: then nothing flies on or falls.
   */
  absorb(state, jumped) {
    this.playing = state.playing;
    this.current = new Set(state.flights.map((flight) => flight.id));
    const dropped = new Set(state.dropped.map((drop) => drop.id));
    for (const id of this.fallen) if (jumped || !dropped.has(id)) this.fallen.delete(id);
    if (jumped) this.falling.clear();
    for (const flight of state.flights) this.keep(flight);
    for (const drop of state.dropped) this.keep(drop, drop.at_ms);
    for (const [id, { flight, droppedAt }] of this.flying) {
      // it was delivered before its time
      const isEarly = droppedAt === undefined && flight.deliver_ms > state.now_ms;
      if (!this.current.has(id) && (jumped ? !dropped.has(id) : isEarly)) this.remove(id);
    }
    if (state.playing && this.layer.contains(document.activeElement))
      viewOf(this.layer).focus({ preventScroll: true });
    setAttributes(this.layer, {
      class: state.playing ? "messages" : "messages still",
      "aria-hidden": String(state.playing),
    });
  }

  /** @param {FlightState} flight @param {number} [droppedAt] */
  keep(flight, droppedAt) {
    if (this.fallen.has(flight.id)) return;
    const entry = this.flying.get(flight.id);
    if (entry) Object.assign(entry, { flight, droppedAt });
    else this.flying.set(flight.id, { flight, node: null, droppedAt });
  }

  /** @param {number} id */
  remove(id) {
    const node = this.flying.get(id)?.node;
    if (node && node === document.activeElement) viewOf(node).focus({ preventScroll: true });
    node?.remove();
    this.flying.delete(id);
  }

  /**
   * The message that stands for this one: itself, unless it is hidden in a bundle.
   * @param {number} id
   */
  visibleFor(id) {
    const entry = this.flying.get(id);
    return entry?.hides
      ? entry
      : [...this.flying.values()].find(({ hides }) => hides?.includes(id));
  }

  /** The other messages in the same place. @param {number} id */
  bundledWith(id) {
    const entry = this.visibleFor(id);
    const ids = entry ? [entry.flight.id, ...(entry.hides ?? [])] : [];
    return ids.filter((one) => one !== id).flatMap((one) => this.flying.get(one)?.flight ?? []);
  }

  /**
   * Draws this simulated time. `now` is real time. With reduced motion, messages stand in the
   * middle of their way while time passes.
   * @param {Layout} ring
   * @param {number} shown_ms
   * @param {number} now
   * @param {boolean} reducedMotion
   */
  move(ring, shown_ms, now, reducedMotion) {
    for (const [id, entry] of this.flying) {
      const { flight, droppedAt } = entry;
      const end = droppedAt ?? flight.deliver_ms;
      if (shown_ms < end || (droppedAt === undefined && this.current.has(id))) {
        const at_ms = Math.min(shown_ms, end, flight.held_ms ?? end);
        const share = reducedMotion && this.playing ? 0.5 : shareOfWay(flight, at_ms);
        entry.point = shown_ms >= flight.sent_ms ? pointAt(flight, ring, share) : null;
        continue;
      }
      this.remove(id);
      if (droppedAt !== undefined)
        this.startFall(flight, pointAt(flight, ring, shareOfWay(flight, droppedAt)), now);
    }
    bundle(this.flying.values());
    this.canvas.clear(ring);
    for (const entry of this.flying.values()) {
      const { point } = entry;
      if (!point) continue;
      if (!this.playing || reducedMotion) this.draw(entry, point);
      else if (isBehindServer(point, ring)) removeNode(entry);
      else if (this.flying.size <= CROWD) this.paint(entry, point);
      else this.paintInCrowd(entry, point);
    }
    for (const [id, drop] of this.falling) this.paintFall(id, drop, now, reducedMotion);
  }

  /** Draws a message that moves. @param {Flying} entry @param {Place} point */
  paint(entry, point) {
    const { flight, hides } = entry;
    removeNode(entry);
    if (!hides) return;
    const look = this.lookOf(flight, hides);
    const make = () => {
      const node = withHitArea(markOf(flight, point));
      updateLook(node, look);
      return node;
    };
    this.canvas.draw(`${markName(flight, point)} ${lookName(look)}`, make, point);
  }

  /** Draws one of very many messages that move. @param {Flying} entry @param {Place} point */
  paintInCrowd(entry, point) {
    const { flight, hides } = entry;
    removeNode(entry);
    if (!hides) return;
    const place = { x: point.x, y: point.y, heading: null };
    this.canvas.draw(markName(flight, place), () => markOf(flight, place), place);
  }

  /** Draws a message that can be selected. @param {Flying} entry @param {Place} point */
  draw(entry, point) {
    const { hides, flight } = entry;
    if (!entry.node) {
      entry.node = this.layer.appendChild(makeFlight(flight, point, this.select));
      entry.look = undefined;
    }
    setAttributes(entry.node, { transform: translateTo(point), display: hides ? null : "none" });
    if (!hides) return;
    const look = this.lookOf(flight, hides);
    const name = `${point.heading} ${lookName(look)}`;
    if (entry.look === name) return;
    entry.look = name;
    setChildren(entry.node, [...withHitArea(markOf(flight, point)).children]);
    updateLook(entry.node, look);
  }

  /** @param {FlightState} flight @param {number[]} hides @returns {Look} */
  lookOf(flight, hides) {
    const isThis = (/** @type {number} */ id) => flight.id === id || hides.includes(id);
    return {
      count: hides.length + 1,
      held: flight.held_ms !== undefined,
      chosen: isThis(this.selected),
      highlighted: isThis(this.highlighted),
    };
  }

  /** @param {FlightState} flight @param {Place | null} point @param {number} now */
  startFall(flight, point, now) {
    this.fallen.add(flight.id);
    if (point)
      this.falling.set(flight.id, { flight, point: { ...point, heading: null }, since: now });
  }

  /**
   * @param {number} id
   * @param {{ flight: FlightState, point: Place, since: number }} drop
   * @param {number} now
   * @param {boolean} reducedMotion
   */
  paintFall(id, { flight, point, since }, now, reducedMotion) {
    const share = (now - since) / FALL_MS;
    if (share >= 1) {
      this.falling.delete(id);
      return;
    }
    const moved = reducedMotion ? 0 : share;
    const opacity = 1 - moved * moved;
    this.canvas.draw(markName(flight, point), () => markOf(flight, point), point, {
      down: 34 * moved * moved,
      turn: moved,
      opacity,
    });
    this.canvas.draw("lost", () => svg("path", { class: "lost", d: CROSS_MARK }), point, {
      opacity,
    });
  }
}

/** @param {Flying} entry */
function removeNode(entry) {
  entry.node?.remove();
  entry.node = null;
}

/** @param {FlightState} flight */
function clientOf(flight) {
  return flight.reply ? flight.target : flight.source;
}

/** @param {FlightState} flight @param {Place} place */
function markOf(flight, { heading }) {
  return makeMark(flight, heading, clientOf(flight));
}

/**
 * Two messages whose marks have the same name look the same.
 * @param {FlightState} flight @param {Place} place
 */
function markName(flight, { heading }) {
  const { kind, reply, ok, hollow } = flight;
  return [kind, reply, ok, hollow, heading, kind === "client" ? clientOf(flight) : ""].join();
}

/** @param {Look} look */
function lookName(look) {
  return Object.values(look).join();
}

/** @param {SVGGElement} mark */
function withHitArea(mark) {
  mark.prepend(svg("circle", { class: "hit", r: HIT_PX }));
  return mark;
}

/** @param {FlightState} flight @param {Place} place @param {(id: number) => void} select */
function makeFlight(flight, place, select) {
  const node = markOf(flight, place);
  setAttributes(node, {
    "data-flight": flight.id,
    role: "button",
    tabindex: "-1",
    "aria-label": flight.label,
  });
  setAttributes(node, { "data-lm-suppress-shortcuts": "true" });
  node.addEventListener("click", () => select(flight.id));
  onActivate(node, () => select(flight.id));
  return node;
}

/** @param {Element} node @param {Look} look */
function updateLook(node, { count, held, chosen, highlighted }) {
  node.classList.toggle("chosen", chosen);
  node.classList.toggle("highlighted", highlighted);
  if (held) node.append(svg("path", { class: "hold", d: HOLD_MARK }));
  if (count > 1) node.append(svg("text", { class: "count", x: 13, y: -6 }, `×${count}`));
}

/** @param {FlightState} flight @param {number} at_ms */
function shareOfWay(flight, at_ms) {
  return Math.max(
    0,
    Math.min(1, (at_ms - flight.sent_ms) / (flight.deliver_ms - flight.sent_ms || 1)),
  );
}

/**
 * The point at this share of a message's way, or null if neither of its ends is on the ring any
 * more.
 * @param {FlightState} flight @param {Layout} ring @param {number} share
 */
function pointAt(flight, ring, share) {
  if (!ring.positions.has(flight.source) && !ring.positions.has(flight.target)) return null;
  const path = pathBetween(ring, flight.source, flight.target);
  const inset = Math.min(1 / 3, INSET_PX / (path.end - path.start));
  const { x, y } = pointOn(path, inset + share * (1 - 2 * inset), ASIDE);
  return { x, y, heading: HEADING_STEP * Math.round(degrees(path) / HEADING_STEP) };
}
