// Draws the shapes of drawing.py as SVG.

import { svg, termClass } from "../../js/nodes.js";

/** @import { TimeWindow } from "./time_window.js" */

/**
 * @typedef {[look: string, begin_ms: number, end_ms: number | null, top: number, height: number,
 *   title: string, labels: string[], term: number]} Bar
 */
/** @typedef {[look: string, glyph: string, at_ms: number, y: number, title: string]} Point */
/**
 * @typedef {{
 *   begin_ms: number, height: number, lanes: [string, number][], bars: Bar[], points: Point[],
 *   looks: Record<string, [Record<string, string>, string]>, glyphs: Record<string, string>,
 * }} Drawing The looks: a shape's attributes, and the colour of its text.
 */

const LETTER_PX = 6.8;

/**
 * @param {TimeWindow} time
 * @param {Drawing} drawing
 * @param {number} now Where the run ends, in pixels.
 * @param {Bar} bar
 */
function drawBar(time, drawing, now, [look, begin, end, top, height, title, labels, term]) {
  const left = Math.max(time.x(begin), -2);
  const right = end === null ? time.width + 2 : Math.min(time.x(end), time.width + 2);
  if (right < 0 || left > time.width) return [];
  const [shape, ink] = drawing.looks[look];
  const width = Math.max(right - left, 1);
  const bar = svg("rect", {
    ...shape,
    class: termClass(term),
    x: left,
    y: top,
    width,
    height,
    "data-title": title,
  });
  const x = Math.max(left, 0) + 6; // beside the mark of a crash
  const label = labels.find((text) => x + text.length * LETTER_PX + 4 < Math.min(right, now));
  if (label === undefined) return [bar];
  return [
    bar,
    svg("text", { x, y: top + height / 2 + 4, class: termClass(term), fill: ink }, label),
  ];
}

/** @param {TimeWindow} time @param {Drawing} drawing @param {Point} point */
function drawPoint(time, { looks, glyphs }, [look, glyph, at, y, title]) {
  if (!time.shows(at)) return [];
  return [
    svg("path", {
      ...looks[look][0],
      d: glyphs[glyph],
      transform: `translate(${time.x(at)} ${y})`,
      "data-title": title,
    }),
  ];
}

/**
 * @param {TimeWindow} time
 * @param {Drawing} drawing
 * @param {number} now Where the run ends, in pixels.
 */
export function drawShapes(time, drawing, now) {
  return [
    ...drawing.bars.flatMap((bar) => drawBar(time, drawing, now, bar)),
    ...drawing.points.flatMap((point) => drawPoint(time, drawing, point)),
  ];
}

/** The labels of the time axis. @param {TimeWindow} time @param {number} y */
export function drawTicks(time, y) {
  return time.ticks().map((ms) => {
    const x = time.x(ms);
    const anchor = x < 30 ? "start" : x > time.width - 30 ? "end" : "middle";
    return svg(
      "text",
      { x, y, "text-anchor": anchor, class: "rl-timeline-tick" },
      `${ms.toLocaleString("en")} ms`,
    );
  });
}
