// The line that explains the marks of the logs. Its remark says what the list leaves out, and
// spells out a label of the band that has room only for a sign.

import { html, reconcile, setAttributes, setHidden } from "../../js/nodes.js";
import { bandHints } from "./commit_band.js";
import { WORDING } from "./texts.js";

/** @import { LogLayout } from "./log_layout.js" */

/** The room for a sample of a mark, and the room between two parts. The style sheet has both. */
const SAMPLE_PX = 14;
const GAP_PX = 7;
/** The share of the line that the slider takes while the logs scroll. */
const SLIDER_SHARE = 0.3;
/** Full logs keep this much for a remark, or parts of the key would come and go with each one. */
const REMARK_PX = 160;

export class LogKey {
  marks = html("small", { class: "rl-key" });
  omission = html("small", { class: "rl-omission" });
  hint = html("small", { class: "rl-band-hint" });
  line = html("div", {}, this.marks, this.hint, this.omission);

  /** @param {LogLayout} layout @param {string} omission */
  update(layout, omission) {
    const { state, box, text, isScrolling } = layout;
    const widthOf = (/** @type {string} */ words) => words.length && text.measure(words) + GAP_PX;
    let room =
      (isScrolling ? (1 - SLIDER_SHARE) * box.width : box.width + GAP_PX) - widthOf(omission);
    const keptRoom = layout.hasList && !layout.hasRoomAfterLogs ? REMARK_PX - widthOf(omission) : 0;
    const { key, explanation } = WORDING[state.source];
    const parts = [];
    for (const part of key) {
      const { sample, meaning } = partOf(part);
      const width = widthOf(meaning) + (sample ? SAMPLE_PX : 0);
      const isSpeltOut = layout.hasBands && sample === "number";
      if (isSpeltOut || width > room - (parts.length ? Math.max(0, keptRoom) : 0)) continue;
      parts.push(part);
      room -= width;
    }
    setAttributes(this.line, { "data-beside-slider": isScrolling });
    setAttributes(this.marks, { title: explanation, hidden: !parts.length });
    reconcile(this.marks, parts, String, makePart);
    setAttributes(this.omission, { text: omission, hidden: !omission });
    // Each hint is a new element, whose delay starts again. So busy logs show none.
    const hints = bandHints(layout).filter((hint) => widthOf(hint) <= room);
    setHidden(this.hint, !hints.length);
    reconcile(this.hint, hints.slice(0, 1), String, (hint) => html("span", {}, hint));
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
