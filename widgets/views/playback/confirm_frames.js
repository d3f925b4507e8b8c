// Tells the kernel that a browser shows the lab, up to which frame, and how long it takes to draw
// one. A slow browser gets fewer frames.

import { isOpenInPage } from "../../js/runtime.js";

/** @import { Model } from "../../js/runtime.js" */

const INTERVAL_MS = 2000;
const INTERVAL_FRAMES = 3;
const TIMED_FRAMES = 5;

/**
 * Returns what to call with each frame. Confirming needs no timer: browsers slow down those of tabs
 * in the background.
 * @param {Model} model @param {HTMLElement} root
 */
export function confirmFrames(model, root) {
  let confirmedAt = Number.NEGATIVE_INFINITY;
  let confirmed = 0;
  /** How long the latest frames took, oldest first. */
  const durations = Array(TIMED_FRAMES).fill(0);

  /** From the start of this animation frame until the page is painted, when timers run again. */
  function timeFrame() {
    const start = Number(document.timeline.currentTime);
    setTimeout(() => {
      durations.shift();
      durations.push(performance.now() - start);
    });
  }

  return (/** @type {number} */ frame) => {
    if (!document.hidden) timeFrame();
    const now = performance.now();
    const isDue = now - confirmedAt >= INTERVAL_MS || frame - confirmed >= INTERVAL_FRAMES;
    if (!isDue || !isOpenInPage(root)) return;
    confirmedAt = now;
    confirmed = frame;
    // the median, since one stall does not make a browser slow
    const sorted = [...durations].sort((one, other) => one - other);
    model.send({ type: "ConfirmFrame", frame, draw_ms: sorted[Math.floor(TIMED_FRAMES / 2)] });
  };
}
