import assert from "node:assert/strict";
import { test } from "node:test";
import { DIAL_FIELDS } from "../../../../widgets/views/settings/dials.js";

const TIMING = {
  delay_ms: [10, 20],
  loss: 0,
  election_timeout_ms: [150, 300],
  heartbeat_ms: 50,
  text: "",
  has_fixed_timeouts: false,
  alarming: false,
};
const turned = (name, value) => DIAL_FIELDS[name].change(value, TIMING);

test("a dial for the least value keeps the width of the range", () => {
  assert.deepEqual(turned("latency", 40), { delay_ms: [40, 50] });
  assert.deepEqual(turned("jitter", 0), { delay_ms: [10, 10] });
  assert.deepEqual(turned("timeout", 200), { election_timeout_ms: [200, 350] });
  assert.deepEqual(turned("spread", 10), { election_timeout_ms: [150, 160] });
});

test("a heartbeat stays shorter than the election timeout", () => {
  assert.deepEqual(turned("heartbeat", 400), { heartbeat_ms: 149 });
  assert.deepEqual(turned("heartbeat", 0), { heartbeat_ms: 1 });
  assert.deepEqual(turned("timeout", 0), { election_timeout_ms: [51, 201] });
});

test("every dial reads what it sets", () => {
  for (const [name, dial] of Object.entries(DIAL_FIELDS)) {
    assert.equal(dial.read({ ...TIMING, ...dial.change(60, TIMING) }), 60, name);
  }
});
