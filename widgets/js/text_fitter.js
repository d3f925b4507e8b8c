// Measures and shortens texts without a layout of the page. Widths are in pixels at the lab's
// smallest size; --rl-px scales them.

import { html } from "./nodes.js";
import { differences, shorten } from "./shorten.js";

const MAX_MEASURED = 2000;

export class TextFitter {
  /** @param {string} family The font's family. @param {number} size */
  constructor(family, size = 12) {
    this.font = `${size}px ${family}`;
    /** @type {Map<string, number>} */
    this.widths = new Map();
    /** @type {Map<string, string>} */
    this.shortened = new Map();
    this.context = /** @type {CanvasRenderingContext2D} */ (html("canvas").getContext("2d"));
  }

  /** @param {string} text */
  measure(text, weight = 400) {
    let width = this.widths.get(weight + text);
    if (width === undefined) {
      if (this.widths.size > MAX_MEASURED) this.widths.clear();
      this.context.font = `${weight} ${this.font}`;
      width = Math.ceil(this.context.measureText(text).width);
      this.widths.set(weight + text, width);
    }
    return width;
  }

  /**
   * The text, shortened if it is too wide.
   * @param {string} text @param {number} width
   * @param {string[]} others Texts that are shown with it, from which it must look different.
   */
  fit(text, width, others, weight = 400) {
    if (this.measure(text, weight) <= width) return text;
    const places = differences(text, others);
    const key = `${weight} ${width} ${places} ${text}`;
    let short = this.shortened.get(key);
    if (short === undefined) {
      if (this.shortened.size > MAX_MEASURED) this.shortened.clear();
      short = shorten(text, places, (it) => this.measure(it, weight) <= width);
      this.shortened.set(key, short);
    }
    return short;
  }
}
