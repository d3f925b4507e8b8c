// The texts of the commit plot.
//
// A list holds wordings from longest to shortest, and the view shows the first one that fits.

/** A duration with about two digits. @param {number} ms */
function durationText(ms) {
  if (ms < 100) return `${Math.round(ms)} ms`;
  return `${(ms / 1000).toFixed(ms < 10_000 ? 1 : 0)} s`;
}

export const COMMIT_PLOT = {
  title: "Commit index",
  /** The title if the servers do not report their commit indexes. */
  appliedTitle: "Last applied",
  /** @param {number[]} indexes The commit indexes with which servers have restarted. */
  restarts: (indexes) => (indexes.some(Boolean) ? "○ restart" : "○ restart at 0"),
  skipped: (/** @type {number} */ ms) => `// ${durationText(ms)} skipped`,
  /** @param {string} label @param {number} ms */
  withDuration: (label, ms) => [
    `${label} for ${durationText(ms)}`,
    `${label} ${durationText(ms)}`,
    label,
  ],
  // Beside its bar, "leads" would stand at a time in which the server did not lead.
  beforeBar: (/** @type {string} */ label) => (label === "leads" ? "elected ▸" : `${label} ▸`),
  afterBar: (/** @type {string} */ label) => (label === "leads" ? "◂ led" : `◂ ${label}`),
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
