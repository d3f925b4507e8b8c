// The commit plot: a step line for each server's commit index, up to the moment shown.
// The leader's line is dark. Hovering highlights a line, and a click goes to that moment.
// Lengths are multiples of --rl-px.
//
// The bars are arranged in rows, called lanes. A bar is a fault if its term is null, and otherwise
// a leadership. `drawing` has the lines and bars, and `state` has the moment shown.

import {
  clockText,
  html,
  reconcile,
  setAttributes,
  svg,
  termClass,
  unitOf,
} from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { APPLIED, COMMIT_PLOT } from "../../text/views.js";
import { roundNumbers } from "../timeline/time_window.js";
import {
  DIGIT_PX,
  indexRange,
  LANE_PX,
  placeBars,
  placeLabels,
  ROW_PX,
  shareHeight,
  stepPath,
  stepsBetween,
} from "./plot_geometry.js";
import { TimeAxis } from "./time_axis.js";

/** @import { Model, Send } from "../../js/runtime.js" */
/** @import { Label, Step } from "./plot_geometry.js" */

const NAMES_PX = 65; // The width of a row of names at a line's end, with the gap.
const NAME_PX = 32; // The same for one name beside a number.
const BOLD_DIGIT_PX = 8;
const AXIS_PX = 17; // The height of the time axis, below the lines.
const MARGIN_PX = 7; // The gap between the outermost lines and the edge.
const TICK_PX = 22; // The minimum distance between two grid lines.
const NARROW_PX = 300; // On a shorter axis, faults get a second row for their labels.
const NEAR_PX = 8; // A line is highlighted if the pointer is this close.
const withCommas = new Intl.NumberFormat("en");

class CommitPlot {
  /** @type {CommitPlotState} */
  state;

  /** @param {HTMLElement} root @param {Send} send @param {Model} model */
  constructor(root, send, model) {
    this.model = model;
    this.time = new TimeAxis([], 0, 0);
    this.size = { width: 0, height: 0 };
    this.scale = 1;
    this.left = 0; // The x at which the time axis begins, right of the index labels.
    this.y = (/** @type {number} */ index) => index; // The y of a commit index; `draw` sets it.
    /** @type {string | undefined} The server whose line or name is under the pointer. */
    this.hoveredServer = undefined;
    this.faults = svg("g", { class: "rl-fault" });
    this.leaders = svg("g");
    this.grid = svg("path", { class: "rl-grid" });
    this.cuts = svg("path", { class: "rl-time-cut" });
    this.indexLabels = svg("g", { "text-anchor": "end" });
    this.timeLabels = svg("g", { "text-anchor": "middle" });
    this.lines = svg("g");
    this.restarts = svg("g");
    this.title = html("b");
    this.legend = html("small");
    this.ends = svg("g");
    this.labels = svg("g", { class: "rl-labels" });
    this.plot = svg(
      "g",
      {},
      this.faults,
      this.leaders,
      this.grid,
      this.cuts,
      this.indexLabels,
      this.timeLabels,
      this.lines,
      this.ends,
      this.restarts,
      this.labels,
    );
    this.track = html(
      "div",
      {
        class: "rl-commit-track",
        role: "img",
        onclick: (/** @type {MouseEvent} */ event) =>
          send({ type: "GoToTime", at_ms: this.momentOf(event) }),
        onpointermove: (/** @type {MouseEvent} */ event) => {
          this.showTitle(this.momentOf(event));
          this.hover(this.serverAt(event));
        },
        onpointerleave: () => this.hover(undefined),
      },
      svg("svg", {}, this.plot),
    );
    root.append(html("div", { class: "rl-heading" }, this.title, this.legend), this.track);
    this.resizeObserver = new ResizeObserver(([{ contentRect }]) => {
      this.scale = unitOf(root);
      this.size = {
        width: contentRect.width / this.scale,
        height: contentRect.height / this.scale,
      };
      this.draw();
    });
    this.resizeObserver.observe(this.track);
  }

  /** @returns {CommitLinesState} */
  get drawing() {
    return this.model.get("drawing");
  }

  /** The leader with the highest term at the moment shown. */
  get leader() {
    const bars = this.lanesBetween(this.state.at_ms, this.state.at_ms).flat();
    return bars.sort((a, b) => (b.term ?? 0) - (a.term ?? 0))[0]?.leader;
  }

  /** @param {CommitPlotState} state */
  update(state) {
    this.state = state;
    const title = this.drawing.has_commit_indexes ? COMMIT_PLOT.title : APPLIED.plot;
    setAttributes(this.title, { text: title });
    setAttributes(this.track, { "aria-label": title.toLowerCase() });
    this.time = new TimeAxis(this.drawing.quiet, state.at_ms, this.drawing.span_ms);
    setAttributes(this.track, { "aria-description": commitsText(Object.entries(state.commits)) });
    this.draw();
  }

  draw() {
    const { time, state, size } = this;
    if (!state || !size.width) return;
    const { end } = time;
    const lines = this.drawing.lines.map(({ server, commits, restarts }) => ({
      server,
      commits: stepsBetween(commits, time.begin, end),
      restarts: restarts.filter(([at]) => time.begin <= at && at <= end),
    }));
    const [low, high] = indexRange(lines.flatMap((line) => line.commits));
    const bottom = size.height - AXIS_PX;
    this.left = 6 + DIGIT_PX * Math.max(2, withCommas.format(high).length);
    const numberPx = BOLD_DIGIT_PX * Math.max(2, String(high).length);
    time.width = Math.max(1, size.width - this.left - Math.max(NAMES_PX, numberPx + NAME_PX));
    setAttributes(this.plot, { transform: `scale(${this.scale}) translate(${this.left} 0)` });
    const [top, floor] = this.drawBars(bottom);
    const pxPerIndex = Math.max(1, floor - top - 2 * MARGIN_PX) / (high - low);
    const y = (/** @type {number} */ index) => floor - MARGIN_PX - (index - low) * pxPerIndex;
    this.y = y;
    this.drawAxes(roundNumbers(low, high, Math.max(1, TICK_PX / pxPerIndex)), bottom);
    setAttributes(this.cuts, {
      d: time.cuts.map(([ms]) => `M${time.x(ms)} ${top}V${floor}`).join(""),
    });
    this.drawLines(lines, end, y);
    this.drawRestarts(lines, y);
    const serverCount = lines.filter((line) => line.commits.length).length;
    this.drawEnds(placeLabels(state.commits, serverCount, y, ROW_PX / 2, bottom - ROW_PX / 2));
  }

  /** The lanes that have bars between two moments. @param {number} begin @param {number} end */
  lanesBetween(begin, end) {
    return this.drawing.lanes
      .map((lane) => lane.filter((bar) => bar.begin_ms <= end && begin < (bar.end_ms ?? Infinity)))
      .filter((lane) => lane.length);
  }

  /**
   * Draws the leaders and faults, and returns the top and bottom of the room left for the lines.
   * @param {number} bottom
   */
  drawBars(bottom) {
    const { time } = this;
    const lanes = this.lanesBetween(time.begin, time.end);
    const leaderLanes = lanes.filter(([bar]) => bar.leader);
    const faultLanes = lanes.filter(([bar]) => !bar.leader);
    const wantsWrap = faultLanes.length === 1 && time.width < NARROW_PX;
    const { edges, top, faultRows } = shareHeight(
      leaderLanes.length,
      wantsWrap ? 2 : faultLanes.length,
      this.size.height,
    );
    const floor = bottom - faultRows * ROW_PX;
    const rowsPerLane = wantsWrap ? faultRows : 1;
    const opacity = 0.2 / Math.max(2, faultLanes.length); // as in commit_bars.py
    reconcile(
      this.leaders,
      placeBars(leaderLanes, time.x),
      (bar) => bar.key,
      () => svg("g", {}, svg("rect", { rx: 2 }), svg("text")),
      (node, { left, width, text, term, row }) => {
        const height = edges[row + 1] - edges[row];
        const [box, label] = node.children;
        setAttributes(node, { class: `rl-led ${termClass(term ?? 0)}` });
        setAttributes(box, { x: left, y: edges[row], width, height: height - 1 });
        setAttributes(label, {
          x: left + 2,
          y: edges[row] + 11,
          text: height < LANE_PX ? "" : text,
        });
      },
    );
    reconcile(
      this.faults,
      placeBars(faultLanes, time.x, rowsPerLane > 1).reverse(),
      (bar) => bar.key,
      () =>
        svg("g", {}, svg("rect", { class: "rl-backing" }), svg("rect"), svg("text"), svg("text")),
      (node, { left, width, text, row }) => {
        // A band ends below its own label, which tells overlapping faults apart. The longer bands
        // are drawn first, and pass behind the label's backing.
        const hasRow = row < faultRows;
        const edge = hasRow ? floor + (row + rowsPerLane) * ROW_PX : floor;
        const texts = hasRow ? text.split("\n") : [];
        const [backing, box, ...labels] = node.children;
        const height = Math.max(0, edge - top);
        const backingPx = hasRow && text ? rowsPerLane * ROW_PX : 0;
        setAttributes(backing, { x: left, y: edge - backingPx, width, height: backingPx });
        setAttributes(box, { x: left, y: top, width, height, "fill-opacity": opacity });
        for (const [place, label] of labels.entries()) {
          const y = floor + (row + place + 1) * ROW_PX - 3;
          setAttributes(label, { x: left + width / 2, y, text: texts[place] ?? "" });
        }
      },
    );
    return [top, floor];
  }

  /** @param {number[]} indexes @param {number} bottom */
  drawAxes(indexes, bottom) {
    const { time, y } = this;
    setAttributes(this.grid, {
      d: indexes.map((index) => `M0 ${y(index)}H${time.width}`).join(""),
    });
    reconcile(
      this.indexLabels,
      indexes,
      (index) => index,
      (index) => svg("text", { x: -5 }, withCommas.format(index)),
      (node, index) => setAttributes(node, { y: y(index) + 4 }),
    );
    reconcile(
      this.timeLabels,
      [...time.labels(this.left).entries()],
      ([place]) => place,
      () => svg("text"),
      (node, [, label]) => setAttributes(node, { ...label, y: bottom + 12 }),
    );
  }

  /**
   * Draws the hovered line on top, then the leader's, then the others.
   * @param {CommitLineState[]} lines
   * @param {number} end
   * @param {(index: number) => number} y
   */
  drawLines(lines, end, y) {
    const { leader } = this;
    const onTop = [leader, this.hoveredServer];
    // Other servers get the rank -1, so their lines are drawn first.
    const rank = (/** @type {CommitLineState} */ line) => onTop.lastIndexOf(line.server);
    reconcile(
      this.lines,
      [...lines].sort((a, b) => rank(a) - rank(b)),
      (line) => line.server,
      (line) => svg("path", { class: "rl-commit-line", "data-line": line.server }),
      (node, { server, commits }) =>
        setAttributes(node, {
          d: stepPath(commits, end, this.time.x, y),
          "data-leads": server === leader,
          "data-pointed": server === this.hoveredServer,
        }),
    );
  }

  /** @param {CommitLineState[]} lines @param {(index: number) => number} y */
  drawRestarts(lines, y) {
    const marks = lines.flatMap(({ restarts }, place) =>
      restarts.map(([at, index]) => ({ place, at, index })),
    );
    reconcile(
      this.restarts,
      marks,
      ({ place, at }) => `${place} ${at}`,
      () => svg("circle", { class: "rl-restart", r: 3 }),
      (node, { at, index }) => setAttributes(node, { cx: this.time.x(at), cy: y(index) }),
    );
    const servers = lines.filter((line) => line.restarts.length).map((line) => line.server);
    setAttributes(this.legend, { text: marks.length ? COMMIT_PLOT.restarts(servers) : "" });
  }

  /** Draws a dot and a label where lines end. @param {Label[]} labels */
  drawEnds(labels) {
    const { width } = this.time;
    setAttributes(this.labels, { transform: `translate(${width + 7} 0)` });
    // Without a leader this is undefined, since no server has the name "".
    const leaderCommitIndex = this.state.commits[this.leader ?? ""];
    reconcile(
      this.ends,
      [...labels.filter(({ row }) => row === 0).entries()],
      ([place]) => place,
      () => svg("circle", { class: "rl-line-end", r: 2.5 }),
      (node, [, { index }]) =>
        setAttributes(node, {
          cx: width,
          cy: this.y(index),
          "data-leads": index === leaderCommitIndex,
        }),
    );
    const makeNumber = () => svg("tspan", { class: "rl-commit-number" });
    const makeName = (/** @type {string} */ server) =>
      svg("tspan", { "data-line": server }, ` ${server}`);
    reconcile(
      this.labels,
      [...labels.entries()],
      ([place, { servers }]) => servers.join() || place,
      ([, { servers }]) => svg("text", {}, makeNumber(), ...servers.map(makeName)),
      (node, [, { index, servers, row, y }]) => {
        const [numberNode, ...nameNodes] = node.children;
        setAttributes(numberNode, { text: row === 0 ? String(index) : "" });
        setAttributes(node, { y: y + 4, "data-leads": index === leaderCommitIndex });
        for (const [place, server] of servers.entries())
          setAttributes(nameNodes[place], { "data-pointed": server === this.hoveredServer });
      },
    );
  }

  /** @param {string | undefined} server */
  hover(server) {
    if (server === this.hoveredServer) return;
    this.hoveredServer = server;
    this.draw();
  }

  /** The server whose name or line is under the pointer, or near it. @param {MouseEvent} event */
  serverAt(event) {
    const labelServer = /** @type {SVGElement} */ (event.target).dataset.line;
    if (labelServer) return labelServer;
    const ms = this.momentOf(event);
    const y = (event.clientY - this.track.getBoundingClientRect().top) / this.scale;
    const isNear = (/** @type {Step} */ [, index]) =>
      index !== null && Math.abs(this.y(index) - y) < NEAR_PX;
    return this.drawing.lines.find(({ commits }) => stepsBetween(commits, ms, ms).some(isNear))
      ?.server;
  }

  /** @param {MouseEvent} event */
  momentOf(event) {
    const x = (event.clientX - this.track.getBoundingClientRect().left) / this.scale - this.left;
    return this.time.ms(x);
  }

  /** @param {number} ms */
  showTitle(ms) {
    const commits = this.drawing.lines.flatMap(({ server, commits }) =>
      stepsBetween(commits, ms, ms).map(([, index]) => [server, index ?? COMMIT_PLOT.gap]),
    );
    const bars = this.lanesBetween(ms, ms).map(([bar]) => bar.title);
    const notes = this.time.cuts.length ? [COMMIT_PLOT.cut] : [];
    setAttributes(this.track, {
      title: [clockText(ms), commitsText(commits), ...bars, ...notes, COMMIT_PLOT.click].join("\n"),
    });
  }

  stop() {
    this.resizeObserver.disconnect();
  }
}

/** @param {(string | number)[][]} commits Servers with their commit indexes. */
function commitsText(commits) {
  return commits.map(([server, index]) => `${server}: ${index}`).join(", ");
}

export default defineView("commit", (root, send, model) => new CommitPlot(root, send, model));
