// Two dropdowns: Workload starts and stops clients that submit commands by themselves, and Faults
// starts and stops a nemesis, which causes random faults.

import { html, setAttributes, setAvailability } from "../../js/nodes.js";
import { makeSelect } from "./speed.js";
import { PLAYBACK } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

/** The level that stands for a workload of client programs, which has no rate. */
export const PROGRAMS = -1;

/** The level that stands for clients that are always busy. */
export const ALWAYS_BUSY = -2;

const LEVEL_NAMES = new Map([
  [PROGRAMS, "programs"],
  [ALWAYS_BUSY, "busy"],
]);

/** A dropdown of numeric levels, in which 0 means off. */
class LevelSelect {
  /**
   * @param {string} label
   * @param {string} about
   * @param {number[]} levels
   * @param {(level: number) => string} text
   * @param {(level: number) => void} choose
   */
  constructor(label, about, levels, text, choose) {
    this.about = about;
    /** @type {(level: number) => string} */
    this.text = (level) => `${label}: ${level ? text(level) : "off"}`;
    this.level = 0;
    const options = levels.map((level) => html("option", { value: level }, this.text(level)));
    this.customOption = new Option(); // Python code may choose a level that is not listed.
    this.customOption.hidden = true;
    const onchange = () => {
      choose(Number(this.node.value));
      // Show the old level until the kernel confirms, since it may refuse the action.
      this.node.value = String(this.level);
    };
    const attributes = { "aria-label": label, "data-do": label.toLowerCase(), onchange };
    this.node = makeSelect(attributes, ...options, this.customOption);
  }

  /** @param {number} level @param {string} refusal Why it can't be changed, or "". */
  update(level, refusal) {
    setAvailability(this.node, refusal, this.about);
    if (level === this.level) return;
    this.level = level;
    setAttributes(this.node, { class: level ? "rl-on" : null });
    this.customOption.text = this.text(level);
    this.customOption.value = String(level);
    this.node.value = String(level);
  }
}

/** @param {Send} send */
export function loadSelect(send) {
  return new LevelSelect(
    "Workload",
    PLAYBACK.load,
    [0, 5, 20, 50],
    (rate) => LEVEL_NAMES.get(rate) ?? `${Number(rate.toFixed(3))}/s`,
    (rate) => send(rate ? { type: "StartWorkload", rate } : { type: "StopWorkload" }),
  );
}

/** @param {Send} send */
export function faultsSelect(send) {
  return new LevelSelect(
    "Faults",
    PLAYBACK.faults,
    [0, 5000, 2000, 1000],
    (ms) => `every ${Math.round(ms) / 1000} s`,
    (ms) => send(ms ? { type: "StartNemesis", every_ms: ms } : { type: "StopNemesis" }),
  );
}
