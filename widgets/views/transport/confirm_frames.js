// Tells the kernel that a browser shows the lab, and up to which frame. A tab that is closed says
// nothing, and then time must stop. A slow browser confirms late, and then the kernel sends fewer
// frames.

import { isOpenInPage } from "../../js/runtime.js";

/** @import { Model } from "../../js/runtime.js" */

const INTERVAL_MS = 2000;
const INTERVAL_FRAMES = 3;

/**
 * Returns what to call with each frame. It needs no timer: browsers slow down those of tabs in the
 * background.
 * @param {Model} model @param {HTMLElement} root
 */
export function confirmFrames(model, root) {
  let confirmedAt = Number.NEGATIVE_INFINITY;
  let confirmed = 0;
  return (/** @type {number} */ frame) => {
    const now = performance.now();
    if (
      (now - confirmedAt < INTERVAL_MS && frame - confirmed < INTERVAL_FRAMES) ||
      !isOpenInPage(root)
    )
      return;
    [confirmedAt, confirmed] = [now, frame];
    model.send({ type: "ConfirmFrame", frame });
  };
}
