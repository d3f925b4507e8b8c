// The texts of the controls that act on the cluster. Each has a label, and one sentence that says
// what it does and cites the paper or the thesis.

export const CONTROL_TEXTS = {
  crash: {
    label: "Crash",
    about:
      "Cut its power: it loses its memory and what its disk has not synced (Figure 2, " +
      "persistent state).",
  },
  restart: { label: "Restart", about: "Start it again from what its disk has kept (Figure 2)." },
  pause_server: {
    label: "Pause server",
    about:
      "Freeze it: its messages wait, and the others can't distinguish it from a " +
      "crashed server (§5.5).",
  },
  resume_server: {
    label: "Resume server",
    about:
      "Resume it with the messages that were waiting; the others may be in a later term by now (§5.1).",
  },
  time_out: {
    label: "Time out",
    about: "End its election timeout now: a voter then starts an election (§5.2).",
  },
  isolate: {
    label: "Isolate",
    about:
      "Cut its links to all other servers, but not to clients; with check-quorum, " +
      "a leader without a majority steps down (thesis 6.2).",
  },
  partition: {
    label: "Partition",
    about:
      "Cut the links between the selected servers and the others; " +
      "only a side with a majority can elect a leader (§5.2).",
  },
  heal: {
    label: "Heal",
    about: "Restore all links, so that a leader can send missing entries (§5.3).",
  },
  add_server: {
    label: "Add server",
    about:
      "Create a server and make it a voter once it has caught up with the log (§6, thesis 4.2.1).",
  },
  create_server: {
    label: "Create",
    about: "Create a server with an empty disk, which belongs to no cluster yet (§6).",
  },
  voter: {
    label: "Voter",
    about:
      "Make the selected servers voters: one in a single step (thesis 4.1), " +
      "several through a joint configuration (§6).",
  },
  learner: {
    label: "Learner",
    about:
      "Make the selected servers learners: they receive the log and do not vote (thesis 4.2.1).",
  },
  remove: {
    label: "Remove",
    about:
      "Remove the selected servers from the cluster; they keep running, " +
      "and Voter adds them again (§6).",
  },
  transfer: {
    label: "Make leader",
    about:
      "Transfer leadership to this server: the leader refuses commands until the server has " +
      "caught up and won an election (thesis 3.10); on the leader itself: " +
      "cancel the transfer.",
  },
  take_snapshot: {
    label: "Snapshot",
    about: "Replace the log up to the last applied entry with a snapshot (§7).",
  },
  kill: {
    label: "Kill",
    about:
      "Crash its process only: it loses its memory, but nothing that it wrote to disk " +
      "(Figure 2, persistent state).",
  },
  "clock-0.5": {
    label: "½×",
    about:
      "Run its clock at half speed: its timeouts last longer, and leases, " +
      "which assume nearly equal clocks, may be unsafe (thesis 6.4.1).",
  },
  "clock-1": {
    label: "1×",
    about: "Run its clock at normal speed, as leases assume (thesis 6.4.1).",
  },
  "clock-1.1": {
    label: "1.1×",
    about: "Run its clock 10 % too fast, which leases allow for by default (thesis 6.4.1).",
  },
  "clock-2": {
    label: "2×",
    about:
      "Run its clock at double speed: its timeouts end early, and leases, " +
      "which assume nearly equal clocks, may be unsafe (thesis 6.4.1).",
  },
  align_timers: {
    label: "Align",
    about:
      "Let the election timers of all followers end together: unless a leader resets them, " +
      "the vote may be split (§5.2).",
  },
  spread_timers: {
    label: "Spread",
    about:
      "Let the election timers of all followers end far apart: unless a leader resets them, " +
      "a split vote is unlikely (§5.2).",
  },
  "disk-slow": {
    label: "Slow",
    about:
      "Each sync takes 80 ms, and a server replies only after the sync (Figure 2, " +
      "persistent state).",
  },
  "disk-sync_fails": {
    label: "Sync fails",
    about:
      "Each sync fails, and the server halts, since a later sync could report success for " +
      "lost data (Figure 2, persistent state).",
  },
  "disk-full": {
    label: "Full",
    about:
      "The disk has no space left: the server halts at the next vote or entry that it must " +
      "store (Figure 2, persistent state).",
  },
  "disk-loses_writes": {
    label: "Loses writes",
    about:
      "The disk reports success but loses its writes at a power failure; " +
      "then the server may vote twice (Figure 2, persistent state).",
  },
  "disk-reads_fail": {
    label: "Can't read",
    about: "Each read fails, and the server can't restart (Figure 2, persistent state).",
  },
  flip_bit: {
    label: "Flip a bit",
    about:
      "Corrupt one bit on its disk; at the restart a checksum detects it (Figure 2, " +
      "persistent state).",
  },
  wipe: {
    label: "Wipe disk",
    about:
      "Empty its disk. If it then restarts, committed writes can be lost (Figure 2, " +
      "persistent state).",
  },
  drop_message: {
    label: "Drop",
    about: "Lose this message; a request without a reply is repeated if necessary (§5.5).",
  },
  duplicate_message: {
    label: "Duplicate",
    about:
      "Send a copy of it. A second copy of a server's request does no harm (§5.5), " +
      "but without sessions, a second copy of a client's write takes effect again (§8).",
  },
  hold_message: {
    label: "Hold",
    about:
      "Keep it in the network until you deliver or drop it; " +
      "the safety of the log does not depend on timing (§5.6).",
  },
  delay_message: {
    label: "Delay 50 ms",
    about:
      "Let it arrive 50 ms later; if heartbeats come too late, a follower's " +
      "election timer runs out (§5.6).",
  },
  release_message: {
    label: "Deliver",
    about:
      "Let it arrive now, even before earlier messages; " +
      "the safety of the log does not depend on their order (§5.6).",
  },
};

/** @typedef {keyof typeof CONTROL_TEXTS} ControlName */

const TIME_OUT_WITH_PRE_VOTE = {
  about:
    "End its election timeout now: a voter then asks for pre-votes, " +
    "and starts an election if a majority grants them (thesis 9.6).",
};

/**
 * The sentence that explains a control, given this cluster's settings.
 * @param {ControlName} name @param {Pick<RingState, "pre_vote">} state
 */
export function aboutControl(name, { pre_vote }) {
  return (name === "time_out" && pre_vote ? TIME_OUT_WITH_PRE_VOTE : CONTROL_TEXTS[name]).about;
}

/** The button of a lab or a story's step that hides what will happen. */
export const REVEAL = {
  reveal: "Reveal",
  hide: "Hide",
  aboutReveal: "Show what will happen to the entries and in the next election",
  aboutHide: "Hide what will happen to the entries and in the next election",
};
