// The clock of the moving messages. Between two states it runs on by itself, a little behind the
// latest state.

// It lags by the time between two states, which is longer in a slow browser (play/schedule.py).
const MIN_LAG_MS = 100;
const MAX_LAG_MS = 500;
const LAG_SMOOTHING = 0.3;

/** @typedef {Pick<RingState, "now_ms" | "speed" | "playing" | "discontinuity">} ClockState */

/**
 * Simulated time for each frame. Small corrections hide that states arrive unevenly; after a jump
 * in time it starts over.
 */
export function makeClock() {
  /** @type {ClockState | null} */
  let latest = null;
  let shown = 0;
  let arrived = 0;
  let drawn = 0;
  let lag = MIN_LAG_MS;

  /** Whether the state jumped in time. @param {ClockState} state @param {number} now */
  function absorb(state, now) {
    const isLeap = state.now_ms > shown + Math.max(2000 * state.speed, 1);
    const jumped =
      latest !== null &&
      (state.discontinuity !== latest.discontinuity || state.now_ms < latest.now_ms || isLeap);
    if (latest === null || jumped) shown = state.now_ms;
    if (latest?.playing) {
      const gap = Math.min(now - arrived, MAX_LAG_MS);
      lag = Math.max(MIN_LAG_MS, lag + (gap - lag) * LAG_SMOOTHING);
    }
    latest = state;
    arrived = now;
    return jumped;
  }

  /** The simulated time to show in this frame. @param {number} now */
  function tick(now) {
    if (latest === null) return 0;
    // after a pause of the animation: one frame, not the whole pause
    const passed = now - drawn < 250 ? now - drawn : 16;
    drawn = now;
    const goal = latest.playing
      ? latest.now_ms + latest.speed * Math.min(now - arrived - lag, lag)
      : latest.now_ms;
    if (latest.playing) shown += latest.speed * passed;
    shown += (goal - shown) * Math.min(1, passed / 160);
    if (!latest.playing && Math.abs(goal - shown) < 0.01) shown = goal;
    return shown;
  }

  function isSettled() {
    return latest !== null && !latest.playing && shown === latest.now_ms;
  }

  /** Shows the latest state's time at once. */
  function catchUp() {
    if (latest !== null) shown = latest.now_ms;
  }

  return { absorb, tick, isSettled, catchUp, shown: () => shown };
}
