// The commit plot: a step line for each server's commit index, below bars for leaders and faults.
// A click goes to that moment. Lengths are pixels at a font size of FONT_PX, and grow with it.

import {
  clockText,
  html,
  reconcile,
  setAttributes,
  setChildren,
  svg,
  termClass,
} from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { APPLIED, COMMIT_PLOT } from "../../text/views.js";
import { roomFor, roundNumbers, TimeWindow } from "../timeline/time_window.js";
import {
  INSET_PX,
  indexRange,
  LETTER_PX,
  placeBars,
  placeLabels,
  ROW_PX,
  stepPath,
  stepsBetween,
} from "./plot_geometry.js";

/** @import { Model, Send } from "../../js/runtime.js" */
/** @import { Label } from "./plot_geometry.js" */

const FONT_PX = 13;
const LABELS_PX = 68; // at the right of the lines, plus the width of an index
const AXIS_PX = 17; // below them
const LANE_PX = 15; // above them
const LEGIBLE_PX = 9; // a lower lane has no labels
const LANES_SHARE = 0.55; // of the height, at most
const MARGIN_PX = 7; // between the outermost lines and the edge
const TICK_PX = 18;
const SHORTEST_MS = 400;
const FOLLOW_SHARE = 0.7; // of the width: where a moment that left the window appears again

class CommitPlot {
  /** @type {CommitPlotState} */
  state;

  /** @param {HTMLElement} root @param {Send} send @param {Model} model */
  constructor(root, send, model) {
    this.model = model;
    this.time = new TimeWindow();
    this.size = { width: 0, height: 0 };
    this.scale = 1;
    this.left = 0; // where time begins, at the right of the indexes
    this.axesKey = ""; // what the axes were drawn for
    this.bars = svg("g");
    this.axes = svg("g");
    this.lines = svg("g");
    this.restarts = svg("g");
    this.title = html("b");
    this.legend = html("small");
    this.later = svg("rect", { class: "rl-later" });
    this.cursor = svg("line", { class: "rl-cursor" });
    this.labels = svg("g", { class: "rl-labels" });
    this.plot = svg(
      "g",
      {},
      this.bars,
      this.axes,
      this.lines,
      this.restarts,
      this.later,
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
        onpointermove: (/** @type {MouseEvent} */ event) => this.showTitle(this.momentOf(event)),
      },
      svg("svg", {}, this.plot),
    );
    root.append(html("div", { class: "rl-heading" }, this.title, this.legend), this.track);
    this.resizes = new ResizeObserver(([{ contentRect }]) => {
      this.scale = Number.parseFloat(getComputedStyle(root).fontSize) / FONT_PX || 1;
      this.size = {
        width: contentRect.width / this.scale,
        height: contentRect.height / this.scale,
      };
      this.draw();
    });
    this.resizes.observe(this.track);
  }

  /** @returns {CommitLinesState} */
  get drawing() {
    return this.model.get("drawing");
  }

  /** The right edge, measured from where time begins. */
  get right() {
    return this.size.width - this.left;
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
    time.follow(state.at_ms, FOLLOW_SHARE, 0);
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
    this.left = 6 + LETTER_PX * high.toLocaleString("en").length;
    time.width = Math.max(1, size.width - 2 * this.left - LABELS_PX);
    setAttributes(this.plot, { transform: `scale(${this.scale}) translate(${this.left} 0)` });
    const top = this.drawBars(end, Math.max(0, LANES_SHARE * bottom));
    const unit = (bottom - top - 2 * MARGIN_PX) / (high - low);
    const y = (/** @type {number} */ index) => bottom - MARGIN_PX - (index - low) * unit;
    this.drawAxes(roundNumbers(low, high, Math.max(1, TICK_PX / unit)), y, bottom);
    this.drawLines(lines, end, y);
    this.drawRestarts(lines, y);
    this.drawMoment(placeLabels(state.commits, y, top + ROW_PX / 2, bottom - ROW_PX / 2), bottom);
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

  /** Returns how much of the room the bars take. @param {number} end @param {number} room */
  drawBars(end, room) {
    const lanes = this.lanesBetween(this.time.begin, end);
    const height = Math.min(LANE_PX, room / (lanes.length || 1));
    const bars = lanes.flatMap((lane, row) =>
      placeBars(lane, end, this.x.bind(this), this.right).map((bar, place) => ({
        ...bar,
        row,
        place,
      })),
    );
    reconcile(
      this.bars,
      bars,
      ({ row, place }) => `${row} ${place}`,
      () => svg("g", {}, svg("rect"), svg("text")),
      (node, { left, width, text, term, row }) => {
        const [box, label] = node.children;
        setAttributes(node, { class: term === null ? "rl-fault" : `rl-led ${termClass(term)}` });
        setAttributes(box, { x: left, y: row * height, width, height: 0.92 * height });
        setAttributes(label, {
          x: left + INSET_PX,
          y: (row + 0.5) * height + 3.4,
          text: height < LEGIBLE_PX ? "" : text,
        });
      },
    );
    return height * (lanes.length || 1);
  }

  /** @param {number[]} indexes @param {(index: number) => number} y @param {number} bottom */
  drawAxes(indexes, y, bottom) {
    const { time } = this;
    const key = `${indexes} ${y(0)} ${y(1)} ${bottom} ${time.begin} ${time.span} ${time.width}`;
    if (key === this.axesKey) return;
    this.axesKey = key;
    const moments = roundNumbers(
      time.begin,
      time.begin + time.span,
      (time.span * 2.5 * TICK_PX) / time.width,
    );
    setChildren(this.axes, [
      ...indexes.flatMap((index) => [
        svg("line", { class: "rl-grid", x1: 0, x2: time.width, y1: y(index), y2: y(index) }),
        svg("text", { x: -5, y: y(index) + 4, "text-anchor": "end" }, index.toLocaleString("en")),
      ]),
      ...moments.flatMap((ms) => [
        svg("line", {
          class: "rl-grid",
          x1: time.x(ms),
          x2: time.x(ms),
          y1: bottom - 3,
          y2: bottom + 2,
        }),
        svg(
          "text",
          { x: time.x(ms), y: bottom + 12, "text-anchor": "middle" },
          ms.toLocaleString("en"),
        ),
      ]),
      svg("text", { x: this.right - 4, y: bottom + 12, "text-anchor": "end" }, "ms"),
    ]);
  }

  /**
   * Where lines agree, the first one covers the others.
   * @param {CommitLineState[]} lines
   * @param {number} end
   * @param {(index: number) => number} y
   */
  drawLines(lines, end, y) {
    reconcile(
      this.lines,
      [...lines].reverse(),
      (line) => line.server,
      (line) => svg("path", { class: `rl-commit-line rl-s${lines.indexOf(line)}` }),
      (node, line) => setAttributes(node, { d: stepPath(line.commits, end, this.x.bind(this), y) }),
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
      ({ place }) => svg("circle", { class: `rl-restart rl-s${place}`, r: 4 }),
      (node, { at, index }) => setAttributes(node, { cx: this.x(at), cy: y(index) }),
    );
    setAttributes(this.legend, { text: marks.length ? COMMIT_PLOT.restart : "" });
  }

  /**
   * The labels stand at the moment shown.
   * @param {Label[]} labels @param {number} bottom
   */
  drawMoment(labels, bottom) {
    const { at_ms, end_ms } = this.state;
    const x = this.x(at_ms);
    setAttributes(this.later, {
      x,
      width: at_ms < end_ms ? Math.max(0, this.right - x) : 0,
      height: Math.max(0, bottom - 3),
    });
    setAttributes(this.cursor, { x1: x, x2: x, y2: at_ms < end_ms ? bottom : 0 });
    setAttributes(this.labels, { transform: `translate(${(x + 5).toFixed(1)} 0)` });
    const rows = labels.flatMap(({ rows, y }) =>
      rows.map((words, row) => ({ words, y: y + 4 + row * ROW_PX })),
    );
    const servers = this.drawing.lines.map((line) => line.server);
    const word = (/** @type {string} */ text) =>
      svg("tspan", { class: servers.includes(text) && `rl-s${servers.indexOf(text)}` }, `${text} `);
    reconcile(
      this.labels,
      rows,
      ({ words }) => words.join(),
      ({ words }) => svg("text", {}, ...words.map(word)),
      (node, { y }) => setAttributes(node, { y }),
    );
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
    const bars = this.lanesBetween(ms, ms).map(([bar]) => bar.parts.join(""));
    setAttributes(this.track, {
      title: [clockText(ms), commitsText(commits), ...bars, COMMIT_PLOT.click].join("\n"),
    });
  }

  stop() {
    this.resizes.disconnect();
  }
}

/** @param {(string | number)[][]} commits Servers with their commit indexes. */
function commitsText(commits) {
  return commits.map(([server, index]) => `${server}: ${index}`).join(", ");
}

export default defineView("commit", (root, send, model) => new CommitPlot(root, send, model));
