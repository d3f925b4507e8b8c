// The switches for Raft's extensions. Each changes the run, or asks "what if" in a fork.

import { button, html, setAttributes, setAvailability } from "../../js/nodes.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { REFUSALS } from "../ring/menu_texts.js";
import { EXTENSIONS, SETTINGS, SNAPSHOTS, whatIfTitle } from "./texts.js";

/** @typedef {(fields: object, isWhatIf: boolean) => void} ChangeSettings */

/** Why no extension can be switched, or "". @param {SettingsState} state */
function switchRefusal(state) {
  if (state.is_challenge) return REFUSALS.notAllowed;
  if (state.is_live) return SETTINGS.simulatedOnly;
  return state.has_nodes ? REFUSALS.builtInOnly : "";
}

/** @param {keyof typeof EXTENSIONS} name @param {ChangeSettings} change */
function makeSwitch(name, change) {
  const { label, about } = EXTENSIONS[name];
  let isOn = false;
  const box = html("input", { type: "checkbox", "data-setting": name });
  box.addEventListener("change", () => {
    box.checked = isOn; // Show the old value until the cluster has accepted the new one.
    change({ [name]: !isOn }, false);
  });
  const whatIf = button("", {
    "data-what-if": name,
    onclick: () => change({ [name]: !isOn }, true),
  });
  const node = html("li", {}, html("label", {}, box, label), whatIf, html("p", {}, about));

  /** @param {SettingsState} state */
  function update(state) {
    isOn = state.extensions[name];
    box.checked = isOn;
    const mustStay = name === "leader_guard" && isOn;
    const reason = switchRefusal(state) || (mustStay ? state.guard_refusal : "");
    setAvailability(box, reason, "");
    setAvailability(whatIf, reason, whatIfTitle(label, isOn));
    const text = isOn ? SETTINGS.whatIfOff : SETTINGS.whatIfOn;
    setAttributes(whatIf, { text, "aria-label": `${label}: ${text}` });
  }

  return { node, update };
}

/** @param {(fields: object) => void} change */
export function makeSnapshotInterval(change) {
  let interval = 0;
  const box = html("input", {
    type: "number",
    min: 0,
    required: true,
    "data-setting": "snapshot_every",
  });
  box.addEventListener("change", () => {
    if (!box.reportValidity()) return;
    change({ snapshot_every: box.valueAsNumber });
    box.value = String(interval);
  });
  const label = html("label", {}, SNAPSHOTS.label, box, SNAPSHOTS.unit);
  const node = html("div", { class: "rl-interval" }, label, html("p", {}, SNAPSHOTS.about));

  /** @param {SettingsState} state */
  function update(state) {
    interval = state.snapshot_every;
    box.value = String(interval);
    setAvailability(box, switchRefusal(state), "");
  }

  return { node, update };
}

/** @param {ChangeSettings} change */
export function makeSwitches(change) {
  const names = /** @type {(keyof typeof EXTENSIONS)[]} */ (Object.keys(EXTENSIONS));
  const switches = names.map((name) => makeSwitch(name, change));
  const node = html("ul", { class: "rl-switches" }, ...switches.map((row) => row.node));
  const refreshTabStop = shareTabStop(node, "button");

  /** @param {SettingsState} state */
  function update(state) {
    for (const row of switches) row.update(state);
    refreshTabStop();
  }

  return { node, update };
}
