// Draws the lanes, messages and events of the space-time diagram, and marks causes and effects in
// it. Lengths are multiples of --rl-px.
//
// Each server or client has a horizontal lane. A point is an event, and its `place` names its lane.
// A cone holds the causes or the effects of an event, and its `reach` has the last cause or the
// first effect in each lane. A message's `way` is the share of the distance that it covers, which
// is less than 1 if it is lost or held.

import { clockText, reconcile, setAttributes, svg, termClass } from "../../js/nodes.js";
import { roundNumbers } from "../timeline/time_window.js";
import { SPACE_TIME } from "./texts.js";

/** @import { Cone } from "./causality.js" */
/**
 * @typedef {{ x(at_ms: number): number, y(lane: string): number, width: number, height: number,
 *   pitch: number, names: string[] }} Scale
 */

const LEFT = 46; // The width of the lanes' names.
const FOOT = 15; // The height of the time axis.
// A lane's minimum height, the height below which clients share a lane, and the maximum height.
const LANE_PX = { least: 12, clear: 15, most: 40 };
// The width of a tick's label, and its minimum distance from the ends of the axis.
const TICK_PX = { width: 84, margin: 38 };
const ARROW = "M-6 -2.5 0 0 -6 2.5z";
const LOST = "M-3 0a3 3 0 1 0 6 0a3 3 0 1 0-6 0M-4 4 4 -4"; // The same mark as in the ring.
const HOLD = "M-2 -4v8M2 -4v8";

export class Drawing {
  /** @type {SpaceTimeState} */
  state;
  /** @type {Scale} */
  scale;

  /**
   * @param {(node: SVGElement) => void} listen Is called once for each new message or event node.
   */
  constructor(listen) {
    const layer = (/** @type {string} */ name) => svg("g", { class: name });
    this.lanes = layer("lanes");
    this.ticks = layer("ticks");
    this.reaches = layer("reaches");
    this.messages = layer("messages");
    this.points = layer("points");
    this.future = svg("rect", { class: "future", y: 0 });
    this.now = svg("line", { class: "now", y1: 0 });
    const layers = [this.ticks, this.reaches, this.messages, this.points, this.future, this.now];
    this.window = svg("svg", { x: LEFT, y: 0 }, ...layers); // A nested SVG clips its content.
    this.root = svg(
      "svg",
      { role: "group", "aria-label": SPACE_TIME.diagram },
      this.lanes,
      this.window,
    );
    this.listen = listen;
    this.unit = 1;
  }

  /** @param {SpaceTimeState} state @param {{ width: number, height: number, unit: number }} box */
  update(state, { width, height, unit }) {
    const scale = scaleOf(state, Math.max(1, width / unit - LEFT), height / unit - FOOT);
    this.unit = unit;
    this.state = state;
    this.scale = scale;
    const now = scale.x(state.now_ms);
    setAttributes(this.root, {
      height: (scale.height + FOOT) * unit,
      viewBox: `0 0 ${LEFT + scale.width} ${scale.height + FOOT}`,
    });
    setAttributes(this.window, { width: scale.width, height: scale.height + FOOT });
    setAttributes(this.future, { x: now, width: scale.width, height: scale.height });
    setAttributes(this.now, { x1: now, x2: now, y2: scale.height });
    updateLanes(this.lanes, scale.names, scale);
    updateTicks(this.ticks, state, scale);
    reconcile(
      this.messages,
      state.messages,
      // The key includes the text, because another run has a different message with this id.
      ({ id, text }) => `${id} ${text}`,
      (message) => this.withListener(makeMessage(message)),
      (node, message) => updateMessage(node, message, scale),
    );
    reconcile(
      this.points,
      state.points,
      ({ position, text }) => `${position} ${text}`,
      (point) => this.withListener(makePoint(point)),
      (node, { at_ms, place }) =>
        setAttributes(node, { transform: `translate(${scale.x(at_ms)},${scale.y(place)})` }),
    );
  }

  /** @param {SVGElement} node */
  withListener(node) {
    this.listen(node);
    return node;
  }

  /**
   * Marks the chosen message, and all causes and effects.
   * @param {{ causes: Cone, effects: Cone } | null} cone @param {number | null} chosenId
   */
  mark(cone, chosenId) {
    this.root.classList.toggle("marked", cone !== null);
    this.state.messages.forEach(({ id, term }, number) => {
      let role = "";
      if (id === chosenId) role = "chosen";
      else if (cone?.causes.messages.has(id)) role = "cause";
      else if (cone?.effects.messages.has(id)) role = "effect";
      setAttributes(this.messages.children[number], {
        class: `message ${term ? termClass(term) : ""} ${role}`,
      });
    });
    this.state.points.forEach(({ place, position }, number) => {
      // In a lane that the cone does not reach, -1 and Infinity make these comparisons false.
      const isCause = position <= (cone?.causes.reach.get(place)?.position ?? -1);
      const isEffect = position >= (cone?.effects.reach.get(place)?.position ?? Infinity);
      let role = "";
      if (isCause) role = "cause";
      else if (isEffect) role = "effect";
      setAttributes(this.points.children[number], { class: `point ${role}` });
    });
    updateReaches(this.reaches, cone, this.state, this.scale);
  }

  /** The simulated time at this place of the screen. @param {number} clientX */
  timeAt(clientX) {
    const { left } = this.root.getBoundingClientRect();
    const { from_ms, to_ms } = this.state;
    const share = ((clientX - left) / this.unit - LEFT) / this.scale.width;
    return from_ms + share * (to_ms - from_ms);
  }
}

/**
 * Maps times to x and lanes to y. The clients share the last lane if there is no room for one each.
 * @param {SpaceTimeState} state @param {number} width @param {number} height @returns {Scale}
 */
function scaleOf({ from_ms, to_ms, lanes, servers }, width, height) {
  // `servers` is the number of servers. Their lanes come first, so it is also the shared lane's
  // index.
  const isShared = lanes.length > servers + 1 && lanes.length * LANE_PX.clear > height;
  const names = isShared ? [...lanes.slice(0, servers), SPACE_TIME.clients] : lanes;
  const pitch = Math.max(LANE_PX.least, Math.min(LANE_PX.most, Math.floor(height) / names.length));
  return {
    x: (at_ms) => Math.round(((at_ms - from_ms) / (to_ms - from_ms)) * width * 10) / 10,
    y: (lane) => ((names.includes(lane) ? names.indexOf(lane) : servers) + 0.5) * pitch,
    width,
    height: pitch * names.length,
    pitch,
    names,
  };
}

/** @param {Element} layer @param {string[]} names @param {Scale} scale */
function updateLanes(layer, names, scale) {
  reconcile(
    layer,
    names,
    (name) => name,
    (name) => svg("g", {}, svg("text", { x: 0, y: 4 }, name), svg("line", { x1: LEFT })),
    (lane, name) => {
      setAttributes(lane, { transform: `translate(0,${scale.y(name)})` });
      setAttributes(lane.children[1], { x2: LEFT + scale.width });
    },
  );
}

/** @param {Element} layer @param {SpaceTimeState} state @param {Scale} scale */
function updateTicks(layer, { from_ms, to_ms }, scale) {
  const leastStep = ((to_ms - from_ms) * TICK_PX.width) / Math.max(TICK_PX.width, scale.width);
  const isInside = (/** @type {number} */ at_ms) =>
    scale.x(at_ms) > TICK_PX.margin && scale.x(at_ms) < scale.width - TICK_PX.margin;
  const times = roundNumbers(from_ms, to_ms, leastStep).filter(isInside);
  reconcile(
    layer,
    times,
    (at_ms) => at_ms,
    (at_ms) =>
      svg("g", {}, svg("line", { y1: 0 }), svg("text", {}, `${at_ms.toLocaleString("en")} ms`)),
    (tick, at_ms) => {
      setAttributes(tick, { transform: `translate(${scale.x(at_ms)},0)` });
      setAttributes(tick.children[0], { y2: scale.height });
      setAttributes(tick.children[1], { y: scale.height + FOOT - 4 });
    },
  );
}

/** @param {SentMessageState} message @returns {SVGElement} */
function makeMessage({ id, text, sent_ms }) {
  const lines = [svg("line", { class: "target" }), svg("line", { class: "way" }), svg("path")];
  const name = `${text}, sent at ${clockText(sent_ms)}`;
  return svg(
    "g",
    { role: "button", tabindex: "-1", "data-message": id, "aria-label": name },
    ...lines,
  );
}

/**
 * Where a message's line ends. If it stops on its way, that is midway between two lanes, since on
 * a lane it would seem to have arrived there.
 * @param {number} sourceY @param {number} targetY @param {number} way
 * @param {number} pitch The distance between two lanes.
 */
export function endY(sourceY, targetY, way, pitch) {
  if (way >= 1) return targetY;
  const distance = targetY - sourceY;
  // The tolerance keeps rounding errors from scattering the messages that are lost halfway.
  const crossedLanes = Math.max(0, Math.floor((way * Math.abs(distance)) / pitch - 1e-6));
  return sourceY + Math.sign(distance) * (crossedLanes + 0.5) * pitch;
}

/** @param {Element} node @param {SentMessageState} message @param {Scale} scale */
function updateMessage(node, { source, target, sent_ms, end_ms, way, lost }, scale) {
  const [hitLine, line, end] = node.children;
  const from = { x: scale.x(sent_ms), y: scale.y(source) };
  const to = { x: scale.x(end_ms), y: endY(from.y, scale.y(target), way, scale.pitch) };
  const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
  setAttributes(hitLine, ends);
  setAttributes(line, ends);
  const position = `translate(${to.x},${to.y})`;
  if (lost) setAttributes(end, { d: LOST, class: "end lost", transform: position });
  else if (way < 1) setAttributes(end, { d: HOLD, class: "end held", transform: position });
  else {
    const angle = Math.round((Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI);
    setAttributes(end, { d: ARROW, class: "end", transform: `${position} rotate(${angle})` });
  }
}

/** @param {EventPointState} point @returns {SVGElement} */
function makePoint({ position, text }) {
  const shapes = [
    svg("circle", { class: "target", r: 12 }),
    svg("circle", { class: "dot", r: 3.5 }),
  ];
  return svg(
    "g",
    { role: "button", tabindex: "-1", "data-point": position, "aria-label": text },
    ...shapes,
  );
}

/**
 * Marks each lane up to its last cause, and from its first effect onwards.
 * @param {Element} layer
 * @param {{ causes: Cone, effects: Cone } | null} cone
 * @param {SpaceTimeState} state
 * @param {Scale} scale
 */
function updateReaches(layer, cone, { from_ms, to_ms }, scale) {
  const span = (
    /** @type {string} */ role,
    /** @type {string} */ lane,
    /** @type {number} */ begin,
    /** @type {number} */ end,
  ) => ({
    role,
    lane,
    x1: scale.x(begin),
    x2: scale.x(end),
  });
  const spans = cone
    ? [
        ...[...cone.causes.reach].map(([lane, { at_ms }]) => span("cause", lane, from_ms, at_ms)),
        ...[...cone.effects.reach].map(([lane, { at_ms }]) => span("effect", lane, at_ms, to_ms)),
      ]
    : [];
  reconcile(
    layer,
    spans,
    ({ role, lane }) => `${role} ${lane}`,
    ({ role }) => svg("line", { class: role }),
    (line, { lane, x1, x2 }) =>
      setAttributes(line, { x1, x2, y1: scale.y(lane), y2: scale.y(lane) }),
  );
}
