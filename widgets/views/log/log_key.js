// The line that explains the marks of the logs. Its remark says what the list leaves out.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { WORDING } from "./texts.js";

/** @import { LogLayout } from "./log_layout.js" */

/** The room for a sample of a mark, and the room between two parts. The style sheet has both. */
const SAMPLE_PX = 14;
const GAP_PX = 6;
/** The share of the line that the slider takes while the logs scroll. */
const SLIDER_SHARE = 0.3;
/** Full logs keep this much for a remark, or parts of the key would come and go with each one. */
const REMARK_PX = 160;
/** The first word of each part of the key, and the cells with that mark. The most obscure is first. */
const MARKS = {
  "●": "[data-counted]",
  "*": "[data-unsynced]",
  dashed: ".rl-open",
  bar: "[data-commit]",
  number: "[data-index]",
};

export class LogKey {
  marks = html("small", { class: "rl-key" });
  omission = html("small", { class: "rl-omission" });
  line = html("div", {}, this.marks, this.omission);

  /** @param {Element} rows The element that holds the cells. */
  constructor(rows) {
    this.rows = rows;
  }

  /** @param {LogLayout} layout @param {string} omission */
  update(layout, omission) {
    const { state, box, text, isScrolling } = layout;
    const widthOf = (/** @type {string} */ words) => words.length && text.measure(words) + GAP_PX;
    let room =
      (isScrolling ? (1 - SLIDER_SHARE) * box.width : box.width + GAP_PX) - widthOf(omission);
    const isFull = layout.hasList && !layout.hasRoomAfterLogs;
    const keptRoom = isFull && !state.is_paused ? REMARK_PX - widthOf(omission) : 0;
    const { key, explanation } = WORDING[state.source];
    /** @type {string[]} */
    const parts = [];
    // In motion, the marks come and go too fast for the key to follow them.
    for (const part of state.is_paused ? this.partsInView(key) : key) {
      const { sample, meaning } = partOf(part);
      const width = widthOf(meaning) + (sample ? SAMPLE_PX : 0);
      const isSpeltOut = layout.hasBands && sample === "number";
      if (isSpeltOut || width > room - (parts.length ? Math.max(0, keptRoom) : 0)) continue;
      parts.push(part);
      room -= width;
    }
    setAttributes(this.line, { "data-beside-slider": isScrolling });
    setAttributes(this.marks, { title: explanation, hidden: !parts.length });
    const shownParts = key
      .filter((part) => parts.includes(part))
      .map((part) => (layout.hasTicks ? part.replace("●", "✓") : part));
    reconcile(this.marks, shownParts, String, makePart);
    setAttributes(this.omission, { text: omission, hidden: !omission });
  }

  /** The parts whose marks some cell has, and those that are not marks. @param {string[]} key */
  partsInView(key) {
    const markOf = (/** @type {string} */ part) => part.split(/[: ]/)[0];
    const marks = Object.entries(MARKS).filter(([, cells]) => this.rows.querySelector(cells));
    const inView = marks.flatMap(([mark]) => key.filter((part) => markOf(part) === mark));
    return [...inView, ...key.filter((part) => !(markOf(part) in MARKS))];
  }
}

/** A part such as "bar: commit index" shows a sample for its first word. @param {string} part */
function partOf(part) {
  const [, sample = "", meaning = part] = part.match(/^(number|bar|dashed): (.*)/) ?? [];
  return { sample, meaning };
}

/** @param {string} part */
function makePart(part) {
  const { sample, meaning } = partOf(part);
  return html("span", { "data-sample": sample || null }, meaning);
}
