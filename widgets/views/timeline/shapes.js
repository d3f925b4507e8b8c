// Draws the shapes of drawing.py as SVG.
//
// A bar is a span of time, and a point is a single moment. A bar's `end_ms` is null while it lasts.
// Its `labels` are alternatives, of which the first that fits is shown. A label may reach
// `overhang_ms` beyond the bar's end, or any distance if that is null.

import { svg, termClass } from "../../js/nodes.js";

/** @import { TimeWindow } from "./time_window.js" */

/**
 * @typedef {[look: string, begin_ms: number, end_ms: number | null, top: number, height: number,
 *   title: string, labels: string[], term: number, overhang_ms: number | null]} Bar
 */
/** @typedef {[look: string, glyph: string, at_ms: number, y: number, title: string]} Point */
/**
 * @typedef {{
 *   begin_ms: number, height: number, lanes: [string, number][], bars: Bar[], points: Point[],
 *   looks: Record<string, [Record<string, string>, string]>, glyphs: Record<string, string>,
 * }} Drawing Each of the `looks` is a shape's attributes and the colour of its text.
 */

/** @typedef {{ unit: number, stretch: number }} Fit The scale of text, and that of heights. */

// These bars begin with a mark, and their labels follow it.
const MARKED_LOOKS = ["crashed", "paused"];
const LETTER_PX = 6.8;
const NARROW_LETTERS = /[ il·.,|]/g;

/** An estimate for a wide font, in which narrow letters count half. @param {string} text */
function widthOf(text) {
  return (text.length - (text.match(NARROW_LETTERS)?.length ?? 0) / 2) * LETTER_PX;
}

/**
 * @param {TimeWindow} time
 * @param {Drawing} drawing
 * @param {Fit} fit
 * @param {number} endX Where the run ends, in pixels.
 * @param {Bar} bar
 */
function drawBar(time, drawing, { unit, stretch }, endX, bar) {
  const [look, begin, end, top, height, title, labels, term, overhang] = bar;
  // Clip the bar just outside the window, so that its rounded corners are hidden there.
  const radius = 3 * unit;
  const left = Math.max(time.x(begin), -radius);
  const right = Math.min(end === null ? Infinity : time.x(end), time.width + radius);
  if (right < 0 || left > time.width) return [];
  const [shape, ink] = drawing.looks[look];
  const width = Math.max(right - left, 1);
  const box = svg("rect", {
    ...shape,
    class: termClass(term),
    x: left,
    y: top * stretch,
    width,
    height: height * stretch,
    rx: radius,
    "data-title": title,
  });
  const x = Math.max(left, 0) + (MARKED_LOOKS.includes(look) ? 8 : 4) * unit;
  const maxLabelX = end === null || overhang === null ? Infinity : time.x(end + overhang);
  const limit = Math.min(maxLabelX, time.width + 2, endX);
  const label = labels.find((text) => x + (widthOf(text) + 2) * unit < limit);
  if (label === undefined) return [box];
  return [
    box,
    svg(
      "text",
      { x, y: (top + height / 2) * stretch + 4 * unit, class: termClass(term), fill: ink },
      label,
    ),
  ];
}

/** @param {TimeWindow} time @param {Drawing} drawing @param {Fit} fit @param {Point} point */
function drawPoint(time, { looks, glyphs }, fit, [look, glyph, at, y, title]) {
  if (!time.shows(at)) return [];
  return [
    svg("path", {
      ...looks[look][0],
      d: glyphs[glyph],
      transform: `translate(${time.x(at)} ${y * fit.stretch}) scale(${fit.unit})`,
      "data-title": title,
    }),
  ];
}

/**
 * @param {TimeWindow} time
 * @param {Drawing} drawing
 * @param {Fit} fit
 * @param {number} endX Where the run ends, in pixels.
 */
export function drawShapes(time, drawing, fit, endX) {
  return [
    ...drawing.bars.flatMap((bar) => drawBar(time, drawing, fit, endX, bar)),
    ...drawing.points.flatMap((point) => drawPoint(time, drawing, fit, point)),
  ];
}

/**
 * The labels of the time axis, except those that would reach beyond its ends.
 * @param {TimeWindow} time @param {number} y @param {number} unit
 */
export function drawTicks(time, y, unit) {
  return time.ticks(unit).flatMap((ms) => {
    const text = `${ms.toLocaleString("en")} ms`;
    const halfWidth = (widthOf(text) * unit) / 2 + unit;
    // Labels are centred, so move that of 0 ms to the right to keep it in view.
    const x = ms === 0 ? halfWidth + unit : time.x(ms);
    if (x < halfWidth || x > time.width - halfWidth) return [];
    return [svg("text", { x, y, "text-anchor": "middle", class: "rl-timeline-tick" }, text)];
  });
}
