// The texts of the ring's menus. Those of the actions in them are in text/controls.js.

export const SELECT_FIRST = "select a server first: click it, or press its number";
export const PAUSED = "it is paused: resume it first";

/** Why a server is down, or "" if it is alive. @param {ServerState} server */
export function downText(server) {
  if (server.alive) return "";
  return server.halted ? `it has halted: ${server.halted}` : "it is down: restart it first";
}

/** The reasons for which a control can be disabled. */
export const REFUSALS = {
  notAllowed: "This challenge does not allow it",
  builtInOnly: "only the built-in Raft can do this, and this cluster runs another one",
  noLeaderForChange: "no leader is running now, and only a leader can do this",
  otherChange: "another membership change is in progress",
  noRoom: "the cluster has the maximum number of servers",
  noLeader: "no leader is running now",
  oneOnly: "select one server only",
  isLeader: "it is already the leader",
  votersOnly: "only a voter can become leader",
  inTransfer: "leadership is already being transferred to it",
  nothingApplied: "it has applied nothing since its last snapshot",
  isVoter: "it is already a voter",
  isLearner: "it is already a learner",
  noMember: "it is not a member",
  crashed: "it is already down",
  running: "it is running",
  paused: "it is already paused",
  notPaused: "it is not paused",
  noTimers: "fewer than two servers have an election timer",
  leaderHasNoTimeout: "a leader has no election timeout",
  noOtherSide: "leave at least one server on the other side",
  healthy: "all links between servers are healthy",
  isolated: "it is already isolated",
};

/** The texts of the menus that contain the controls. */
export const MENU = {
  close: "Close the menu",
  more: "More …",
  back: "Back",
  aboutMore: "Snapshots, clocks, disks and membership",
  several: "Actions apply to each selected server.",
  others: "other messages in the same place",
};

export const LINK_MENU = {
  /**
   * The name of the action that cuts or restores both directions.
   * @param {{ source: string, target: string }} link @param {boolean} up
   */
  done: ({ source, target }, up) =>
    `${up ? "restore" : "cut"} the link between ${source} and ${target}`,
  cut: "Cut both directions",
  restore: "Restore both directions",
  cutOne: "Cut",
  restoreOne: "Restore",
  aboutCut: "Drop all messages on this link",
  aboutRestore: "Deliver messages again",
};
