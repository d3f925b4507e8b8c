// The texts of the settings panel.

const WHAT_IF = "What if";

export const SETTINGS = {
  timing: "Timing",
  inFork: `${WHAT_IF}? Try it in a fork`,
  inForkAbout: "The next number that you change goes to a fork, which plays beside this run.",
  extensions: "Extensions of Raft",
  whatIfOn: `${WHAT_IF} on?`,
  whatIfOff: `${WHAT_IF} off?`,
  newRun: "New run",
  newRunAbout: "Start again with these settings. The present run stays in the list of runs.",
  size: "number of servers",
  start: "Start",
  simulatedOnly: "only a simulated cluster can do this",
};

export const EXTENSIONS = {
  pre_vote: {
    label: "pre-vote",
    about: "A server asks whether it would win, before it starts a new term (thesis 9.6).",
  },
  check_quorum: {
    label: "check-quorum",
    about: "A leader steps down if no majority answers it (thesis 6.2).",
  },
  leader_guard: {
    label: "leader guard",
    about: "A server that hears a leader refuses to vote, which pre-vote needs (thesis 4.2.3).",
  },
  fast_backtracking: {
    label: "fast backtracking",
    about: "A leader repairs a log one term at a time, not one entry (§5.3).",
  },
};

export const SNAPSHOTS = {
  label: "snapshot every",
  unit: "entries",
  about: "A snapshot replaces the entries that a server has applied; 0 means on request (§7).",
};

/** @param {string} label @param {boolean} isOn */
export function whatIfTitle(label, isOn) {
  return `Fork here, turn ${label} ${isOn ? "off" : "on"} in the fork, and play both runs.`;
}

/** @param {number} size */
export function sizeText(size) {
  return size === 1 ? "1 server" : `${size} servers`;
}

export const DIALS = {
  group: "timing of the whole cluster",
  latency: { label: "latency", about: "The shortest delay of each link, apart from any distance." },
  jitter: { label: "jitter", about: "How much longer than that it may take, at random." },
  loss: { label: "loss", about: "Share of messages that each link loses." },
  timeout: {
    label: "election timeout",
    about: "After at least this time without a leader, a follower tries to be elected (§5.2).",
  },
  spread: {
    label: "its spread",
    about:
      "Each server adds a random part of this to its timeout, " +
      "so that votes are rarely split (§5.2).",
  },
  heartbeat: {
    label: "heartbeat",
    about:
      "How often a leader sends AppendEntries. It must be shorter than the election " +
      "timeout (§5.2).",
  },
};

/** Why a dial stops short of the value that was chosen. @type {Record<string, string>} */
export const DIAL_LIMITS = {
  timeout: "The election timeout must be longer than the heartbeat. Shorten the heartbeat first.",
  heartbeat: "The heartbeat must be at least 1 ms, and shorter than the election timeout.",
};
