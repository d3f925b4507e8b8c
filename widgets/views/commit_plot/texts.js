// The texts of the commit plot.
//
// A list holds wordings from longest to shortest, and the view shows the first one that fits.

/** A duration with about two digits. @param {number} ms */
function durationText(ms) {
  if (ms < 100) return `${Math.round(ms)} ms`;
  return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
}

// A label beside its bar stands at a time at which the state does not hold.
/** @type {Record<string, string>} */
const BEFORE_BAR = { leads: "elected", down: "goes down" };
/** @type {Record<string, string>} */
const AFTER_BAR = {
  leads: "led",
  down: "was down",
  paused: "was paused",
  "cut off": "was cut off",
};

export const COMMIT_PLOT = {
  title: "Commit index",
  /** The title if the servers do not report their commit indexes. */
  appliedTitle: "Last applied",
  /** @param {number} skippedMs @param {boolean} hasRestarts */
  legends(skippedMs, hasRestarts) {
    const notes = skippedMs ? [`// ${durationText(skippedMs)} skipped`] : [];
    if (hasRestarts) notes.push("○ restart");
    const colours = notes.length ? ["colour: leader"] : ["colour: leader", "grey: others"];
    const essentials = notes.length ? notes : colours.slice(0, 1);
    const wordings = [[...colours, ...notes], essentials, notes.slice(0, 1)];
    return wordings.map((parts) => parts.join(" · "));
  },
  /** @param {string} label @param {number} ms */
  withDuration: (label, ms) => [
    `${label} for ${durationText(ms)}`,
    `${label} ${durationText(ms)}`,
    label,
  ],
  beforeBar: (/** @type {string} */ label) => `${BEFORE_BAR[label] ?? label} ▸`,
  afterBar: (/** @type {string} */ label) => `◂ ${AFTER_BAR[label] ?? label}`,
  /** For bars of one kind whose labels differ. @type {Record<string, string>} */
  kinds: { link: "link fault", fault: "fault", cut: "partition", down: "down" },
  /** For bars that have no room for a word, as in the ring. @type {Record<string, string>} */
  marks: { leads: "L", down: "✕" },
  atLeast: (/** @type {number} */ index) => `≥${index}`,
  /** The commit indexes of some running servers. @param {number[]} indexes @returns {string} */
  range(indexes) {
    if (!indexes.length) return COMMIT_PLOT.gap;
    const low = Math.min(...indexes);
    const high = Math.max(...indexes);
    if (low === high) return String(low);
    return high < 1000 ? `${low}–${high}` : COMMIT_PLOT.atLeast(low);
  },
  /** @param {string[]} servers */
  laneName: (servers) => (servers.length > 1 ? `${servers.join(" ")}:` : servers[0]),
  /** @param {string[]} servers */
  hiddenLanes: (servers) => `no room for ${servers.join(" ")}`,
  all: "all",
  others: "others",
  cut: "At //, the axis skips time in which this plot did not change.",
  gap: "down",
  wholeRun: "Whole run",
  click: "Click to go to this moment.",
};
