import assert from "node:assert/strict";
import { test } from "node:test";
import { aboutControl } from "../../../../widgets/text/controls.js";
import { isOffered, MAIN, SECTIONS } from "../../../../widgets/views/ring/server_controls.js";

const timed = (id, more = {}) => ({ id, timer: [0, 200], paused: false, ...more });
/** @type {any} As much of a state as the controls use. */
const STATE = {
  election_timeout_ms: [150, 300],
  servers: [
    timed("S1"),
    timed("S2", { timer: null }),
    timed("S3"),
    timed("S4", { paused: true }),
    timed("S5"),
  ],
};

/** @returns {any} */
function control(name) {
  return SECTIONS.flatMap((section) => section.controls).find((one) => one.name === name);
}

test("all running election timers end together, or as far apart as election timeouts can", () => {
  const times = (name) => control(name).commands([], STATE)[0].remaining_ms;
  assert.deepEqual(times("align_timers"), { S1: 150, S3: 150, S5: 150 });
  assert.deepEqual(times("spread_timers"), { S1: 150, S3: 225, S5: 300 });
});

test("one timer can't be aligned or spread", () => {
  const state = { ...STATE, servers: STATE.servers.slice(0, 2) };
  assert.notEqual(control("align_timers").refuses([], state), "");
  assert.equal(control("align_timers").refuses([], STATE), "");
});

const running = (id, more = {}) => ({
  id,
  alive: true,
  paused: false,
  role: "follower",
  place: "voter",
  ...more,
});
const SERVERS = [
  running("S1", { role: "leader" }),
  running("S2"),
  running("S3", { alive: false }),
  running("S4"),
];

/** The first controls in the menu of these servers. S4 is isolated. */
function offered(ids, available_commands = null) {
  /** @type {any} */
  const state = {
    servers: SERVERS,
    sides: [["S1", "S2", "S3"], ["S4"]],
    links: [],
    available_commands,
  };
  const selected = state.servers.filter(({ id }) => ids.includes(id));
  return MAIN.filter((one) => isOffered(one, selected, state)).map(({ name }) => name);
}

test("a menu offers only what is possible now", () => {
  assert.deepEqual(offered(["S1"]), ["crash", "pause_server", "isolate"]);
  assert.deepEqual(offered(["S2"]), ["crash", "pause_server", "isolate", "time_out", "transfer"]);
  assert.deepEqual(offered(["S3"]), ["restart"]);
  assert.ok(!offered(["S4"]).includes("isolate"));
  assert.ok(offered(["S1", "S2"]).includes("partition"));
});

test("only the crashed servers of a selection are wiped, and only with the built-in Raft", () => {
  const wipe = control("wipe");
  assert.deepEqual(wipe.commands(SERVERS, { servers: SERVERS }), [{ type: "Wipe", server: "S3" }]);
  assert.notEqual(wipe.refuses([SERVERS[0]], { servers: SERVERS }), "");
  assert.notEqual(wipe.refuses([SERVERS[2]], { servers: [running("S1", { node: "Etcd" })] }), "");
});

test("a menu offers only what its challenge allows", () => {
  assert.deepEqual(offered(["S1", "S2"], ["Isolate", "Partition", "Heal"]), [
    "isolate",
    "partition",
  ]);
});

test("the help of Time out speaks of a majority only with pre-vote", () => {
  assert.match(aboutControl("time_out", { pre_vote: true }), /majority/);
  assert.doesNotMatch(aboutControl("time_out", { pre_vote: false }), /majority/);
});

test("a cluster with another Raft is offered no transfer and no change of members", () => {
  const controls = [...MAIN, ...SECTIONS.flatMap((section) => section.controls)];
  const names = (node) => {
    const servers = [running("S1", { role: "leader", node }), running("S2")];
    /** @type {any} */
    const state = { servers, links: [], sides: [], membership: {}, can_add_server: true };
    return controls
      .filter((one) => isOffered(one, [state.servers[1]], state))
      .map(({ name }) => name);
  };
  assert.deepEqual(
    names("").filter((name) => !names("Etcd").includes(name)),
    ["transfer", "learner", "remove", "add_server", "create_server"],
  );
});
