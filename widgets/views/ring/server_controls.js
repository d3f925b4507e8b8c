// The actions that the user can take on the selected servers, and when each is possible.
//
// A function named `refuses…` returns the reason why an action is not possible now, or "" if it is
// possible. So `a || b` gives the first reason that applies. `downText` works in the same way for a
// server that is not running.

import { downText, PAUSED, REFUSALS } from "./menu_texts.js";

/** @import { Command } from "../../js/runtime.js" */
/** @import { ControlName } from "../../text/controls.js" */
/**
 * @typedef {object} Control A button in the servers' menu.
 * @property {ControlName} name
 * @property {string} [key] Its shortcut.
 * @property {boolean} [needsNoServer] Whether its shortcut works without a selection.
 * @property {boolean} [isForSeveral] Whether it is offered only if several servers are selected.
 * @property {string} [type] Its action. A view that restricts actions (see isAvailable) hides
 *   controls that have no type.
 * @property {(selected: ServerState[], state: RingState) => string} [refuses] Returns why it
 *   can't be used now, or "".
 * @property {(selected: ServerState[], state: RingState) => Command[]} commands Returns the
 *   commands that it sends.
 * @property {(server: ServerState) => boolean} [pressed] Whether it is switched on for a server.
 */

const SLOW_SYNC_MS = 80;

/**
 * Whether this view offers an action. Challenges and the model checker offer only a few.
 * @param {Pick<RingState, "available_commands">} state @param {string} [type]
 */
export function isAvailable(state, type = "") {
  return !state.available_commands || state.available_commands.includes(type);
}

/**
 * The reason for disabling a control if none of these actions is offered, and otherwise "".
 * @param {Pick<RingState, "available_commands">} state @param {(string | undefined)[]} types
 */
export function refusal(state, ...types) {
  return types.some((type) => isAvailable(state, type)) ? "" : REFUSALS.notAllowed;
}

/**
 * Whether the menu of these servers has the control now.
 * @param {Control} control @param {ServerState[]} selected @param {RingState} state
 */
export function isOffered(control, selected, state) {
  const fitsSelection = !control.isForSeveral || selected.length > 1;
  return isAvailable(state, control.type) && fitsSelection && !control.refuses?.(selected, state);
}

/** @param {RingState} state */
function leadersOf(state) {
  return state.servers.filter(
    (server) => server.alive && !server.paused && server.role === "leader",
  );
}

/**
 * Some actions need the built-in Raft. `server.node` is set if a server runs another one.
 * @param {RingState} state
 */
function refusesForOtherRaft(state) {
  return state.servers.some((server) => server.node) ? REFUSALS.builtInOnly : "";
}

/** @typedef {(server: ServerState, state: RingState) => string} Refuses */

/**
 * A control that sends a command for each selected server that can take it. The control is refused
 * only if none of them can.
 * @param {Refuses} refuses
 * @param {(server: ServerState) => Command} command
 * @returns {Omit<Control, "name">}
 */
function forEachServer(refuses, command) {
  return {
    refuses: (selected, state) =>
      selected.some((server) => !refuses(server, state)) ? "" : refuses(selected[0], state),
    commands: (selected, state) =>
      selected.filter((server) => !refuses(server, state)).map(command),
  };
}

/**
 * @param {ControlName} name @param {string} key
 * @param {"Crash" | "Restart" | "Pause" | "Resume" | "TimeOut" | "Isolate" | "TakeSnapshot"} type
 * @param {Refuses} refuses
 * @returns {Control}
 */
function basicControl(name, key, type, refuses) {
  return { name, key, type, ...forEachServer(refuses, ({ id }) => ({ type, server: id })) };
}

/** @type {Refuses} */
function refusesIsolate(server, state) {
  const isAlone = state.sides.some((side) => side.length === 1 && side[0] === server.id);
  return downText(server) || (isAlone ? REFUSALS.isolated : "");
}

/** @param {ServerState} server */
function refusesTimeOut(server) {
  if (server.alive && server.paused) return PAUSED;
  return downText(server) || (server.role === "leader" ? REFUSALS.leaderHasNoTimeout : "");
}

/** @param {ServerState[]} selected @param {RingState} state */
function refusesTransfer(selected, state) {
  const [target] = selected;
  const leaders = leadersOf(state);
  if (!leaders.length) return REFUSALS.noLeader;
  if (selected.length > 1) return REFUSALS.oneOnly;
  const leader = leaders.find((server) => server.id === target.id);
  // A leader can be the target only while it is transferring its leadership to another server.
  if (leader) return leader.transfer ? "" : REFUSALS.isLeader;
  if (!target.alive) return downText(target);
  if (target.paused) return PAUSED;
  if (target.place !== "voter") return REFUSALS.votersOnly;
  return leaders.some((server) => server.transfer === target.id) ? REFUSALS.inTransfer : "";
}

/**
 * The controls on the menu's first page. The ones that depend on a server's role come last, so that
 * the others keep their place.
 * @type {Control[]}
 */
export const MAIN = [
  basicControl("crash", "c", "Crash", (server) => (server.alive ? "" : REFUSALS.crashed)),
  basicControl("restart", "r", "Restart", (server) => (server.alive ? REFUSALS.running : "")),
  basicControl(
    "pause_server",
    "p",
    "Pause",
    (server) => downText(server) || (server.paused ? REFUSALS.paused : ""),
  ),
  basicControl(
    "resume_server",
    "p",
    "Resume",
    (server) => downText(server) || (server.paused ? "" : REFUSALS.notPaused),
  ),
  basicControl("isolate", "i", "Isolate", refusesIsolate),
  {
    name: "partition",
    type: "Partition",
    isForSeveral: true,
    refuses: (selected, state) =>
      selected.length < state.servers.length ? "" : REFUSALS.noOtherSide,
    commands: (selected, state) => {
      const otherServers = state.servers.filter((server) => !selected.includes(server));
      return [
        {
          type: "Partition",
          groups: [selected, otherServers].map((side) => side.map((server) => server.id)),
        },
      ];
    },
  },
  basicControl("time_out", "t", "TimeOut", refusesTimeOut),
  {
    name: "transfer",
    type: "TransferLeadership",
    key: "l",
    refuses: (selected, state) => refusesForOtherRaft(state) || refusesTransfer(selected, state),
    commands: ([target]) => [{ type: "TransferLeadership", target: target.id }],
  },
  {
    name: "heal",
    type: "Heal",
    key: "h",
    needsNoServer: true,
    // `state.links` lists only the faulty links.
    refuses: (_, state) => (state.links.length ? "" : REFUSALS.healthy),
    commands: () => [{ type: "Heal" }],
  },
];

/** @param {RingState} state */
function refusesChange(state) {
  if (refusesForOtherRaft(state)) return refusesForOtherRaft(state);
  if (!leadersOf(state).length) return REFUSALS.noLeaderForChange;
  return state.membership.changing ? REFUSALS.otherChange : "";
}

/** @param {RingState} state */
function refusesNewServer(state) {
  return refusesForOtherRaft(state) || (state.can_add_server ? "" : REFUSALS.noRoom);
}

/**
 * A control that makes the selected servers voters, learners or outsiders (not members).
 * @param {ControlName} name
 * @param {"voter" | "learner" | "outsider"} place
 * @param {string} refusalIfUnchanged
 * @returns {Control}
 */
function membershipControl(name, place, refusalIfUnchanged) {
  return {
    name,
    type: "ChangeMembership",
    refuses: (selected, state) =>
      refusesChange(state) ||
      (selected.some((server) => server.place !== place) ? "" : refusalIfUnchanged),
    commands: (selected) => [
      { type: "SetMembership", servers: selected.map((server) => server.id), become: place },
    ],
  };
}

/** @type {Control[]} */
const MEMBERSHIP = [
  membershipControl("voter", "voter", REFUSALS.isVoter),
  membershipControl("learner", "learner", REFUSALS.isLearner),
  membershipControl("remove", "outsider", REFUSALS.noMember),
  {
    name: "add_server",
    key: "a",
    needsNoServer: true,
    refuses: (_selected, state) => refusesNewServer(state) || refusesChange(state),
    commands: () => [{ type: "AddServer", voter: true }],
  },
  {
    name: "create_server",
    needsNoServer: true,
    refuses: (_selected, state) => refusesNewServer(state),
    commands: () => [{ type: "AddServer", voter: false }],
  },
];

/** @param {ServerState} server */
function refusesSnapshot(server) {
  if (!server.alive) return downText(server);
  if (server.paused) return PAUSED;
  return server.uncompacted ? "" : REFUSALS.nothingApplied;
}

/** @type {Control[]} */
const SERVER = [
  basicControl("take_snapshot", "s", "TakeSnapshot", refusesSnapshot),
  {
    name: "kill",
    ...forEachServer(downText, ({ id }) => ({ type: "Crash", server: id, power_loss: false })),
  },
];

/** @param {ControlName} name @param {number} rate @returns {Control} */
function clockControl(name, rate) {
  return {
    name,
    type: "SetClockRate",
    commands: (selected) => selected.map(({ id }) => ({ type: "SetClockRate", server: id, rate })),
    pressed: (server) => server.clock_rate === rate,
  };
}

/**
 * A control that restarts the election timers of all servers that have one.
 * @param {ControlName} name
 * @param {(place: number, count: number) => number} shareOf Gives each server's timeout, from 0
 *   for the shortest election timeout to 1 for the longest.
 * @returns {Control}
 */
function timersControl(name, shareOf) {
  const serversWithTimers = (/** @type {RingState} */ state) =>
    state.servers.filter((server) => server.timer && !server.paused);
  return {
    name,
    type: "SetTimers",
    refuses: (_selected, state) => (serversWithTimers(state).length > 1 ? "" : REFUSALS.noTimers),
    commands: (_selected, state) => {
      const [shortest, longest] = state.election_timeout_ms;
      const times = serversWithTimers(state).map(({ id }, place, servers) => [
        id,
        shortest + (longest - shortest) * shareOf(place, servers.length),
      ]);
      return [{ type: "SetTimers", remaining_ms: Object.fromEntries(times) }];
    },
  };
}

/** @type {Control[]} */
const CLOCK = [
  clockControl("clock-0.5", 0.5),
  clockControl("clock-1", 1),
  clockControl("clock-1.1", 1.1),
  clockControl("clock-2", 2),
  timersControl("align_timers", () => 0),
  timersControl("spread_timers", (place, count) => place / (count - 1)),
];

/**
 * A switch for a fault of the disk. `on` has the settings that cause the fault, and `off` returns
 * the settings that remove it.
 * @param {ControlName} name
 * @param {Exclude<keyof DiskFaultsState, "faults">} fault
 * @param {object} on
 * @param {(state: RingState) => object} off
 * @returns {Control}
 */
function diskControl(name, fault, on, off) {
  return {
    name,
    type: "SetDisk",
    commands: (selected, state) => {
      const change = selected[0].disk[fault] ? off(state) : on;
      return selected.map((server) => ({ type: "SetDisk", server: server.id, ...change }));
    },
    pressed: (server) => server.disk[fault],
  };
}

/** @type {Control[]} */
const DISK = [
  diskControl("disk-slow", "slow", { sync_ms: SLOW_SYNC_MS }, (state) => ({
    sync_ms: state.healthy_sync_ms,
  })),
  diskControl("disk-sync_fails", "sync_fails", { sync_fails: true }, () => ({ sync_fails: false })),
  diskControl("disk-full", "full", { capacity_bytes: 0 }, () => ({ capacity_bytes: null })),
  diskControl("disk-loses_writes", "loses_writes", { loses_writes: true }, () => ({
    loses_writes: false,
  })),
  diskControl("disk-reads_fail", "reads_fail", { reads_fail: true }, () => ({ reads_fail: false })),
  {
    name: "flip_bit",
    type: "FlipBit",
    commands: (selected) => selected.map(({ id }) => ({ type: "FlipBit", server: id })),
  },
  {
    name: "wipe",
    type: "Wipe",
    ...forEachServer(
      (server, state) => refusesForOtherRaft(state) || (server.alive ? REFUSALS.running : ""),
      ({ id }) => ({ type: "Wipe", server: id }),
    ),
  },
];

/** The controls behind "More". */
export const SECTIONS = [
  { title: "Server", controls: SERVER },
  { title: "Clock", controls: CLOCK },
  { title: "Disk", controls: DISK },
  { title: "Members", controls: MEMBERSHIP },
];
