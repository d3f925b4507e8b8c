// Tells the kernel that a browser shows the lab, up to which frame, and how long it takes to draw
// one. A slow browser gets fewer frames.

import { FRAMES_PER_CONFIRMATION } from "../../js/constants.js";
import { isOpenInPage } from "../../js/runtime.js";

/** @import { Model } from "../../js/runtime.js" */

const INTERVAL_MS = 2000;
const TIMED_FRAMES = 5;

/**
 * Returns a function to call with each frame's number. It confirms frames without a timer, because
 * browsers slow down the timers of background tabs.
 * @param {Model} model @param {HTMLElement} root
 */
export function confirmFrames(model, root) {
  let confirmedAt = Number.NEGATIVE_INFINITY;
  let confirmedFrame = 0;
  /** How long the latest frames took, oldest first. */
  const durations = Array(TIMED_FRAMES).fill(0);

  /** Measures from the start of this animation frame until the page has been painted. */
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
    const isDue =
      now - confirmedAt >= INTERVAL_MS || frame - confirmedFrame >= FRAMES_PER_CONFIRMATION;
    if (!isDue || !isOpenInPage(root)) return;
    confirmedAt = now;
    confirmedFrame = frame;
    // Use the median, because one stall does not mean that the browser is slow.
    const sortedDurations = [...durations].sort((a, b) => a - b);
    const draw_ms = sortedDurations[Math.floor(TIMED_FRAMES / 2)];
    model.send({ type: "ConfirmFrame", frame, draw_ms });
  };
}
