// The commit plot: a step line for each server's commit index, below bars for leaders and faults.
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
  setChildren,
  svg,
  termClass,
  unitOf,
} from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { APPLIED, COMMIT_PLOT } from "../../text/views.js";
import { roomFor, roundNumbers, TimeWindow } from "../timeline/time_window.js";
import {
  DIGIT_PX,
  indexRange,
  laneEdges,
  placeBars,
  placeLabels,
  ROW_PX,
  stepPath,
  stepsBetween,
  timeTicks,
} from "./plot_geometry.js";

/** @import { Model, Send } from "../../js/runtime.js" */
/** @import { Label, Step } from "./plot_geometry.js" */

const NAMES_PX = 60; // The width of the servers' names beside a line's end, with the gaps.
const BOLD_DIGIT_PX = 8;
const AXIS_PX = 17; // The height of the time axis, below the lines.
const LANES_SHARE = 0.55; // The lanes of bars take at most this share of the height.
const MARGIN_PX = 7; // The gap between the outermost lines and the edge.
const TICK_PX = 22; // The minimum distance between two grid lines.
const NEAR_PX = 8; // A line is highlighted if the pointer is this close.
const SHORTEST_MS = 400;
// When the moment shown leaves the window, it reappears at this share of the width.
const FOLLOW_SHARE = 0.7;
const withCommas = new Intl.NumberFormat("en");

class CommitPlot {
  /** @type {CommitPlotState} */
  state;

  /** @param {HTMLElement} root @param {Send} send @param {Model} model */
  constructor(root, send, model) {
    this.model = model;
    this.time = new TimeWindow();
    this.size = { width: 0, height: 0 };
    this.scale = 1;
    this.left = 0; // The x at which the time axis begins, right of the index labels.
    this.axesKey = ""; // The inputs from which the axes were last drawn.
    this.y = (/** @type {number} */ index) => index; // The y of a commit index; `draw` sets it.
    /** @type {string | undefined} The server whose line or name is under the pointer. */
    this.hoveredServer = undefined;
    this.tint = svg("path", { class: "rl-fault-tint" });
    this.bars = svg("g");
    this.axes = svg("g");
    this.lines = svg("g");
    this.restarts = svg("g");
    this.title = html("b");
    this.legend = html("small");
    this.futureShade = svg("rect", { class: "rl-later" });
    this.cursor = svg("line", { class: "rl-cursor" });
    this.labels = svg("g", { class: "rl-labels" });
    this.plot = svg(
      "g",
      {},
      this.tint,
      this.bars,
      this.axes,
      this.lines,
      this.restarts,
      this.futureShade,
      this.cursor,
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

  /** The right edge, measured from where time begins. */
  get right() {
    return this.size.width - this.left;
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
    const { time } = this;
    time.span = Math.min(roomFor(Math.max(state.end_ms, SHORTEST_MS)), this.drawing.span_ms);
    if (state.end_ms <= time.span) time.begin = 0;
    const earliestMs = 0; // The window never begins before the run does.
    time.follow(state.at_ms, FOLLOW_SHARE, earliestMs);
    setAttributes(this.track, { "aria-description": commitsText(Object.entries(state.commits)) });
    this.draw();
  }

  draw() {
    const { time, state, size } = this;
    if (!state || !size.width) return;
    const end = Math.min(state.end_ms, time.begin + time.span);
    const lines = this.drawing.lines.map(({ server, commits, restarts }) => ({
      server,
      commits: stepsBetween(commits, time.begin, end),
      restarts: restarts.filter(([at]) => time.begin <= at && at <= end),
    }));
    const [low, high] = indexRange(lines.flatMap((line) => line.commits));
    const bottom = size.height - AXIS_PX;
    this.left = 6 + DIGIT_PX * Math.max(2, withCommas.format(high).length);
    const numberPx = BOLD_DIGIT_PX * Math.max(2, String(high).length);
    time.width = Math.max(1, size.width - this.left - numberPx - NAMES_PX);
    setAttributes(this.plot, { transform: `scale(${this.scale}) translate(${this.left} 0)` });
    const top = this.drawBars(end, bottom);
    const pxPerIndex = Math.max(1, bottom - top - 2 * MARGIN_PX) / (high - low);
    const y = (/** @type {number} */ index) => bottom - MARGIN_PX - (index - low) * pxPerIndex;
    this.y = y;
    this.drawAxes(roundNumbers(low, high, Math.max(1, TICK_PX / pxPerIndex)), y, bottom);
    this.drawLines(lines, end, y);
    this.drawRestarts(lines, y);
    this.drawMoment(placeLabels(state.commits, y, ROW_PX / 2, bottom - ROW_PX / 2), bottom);
  }

  /** @param {number} ms */
  x(ms) {
    return Math.max(0, this.time.x(ms));
  }

  /** The lanes that have bars between two moments. @param {number} begin @param {number} end */
  lanesBetween(begin, end) {
    return this.drawing.lanes
      .map((lane) => lane.filter((bar) => bar.begin_ms <= end && begin < (bar.end_ms ?? Infinity)))
      .filter((lane) => lane.length);
  }

  /**
   * Draws the lanes of bars, and returns the y of their bottom.
   * @param {number} end
   * @param {number} bottom
   */
  drawBars(end, bottom) {
    const lanes = this.lanesBetween(this.time.begin, end);
    const count = Math.max(1, lanes.length); // One lane is reserved even without a leader.
    const edges = laneEdges(count, LANES_SHARE * bottom);
    const bars = lanes.flatMap((lane, row) =>
      placeBars(lane, this.x.bind(this), this.state.at_ms, end).map((bar, place) => ({
        ...bar,
        row,
        place,
      })),
    );
    reconcile(
      this.bars,
      bars,
      ({ row, place }) => `${row} ${place}`,
      () => svg("g", {}, svg("rect", { rx: 2 }), svg("text")),
      (node, { left, width, text, textLeft, term, row }) => {
        const height = edges[row + 1] - edges[row] - 1;
        const [box, label] = node.children;
        setAttributes(node, { class: term === null ? "rl-fault" : `rl-led ${termClass(term)}` });
        setAttributes(box, { x: left, y: edges[row], width, height });
        setAttributes(label, {
          x: textLeft,
          y: edges[row] + 11.5,
          text: height < ROW_PX ? "" : text,
        });
      },
    );
    // Behind the lines, tint the time during which each fault is active.
    const tints = bars
      .filter(({ term }) => term === null)
      .map(({ left, width }) => `M${left} ${edges[count]}h${width}V${bottom - MARGIN_PX}H${left}z`);
    setAttributes(this.tint, { d: tints.join("") });
    return edges[count];
  }

  /** @param {number[]} indexes @param {(index: number) => number} y @param {number} bottom */
  drawAxes(indexes, y, bottom) {
    const { time } = this;
    const key = `${indexes} ${y(0)} ${y(1)} ${bottom} ${time.begin} ${time.span} ${time.width}`;
    if (key === this.axesKey) return;
    this.axesKey = key;
    const last = time.begin + time.span;
    // A time label needs room for the last whole second, such as "12 s", and for decimals or a gap.
    const lastSecondText = secondsText(Math.ceil(last / 1000) * 1000);
    const spareCharacters = 3;
    const labelPx = DIGIT_PX * (lastSecondText.length + spareCharacters);
    // Ticks are at least 100 ms, an eighth of the window, and one label's width apart.
    const minStep = Math.max(100, time.span / 8, (time.span * labelPx) / time.width);
    // Labels are centred, so leave out any that would reach beyond the left edge.
    const moments = timeTicks(time.begin, last, minStep).filter(
      (ms) => (DIGIT_PX * secondsText(ms).length) / 2 <= this.left + time.x(ms),
    );
    setChildren(this.axes, [
      ...indexes.flatMap((index) => [
        svg("line", { class: "rl-grid", x1: 0, x2: time.width, y1: y(index), y2: y(index) }),
        svg("text", { x: -5, y: y(index) + 4, "text-anchor": "end" }, withCommas.format(index)),
      ]),
      ...moments.map((ms) =>
        svg("text", { x: time.x(ms), y: bottom + 11, "text-anchor": "middle" }, secondsText(ms)),
      ),
    ]);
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
          d: stepPath(commits, end, this.x.bind(this), y),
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
      (node, { at, index }) => setAttributes(node, { cx: this.x(at), cy: y(index) }),
    );
    setAttributes(this.legend, { text: marks.length ? COMMIT_PLOT.restart : "" });
  }

  /**
   * Draws the cursor and the labels at the moment shown. A label is a commit index and the servers
   * that have it, such as "7 S1 S2 S3", and may take several rows. Only its first row has the
   * index. The other rows are indented, so that they don't look like further values.
   * @param {Label[]} labels @param {number} bottom
   */
  drawMoment(labels, bottom) {
    const { at_ms, end_ms } = this.state;
    const x = this.x(at_ms);
    // The cursor, and the shade over what comes later, are shown only while looking at the past.
    const showsPast = at_ms < end_ms;
    setAttributes(this.futureShade, {
      x,
      width: showsPast ? Math.max(0, this.right - x) : 0,
      height: Math.max(0, bottom - 3),
    });
    setAttributes(this.cursor, { x1: x, x2: x, y2: showsPast ? bottom : 0 });
    const highestIndex = labels[0]?.index ?? 0; // The labels are sorted, highest index first.
    const numberPx = BOLD_DIGIT_PX * String(highestIndex).length;
    setAttributes(this.labels, { transform: `translate(${(x + 8 + numberPx).toFixed(1)} 0)` });
    // Without a leader this is undefined, since no server has the name "".
    const leaderCommitIndex = this.state.commits[this.leader ?? ""];
    const makeNumber = () => svg("tspan", { class: "rl-commit-number", x: -5 });
    // A row's first name starts at x = 0. The others have no x, so each follows the one before.
    const makeName = (/** @type {string} */ server, /** @type {number} */ place) =>
      svg("tspan", { "data-line": server, x: place === 0 ? 0 : null }, `${server} `);
    reconcile(
      this.labels,
      labels,
      ({ servers }) => servers.join(),
      ({ servers }) => svg("text", {}, makeNumber(), ...servers.map(makeName)),
      (node, { index, servers, row, y }) => {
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
    return Math.min(this.state.end_ms, this.time.ms(Math.max(0, x)));
  }

  /** @param {number} ms */
  showTitle(ms) {
    const commits = this.drawing.lines.flatMap(({ server, commits }) =>
      stepsBetween(commits, ms, ms).map(([, index]) => [server, index ?? COMMIT_PLOT.gap]),
    );
    const bars = this.lanesBetween(ms, ms).map(([bar]) => bar.labels[0]);
    setAttributes(this.track, {
      title: [clockText(ms), commitsText(commits), ...bars, COMMIT_PLOT.click].join("\n"),
    });
  }

  stop() {
    this.resizeObserver.disconnect();
  }
}

/** @param {number} ms */
function secondsText(ms) {
  return `${ms / 1000} s`;
}

/** @param {(string | number)[][]} commits Servers with their commit indexes. */
function commitsText(commits) {
  return commits.map(([server, index]) => `${server}: ${index}`).join(", ");
}

export default defineView("commit", (root, send, model) => new CommitPlot(root, send, model));
