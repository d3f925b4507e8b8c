// Measures and shortens texts without a layout of the page. Widths are in pixels at the lab's
// smallest size; --rl-px scales them.

import { html } from "./nodes.js";

const MAX_MEASURED = 2000;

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
      if (this.widths.size > MAX_MEASURED) this.widths.clear();
      this.context.font = `${weight} ${this.font}`;
      width = Math.ceil(this.context.measureText(text).width);
      this.widths.set(weight + text, width);
    }
    return width;
  }

  /** The text, cut at its end if it is too wide. @param {string} text @param {number} width */
  fit(text, width, weight = 400) {
    if (this.measure(text, weight) <= width) return text;
    const letters = [...text];
    const cut = (/** @type {number} */ count) => `${letters.slice(0, count).join("")}…`;
    let fitting = 0;
    let tooMany = letters.length;
    while (tooMany - fitting > 1) {
      const middle = (fitting + tooMany) >> 1;
      if (this.measure(cut(middle), weight) <= width) fitting = middle;
      else tooMany = middle;
    }
    return cut(fitting);
  }
}
