// The texts of the commit plot.
//
// A list holds wordings from longest to shortest, and the view shows the first one that fits.

import {
  AFTER_BAR,
  ALL_SERVERS,
  APPLIED_TITLE,
  AT_LEAST,
  BEFORE_BAR,
  COMMIT_TITLE,
  CUT_LEGEND,
  FOR_DURATION,
  LABEL_AFTER,
  LABEL_BEFORE,
  LEADER_LEGEND,
  MAX_RANGE_END,
  NO_INDEX,
  OTHER_SERVERS,
  OTHERS_LEGEND,
  RESTART_LEGEND,
  TENTHS_FROM_MS,
  WHOLE_SECONDS_FROM_MS,
} from "./constants.js";

/** A duration with about two digits. @param {number} ms */
function durationText(ms) {
  if (ms < TENTHS_FROM_MS) return `${Math.round(ms)} ms`;
  return `${(ms / 1000).toFixed(ms < WHOLE_SECONDS_FROM_MS ? 1 : 0)} s`;
}

export const COMMIT_PLOT = {
  title: COMMIT_TITLE,
  /** The title if the servers do not report their commit indexes. */
  appliedTitle: APPLIED_TITLE,
  /** @param {number} skippedMs @param {boolean} hasRestarts */
  legends(skippedMs, hasRestarts) {
    const notes = skippedMs ? [CUT_LEGEND({ duration: durationText(skippedMs) })] : [];
    if (hasRestarts) notes.push(RESTART_LEGEND);
    const colours = notes.length ? [LEADER_LEGEND] : [LEADER_LEGEND, OTHERS_LEGEND];
    const essentials = notes.length ? notes : colours.slice(0, 1);
    const wordings = [[...colours, ...notes], essentials, notes.slice(0, 1)];
    return wordings.map((parts) => parts.join(" · "));
  },
  /** @param {string} label @param {number} ms */
  withDuration: (label, ms) => [
    `${label} ${FOR_DURATION({ duration: durationText(ms) })}`,
    `${label} ${durationText(ms)}`,
    label,
  ],
  beforeBar: (/** @type {string} */ label) => LABEL_BEFORE({ words: BEFORE_BAR[label] ?? label }),
  afterBar: (/** @type {string} */ label) => LABEL_AFTER({ words: AFTER_BAR[label] ?? label }),
  atLeast: (/** @type {number} */ index) => AT_LEAST({ index }),
  /** The commit indexes of some running servers. @param {number[]} indexes @returns {string} */
  range(indexes) {
    if (!indexes.length) return COMMIT_PLOT.gap;
    const low = Math.min(...indexes);
    const high = Math.max(...indexes);
    if (low === high) return String(low);
    return high <= MAX_RANGE_END ? `${low}–${high}` : COMMIT_PLOT.atLeast(low);
  },
  /** @param {string[]} servers */
  laneName: (servers) => (servers.length > 1 ? `${servers.join(" ")}:` : servers[0]),
  /** @param {string[]} servers */
  hiddenLanes: (servers) => `no room for ${servers.join(" ")}`,
  all: ALL_SERVERS,
  others: OTHER_SERVERS,
  cut: "At //, the axis skips time in which this plot did not change.",
  gap: NO_INDEX,
  wholeRun: "Whole run",
  click: "Click to go to this moment.",
};
