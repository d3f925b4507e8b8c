// The clock that moves the messages. Between two states from the kernel it keeps running, slightly
// behind the latest state.
//
// `shown_ms` and `now_ms` are simulated time, and `speed` is simulated time per real time. The
// parameter `now`, the lag and the constants are real time.

// The lag is the time between two states, which is longer in a slow browser (play/schedule.py).
const MIN_LAG_MS = 100;
const MAX_LAG_MS = 500;
const LAG_SMOOTHING = 0.3;
// A state that is further ahead than this, in real time, counts as a jump.
const MAX_LEAP_MS = 2000;
// After a longer pause of the animation, the clock advances by only one frame.
const MAX_FRAME_GAP_MS = 250;
const FRAME_MS = 16;
// Roughly how long the clock takes to correct its drift.
const CORRECTION_MS = 160;

/** @typedef {Pick<RingState, "now_ms" | "speed" | "playing" | "discontinuity">} ClockState */

/**
 * Makes a clock that gives the simulated time for each animation frame. Small corrections hide the
 * uneven arrival of states. After a jump in time, the clock starts over.
 */
export function makeClock() {
  /** @type {ClockState | null} */
  let latestState = null;
  let shown_ms = 0;
  let stateArrivedAt = 0;
  let lastTickAt = 0;
  let lag = MIN_LAG_MS;

  /**
   * Takes a new state, and returns whether time has jumped.
   * @param {ClockState} state
   * @param {number} now
   */
  function absorb(state, now) {
    const isLeap = state.now_ms > shown_ms + Math.max(MAX_LEAP_MS * state.speed, 1);
    const hasJumped =
      latestState !== null &&
      (state.discontinuity !== latestState.discontinuity ||
        state.now_ms < latestState.now_ms ||
        isLeap);
    if (latestState === null || hasJumped) shown_ms = state.now_ms;
    if (latestState?.playing) {
      const gap = Math.min(now - stateArrivedAt, MAX_LAG_MS);
      lag = Math.max(MIN_LAG_MS, lag + (gap - lag) * LAG_SMOOTHING);
    }
    latestState = state;
    stateArrivedAt = now;
    return hasJumped;
  }

  /** The simulated time to show in this frame. @param {number} now */
  function tick(now) {
    if (latestState === null) return 0;
    const elapsed = now - lastTickAt < MAX_FRAME_GAP_MS ? now - lastTickAt : FRAME_MS;
    lastTickAt = now;
    // While playing, aim for the time that the kernel had reached `lag` ago. If no new state comes,
    // stop at most `lag` beyond the latest one.
    const goal = latestState.playing
      ? latestState.now_ms + latestState.speed * Math.min(now - stateArrivedAt - lag, lag)
      : latestState.now_ms;
    if (latestState.playing) shown_ms += latestState.speed * elapsed;
    shown_ms += (goal - shown_ms) * Math.min(1, elapsed / CORRECTION_MS);
    if (!latestState.playing && Math.abs(goal - shown_ms) < 0.01) shown_ms = goal;
    return shown_ms;
  }

  function isSettled() {
    return latestState !== null && !latestState.playing && shown_ms === latestState.now_ms;
  }

  /** Shows the latest state's time at once. */
  function catchUp() {
    if (latestState !== null) shown_ms = latestState.now_ms;
  }

  return { absorb, tick, isSettled, catchUp, shown: () => shown_ms };
}
