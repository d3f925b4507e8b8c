// Measures and cuts texts without making the browser lay out the page. Widths are in pixels at
// the lab's smallest size; --rl-px scales them.

import { html } from "./nodes.js";

const MAX_CACHED_WIDTHS = 2000;

export class TextFitter {
  /** @param {string} family The font's family. @param {number} size */
  constructor(family, size = 12) {
    this.font = `${size}px ${family}`;
    /** @type {Map<string, number>} */
    this.widths = new Map();
    this.context = /** @type {CanvasRenderingContext2D} */ (html("canvas").getContext("2d"));
  }

  /** @param {string} text */
  measure(text, weight = 400) {
    let width = this.widths.get(weight + text);
    if (width === undefined) {
      if (this.widths.size > MAX_CACHED_WIDTHS) this.widths.clear();
      this.context.font = `${weight} ${this.font}`;
      width = Math.ceil(this.context.measureText(text).width);
      this.widths.set(weight + text, width);
    }
    return width;
  }

  /**
   * The text, or as much of its beginning as fits with an ellipsis.
   * @param {string} text @param {number} width
   */
  fit(text, width, weight = 400) {
    return clip(text, (candidate) => this.measure(candidate, weight) <= width);
  }
}

/**
 * The text, cut at its end if it does not fit.
 * @param {string} text @param {(text: string) => boolean} fits
 */
export function clip(text, fits) {
  if (fits(text)) return text;
  const letters = [...text]; // so that no emoji is split
  const cutTo = (/** @type {number} */ length) => `${letters.slice(0, length).join("")}…`;
  // A binary search for the longest beginning that fits.
  let fittingLength = 0;
  let tooLong = letters.length;
  while (tooLong - fittingLength > 1) {
    const middle = Math.floor((fittingLength + tooLong) / 2);
    if (fits(cutTo(middle))) fittingLength = middle;
    else tooLong = middle;
  }
  return `${cutEnd(text, letters.slice(0, fittingLength).join("").length)}…`;
}

/**
 * At most the first `length` characters. Half a number would read as another, so it goes too.
 * @param {string} text @param {number} length
 */
export function cutEnd(text, length) {
  const isWithinNumber = /^\.?\d/.test(text.slice(length, length + 2));
  const beginning = text.slice(0, length);
  return isWithinNumber ? beginning.replace(/(?<=[ [])[-\d.]{1,20}$/, "") : beginning;
}
