// Written by `make tidy` from constants.py. Do not edit.

export const COMMIT_TITLE = "Commit index";
export const APPLIED_TITLE = "Last applied";
export const QUIET_MS = 2500.0;
export const SHORTEST_CUT_MS = 1.0;
export const CATCH_UP_MS = 1000.0;
export const FEWEST_INDEXES = 3;
export const TIME_LABEL_GAP_PX = 5;
export const ALL_SERVERS = "all";
export const OTHER_SERVERS = "others";
export const NO_INDEX = "down";
/** @param {{ index: unknown }} fields */
export const AT_LEAST = (fields) => `≥${fields.index}`;
export const MAX_RANGE_END = 999;
export const PADDING_PX = 2;
export const MIN_BAR_PX = 3;
export const SWATCH_PX = 8;
export const CLEARANCE_PX = 12;
/** @type {Record<string, string>} */
export const MARKS = {"leads": "L", "down": "✕"};
/** @type {Record<string, string>} */
export const KINDS = {"link": "link fault", "fault": "fault", "cut": "partition", "down": "down"};
/** @type {Record<string, string>} */
export const BEFORE_BAR = {"leads": "elected", "down": "goes down"};
/** @type {Record<string, string>} */
export const AFTER_BAR = {"leads": "led", "down": "was down", "paused": "was paused", "cut off": "was cut off"};
/** @param {{ words: unknown }} fields */
export const LABEL_BEFORE = (fields) => `${fields.words} ▸`;
/** @param {{ words: unknown }} fields */
export const LABEL_AFTER = (fields) => `◂ ${fields.words}`;
/** @param {{ duration: unknown }} fields */
export const FOR_DURATION = (fields) => `for ${fields.duration}`;
export const TENTHS_FROM_MS = 100;
export const WHOLE_SECONDS_FROM_MS = 10000;
export const LEADER_LEGEND = "colour: leader";
export const OTHERS_LEGEND = "grey: others";
export const RESTART_LEGEND = "○ restart";
/** @param {{ duration: unknown }} fields */
export const CUT_LEGEND = (fields) => `// ${fields.duration} skipped`;
