// The texts of the logs.
//
// A list holds wordings from longest to shortest, and the view shows the first one that fits.

/** @import { PlacedEntry, Retry } from "./retries.js" */

const LOG_SHAPES = [
  "Each row is a server, and each column an index.",
  "The colour and the number of a cell: the term of its entry.",
  "L: a leader. A hollow L: a leader that can't commit.",
  "Square corners: a configuration. Hatched: a snapshot.",
  "Retry, or ↻: the same request has reached a leader again.",
].join("\n");

export const LOG = {
  title: "Logs",
  legends: [
    "colour and number: term · ▌commit index · dashed: not known to be committed",
    "number: term · ▌commit index · dashed: beyond it",
    "number: term · ▌commit index",
    "▌commit index",
  ],
  explanation: [
    LOG_SHAPES,
    "The bar: the server's commit index.",
    "Dashed: the server does not know the entry to be committed.",
    "Red: the entry will be overwritten, or is lost.",
  ].join("\n"),
  legend: "How to read the logs",
  list: "commands",
  scroll: "scroll through the logs",
  term: (/** @type {number} */ term) => `term ${term || "?"}`,
  compacted: "covered by snapshots",
  /** @param {number} last */
  endsAt: (last) => (last ? `ends at ${last}` : "empty"),
  /** @param {number} last */
  continuation: (last) => `to ${last} ▸`,
  /** @param {LogRowState} server */
  lossFrom: ({ loss_note, first_loss }) => `${loss_note} from ${first_loss}`,
  /** @param {LogRowState} server */
  firstLoss: ({ first_loss }) => [`◂ from ${first_loss}`, `◂ ${first_loss}`],
  /** @param {number} first @param {number} last */
  unlistedNoOps: (first, last) =>
    first === last ? `#${first} is a no-op` : `${first}–${last} are no-ops`,
  /** @param {number} first @param {number} last */
  unlisted: (first, last) =>
    first === last ? `#${first} not listed` : `${first}–${last} not listed`,
  retry: "retry",
  retrySign: "↻",
  /** @param {PlacedEntry} original */
  retryOf: ({ index, entry }) => `retry of #${index} from term ${entry.term || "?"}`,
  /** @param {string} note */
  retryWith: (note) => `retry · ${note}`,
  /** @param {Retry} retry @returns {string} */
  retrySentence: ({ index, entry, original }) =>
    `Entry ${index} of ${LOG.term(entry.term)} is a ${LOG.retryOf(original)}.`,
  lacksMajority: "This leader can't commit: it does not reach a majority.",
  /** @param {number} index */
  snapshot: (index) => [`snapshot to ${index}`, "snapshot", `to ${index}`],
  /** Below the heading "snapshot", the index matters more. @param {number} index */
  snapshotEnd: (index) => [`snapshot to ${index}`, `to ${index}`, `${index}`],
  /** @param {number} index @param {string} text @param {string[]} holders */
  line: (index, text, holders) => `${index}: ${text} (on ${holders.join(" ")})`,
  empty: "The logs are still empty.",
  /** @param {CopiesState} copies */
  copies: ({ index, term, count, voters }) =>
    `Entry ${index} of term ${term} is on ` +
    (count === 1 && voters === 1 ? "the only voter." : `${count} of ${voters} voting servers.`),
  follow: "Newest",
  /** @param {string} leader */
  progress: (leader) => (leader ? `matchIndex and nextIndex of ${leader}` : "There is no leader."),
};

/** The texts for logs if the servers do not report them. */
export const APPLIED = {
  title: "Applied",
  legends: ["▌last applied · this Raft does not show its log", "▌last applied"],
  explanation: `${LOG_SHAPES}\nThe bar: the last entry applied. This Raft does not show its log.`,
  empty: "No server has applied an entry.",
};

/** The texts for logs if the servers do not report them, but the lab can read the saved ones. */
export const SAVED_LOG = {
  title: "Saved logs",
  legends: [
    "colour and number: term · ▌last applied · dashed: saved, but not applied",
    "▌last applied · dashed: saved, but not applied",
    "▌last applied",
  ],
  explanation: `${LOG_SHAPES}\nThe bar: the last entry applied. Dashed: saved, but not applied.`,
  empty: "The saved logs are still empty.",
};

export const ENTRY = {
  committed: "committed",
  uncommitted: "not known to be committed",
  unsynced: "not known to be committed, not synced",
  mayBeLost: "not synced: it may be lost in a power failure",
  ifKept: " otherwise",
  /**
   * The end of an entry's description, for each prediction of what becomes of the entry.
   * @type {Record<string, string>}
   */
  fates: {
    safe: "and safe",
    open: "and still open",
    "will be overwritten": "and will be overwritten",
    lost: "but lost to the cluster",
    skipped: "and skipped as a repeat",
  },
};
