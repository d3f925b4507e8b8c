// The commit plot: a step line for each server's commit index, the end of its log dotted, its
// restarts as rings, and faults shaded. A click goes to that moment.

import { clockText, html, reconcile, setAttributes, svg } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { APPLIED, COMMIT_PLOT } from "../../text/views.js";
import { roomFor, roundNumbers, TimeWindow } from "../timeline/time_window.js";
import {
  indexRange,
  LETTER_PX,
  placeFaultLabels,
  placeLabels,
  ROW_PX,
  stepPath,
  stepsBetween,
} from "./plot_geometry.js";

/** @import { Model, Send } from "../../js/runtime.js" */
/** @import { Label, Step } from "./plot_geometry.js" */

const LABELS_PX = 66; // at the right of the lines
const AXIS_PX = 17; // below them
const FAULTS_PX = 13; // above them
const MARGIN_PX = 7; // between the outermost lines and the edge
const TICK_PX = 26;
const APART_PX = 1.5; // between the lines of servers with the same index, so that all are visible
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
    this.left = 0; // where time begins, at the right of the indexes
    this.axesKey = ""; // what the axes were drawn for
    this.shades = svg("g");
    this.axes = svg("g");
    this.lines = svg("g");
    this.restarts = svg("g");
    this.title = html("b");
    this.legend = html("small");
    this.later = svg("rect", { class: "rl-later", y: FAULTS_PX });
    this.cursor = svg("line", { class: "rl-cursor", y1: FAULTS_PX });
    this.labels = svg("g", { class: "rl-labels" });
    this.plot = svg(
      "g",
      {},
      this.shades,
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
      this.size = contentRect;
      this.draw();
    });
    this.resizes.observe(this.track);
  }

  /** @returns {CommitLinesState} */
  get drawing() {
    return this.model.get("drawing");
  }

  /** @param {CommitPlotState} state */
  update(state) {
    this.state = state;
    const title = this.drawing.is_opaque ? APPLIED.plot : COMMIT_PLOT.title;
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
    const lines = this.drawing.lines.map(({ server, commits, log_ends, restarts }) => ({
      server,
      commits: stepsBetween(commits, time.begin, end),
      log_ends: stepsBetween(log_ends, time.begin, end),
      restarts: restarts.filter(([at]) => time.begin <= at && at <= end),
    }));
    const [low, high] = indexRange(lines.flatMap((line) => [...line.commits, ...line.log_ends]));
    const bottom = size.height - AXIS_PX;
    const unit = (bottom - FAULTS_PX - 2 * MARGIN_PX) / (high - low);
    const y = (/** @type {number} */ index) => bottom - MARGIN_PX - (index - low) * unit;
    this.left = 6 + LETTER_PX * high.toLocaleString("en").length;
    time.width = Math.max(1, size.width - this.left - LABELS_PX);
    setAttributes(this.plot, { transform: `translate(${this.left} 0)` });
    this.drawFaults(end, bottom);
    this.drawAxes(roundNumbers(low, high, Math.max(1, TICK_PX / unit)), y, bottom);
    this.drawLines(lines, end, y, Math.min(APART_PX, unit / (2 * lines.length)));
    this.drawRestarts(lines, y);
    this.drawMoment(
      end,
      placeLabels(state.commits, y, FAULTS_PX + ROW_PX / 2, bottom - ROW_PX / 2),
      bottom,
    );
  }

  /** @param {number} ms */
  x(ms) {
    return Math.max(0, this.time.x(ms));
  }

  /** @param {number} end @param {number} bottom */
  drawFaults(end, bottom) {
    const faults = this.drawing.faults.filter(
      (fault) => fault.begin_ms <= end && (fault.end_ms ?? end) >= this.time.begin,
    );
    const labels = placeFaultLabels(
      faults.map((fault) => ({
        x: this.x(fault.begin_ms),
        wordings: [fault.label, ...fault.shorter],
      })),
      this.time.width + LABELS_PX,
    );
    reconcile(
      this.shades,
      faults,
      (fault) => `${fault.begin_ms} ${fault.label}`,
      () =>
        svg(
          "g",
          {},
          svg("rect", { class: "rl-fault", y: 0 }),
          svg("text", { class: "rl-fault-label" }),
        ),
      ({ children: [shade, name] }, fault) => {
        const { begin_ms, end_ms } = fault;
        const x = this.x(begin_ms);
        setAttributes(shade, {
          x,
          width: Math.max(1.5, this.x(Math.min(end_ms ?? end, end)) - x),
          height: bottom,
        });
        const { text, row } = labels[faults.indexOf(fault)];
        setAttributes(name, { x: x + 1, y: 10 + row * ROW_PX, text });
      },
    );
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
      (time.span * 2 * TICK_PX) / time.width,
    );
    this.axes.replaceChildren(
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
      svg("text", { x: time.width + LABELS_PX - 4, y: bottom + 12, "text-anchor": "end" }, "ms"),
    );
  }

  /**
   * The solid line covers the dotted one where both are equal.
   * @param {CommitLineState[]} lines
   * @param {number} end
   * @param {(index: number) => number} y
   * @param {number} apart
   */
  drawLines(lines, end, y, apart) {
    const paths = () => [
      svg("path", { class: "rl-log-end" }),
      svg("path", { class: "rl-commit-line" }),
    ];
    reconcile(
      this.lines,
      lines,
      (line) => line.server,
      (line) =>
        svg("g", { class: `rl-s${lines.indexOf(line)}`, "data-line": line.server }, ...paths()),
      ({ children }, line) => {
        const shift = (lines.indexOf(line) - (lines.length - 1) / 2) * apart;
        const [across, up] = [this.x.bind(this), (/** @type {number} */ index) => y(index) + shift];
        setAttributes(children[0], { d: stepPath(line.log_ends, end, across, up) });
        setAttributes(children[1], { d: stepPath(line.commits, end, across, up) });
      },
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
    const { legend, restart } = COMMIT_PLOT;
    const parts = [!this.drawing.is_opaque && legend, marks.length > 0 && restart];
    setAttributes(this.legend, { text: parts.filter(Boolean).join(" · ") });
  }

  /**
   * The labels stand at the moment shown.
   * @param {number} end @param {Label[]} labels @param {number} bottom
   */
  drawMoment(end, labels, bottom) {
    const { at_ms, end_ms } = this.state;
    const x = this.x(at_ms);
    setAttributes(this.later, {
      x,
      width: at_ms < end_ms ? this.x(end) - x + 1 : 0,
      height: bottom - 3 - FAULTS_PX,
    });
    setAttributes(this.cursor, { x1: x, x2: x, y2: at_ms < end_ms ? bottom : FAULTS_PX });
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
    const x = event.clientX - this.track.getBoundingClientRect().left - this.left;
    return Math.min(this.state.end_ms, this.time.ms(Math.max(0, x)));
  }

  /** @param {number} ms */
  showTitle(ms) {
    const { lines, faults } = this.drawing;
    const indexIn = (/** @type {Step[]} */ steps) => stepsBetween(steps, ms, ms).at(-1)?.[1];
    const commits = lines.flatMap(({ server, commits, log_ends }) => {
      const { restarted } = this.drawing.is_opaque ? APPLIED : COMMIT_PLOT;
      const gap = indexIn(log_ends) === null ? "down" : restarted;
      return stepsBetween(commits, ms, ms).map(([, index]) => [server, index ?? gap]);
    });
    const wrong = faults
      .filter((fault) => fault.begin_ms <= ms && ms <= (fault.end_ms ?? ms))
      .map((fault) => `${fault.shorter.at(-1)} ${fault.label}`);
    setAttributes(this.track, {
      title: [clockText(ms), commitsText(commits), ...wrong, COMMIT_PLOT.click].join("\n"),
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
