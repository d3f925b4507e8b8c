// The dials: latency, loss and timeouts of the whole cluster, which change while it runs.

import { html, setAttributes, setAvailability } from "../../js/nodes.js";
import { REFUSALS } from "../ring/menu_texts.js";
import { DIAL_LIMITS, DIALS } from "./texts.js";

/** @typedef {(fields: object) => void} ChangeTiming */
/**
 * `read` gets the dial's value from the timing. `change` gives the configuration fields to set for
 * a new value; both ends of a range move together.
 * @typedef {{
 *   unit: string, max: number, step: number,
 *   read(timing: TimingState): number,
 *   change(value: number, timing: TimingState): object,
 * }} Dial
 */

/** The dials that are disabled if the cluster's timeouts can't be changed. */
const TIMEOUT_DIALS = ["timeout", "spread", "heartbeat"];

/** @param {number[]} range */
const width = ([shortest, longest]) => longest - shortest;

/** @type {Record<Exclude<keyof typeof DIALS, "group">, Dial>} */
export const DIAL_FIELDS = {
  latency: {
    unit: "ms",
    max: 200,
    step: 5,
    read: ({ delay_ms }) => delay_ms[0],
    change: (value, { delay_ms }) => ({ delay_ms: [value, value + width(delay_ms)] }),
  },
  jitter: {
    unit: "ms",
    max: 200,
    step: 5,
    read: ({ delay_ms }) => width(delay_ms),
    change: (value, { delay_ms }) => ({ delay_ms: [delay_ms[0], delay_ms[0] + value] }),
  },
  timeout: {
    unit: "ms",
    max: 1000,
    step: 10,
    read: ({ election_timeout_ms }) => election_timeout_ms[0],
    change: (value, { election_timeout_ms, heartbeat_ms }) => {
      // The election timeout must stay longer than the heartbeat interval.
      const shortest = Math.max(value, heartbeat_ms + 1);
      return { election_timeout_ms: [shortest, shortest + width(election_timeout_ms)] };
    },
  },
  spread: {
    unit: "ms",
    max: 1000,
    step: 10,
    read: ({ election_timeout_ms }) => width(election_timeout_ms),
    change: (value, { election_timeout_ms: [shortest] }) => ({
      election_timeout_ms: [shortest, shortest + value],
    }),
  },
  heartbeat: {
    unit: "ms",
    max: 500,
    step: 5,
    read: ({ heartbeat_ms }) => heartbeat_ms,
    change: (value, { election_timeout_ms }) => ({
      heartbeat_ms: Math.max(1, Math.min(value, election_timeout_ms[0] - 1)),
    }),
  },
  loss: {
    unit: "%",
    max: 50,
    step: 1,
    // The loss is a share from 0 to 1. Show it as a percentage with one decimal place.
    read: ({ loss }) => Math.round(loss * 1000) / 10,
    change: (value) => ({ loss: value / 100 }),
  },
};

/**
 * A slider, and a box for the same number.
 * @param {keyof typeof DIAL_FIELDS} name @param {ChangeTiming} send
 * @param {HTMLElement} limit Says why the latest number was not taken as it is.
 */
function makeDial(name, send, limit) {
  const dial = DIAL_FIELDS[name];
  const { label, about } = DIALS[name];
  /** @type {TimingState} */
  let timing;
  const slider = html("input", { type: "range", min: 0, step: dial.step, "aria-label": label });
  const box = html("input", {
    type: "number",
    min: 0,
    max: dial.unit === "%" ? 100 : null,
    step: "any",
    required: true,
    "aria-label": `${label}, ${dial.unit}`,
  });
  const node = html("div", {}, html("span", {}, label), box, dial.unit, slider);
  slider.addEventListener("input", () => {
    box.value = slider.value;
  });
  for (const input of [slider, box]) input.addEventListener("change", () => change(input));

  /** @param {HTMLInputElement} input */
  function change(input) {
    if (!input.reportValidity()) return;
    const fields = dial.change(input.valueAsNumber, timing);
    send(fields);
    const isStopped = dial.read({ ...timing, ...fields }) !== input.valueAsNumber;
    setAttributes(limit, { text: isStopped ? (DIAL_LIMITS[name] ?? "") : "" });
    if (limit.textContent) limit.scrollIntoView({ block: "center" });
    showValue(); // Show the old value until the cluster has accepted the new one.
  }

  function showValue() {
    const value = dial.read(timing);
    setAttributes(slider, { max: Math.max(dial.max, value) });
    slider.value = String(value);
    box.value = String(Math.round(value * 10) / 10);
  }

  /** @param {TimingState} newTiming @param {string} refusal */
  function update(newTiming, refusal) {
    timing = newTiming;
    const isFixed = timing.has_fixed_timeouts && TIMEOUT_DIALS.includes(name);
    const reason = refusal || (isFixed ? REFUSALS.builtInOnly : "");
    for (const input of [slider, box]) setAvailability(input, reason, about);
    showValue();
  }

  return { node, update };
}

/** @param {ChangeTiming} send */
export function makeDials(send) {
  /** @type {TimingState} */
  let timing;
  // The timeouts come first, since a low panel shows only the first few dials.
  const order = new Set([...TIMEOUT_DIALS, ...Object.keys(DIAL_FIELDS)]);
  const names = /** @type {(keyof typeof DIAL_FIELDS)[]} */ ([...order]);
  const limit = html("p", { class: "rl-limit", role: "status" });
  const dials = names.map((name) => makeDial(name, send, limit));
  const text = html("p", { role: "status" });
  const node = html(
    "div",
    { class: "rl-dials", role: "group", "aria-label": DIALS.group },
    ...dials.map((dial) => dial.node),
    limit,
    text,
  );

  /** @param {TimingState} newTiming @param {string} refusal Why no dial can be used, or "". */
  function update(newTiming, refusal) {
    // Reset the dials only after a change, or one that is being dragged would jump back.
    const hasChanged = JSON.stringify(newTiming) !== JSON.stringify(timing);
    timing = newTiming;
    if (hasChanged) for (const dial of dials) dial.update(timing, refusal);
    setAttributes(text, { text: timing.text, class: timing.alarming ? "rl-alarming" : null });
  }

  return { node, update };
}
