// The play button and the speed, for the lab and for an exported page.

import { button, html, icon, setAttributes, viewOf } from "../../js/nodes.js";
import { PLAYBACK } from "./texts.js";

/** @import { Attributes } from "../../js/nodes.js" */

/** The speeds on offer, in simulated milliseconds per real millisecond. */
const SPEEDS = [
  1 / 1000,
  1 / 500,
  1 / 200,
  1 / 100,
  1 / 50,
  1 / 30,
  1 / 20,
  1 / 10,
  1 / 5,
  1 / 3,
  1 / 2,
  1,
  2,
  3,
  5,
  10,
];

/**
 * A select that does not keep the focus after a choice with the mouse, so that Space plays.
 * @param {Attributes} attributes @param {HTMLElement[]} options
 */
export function makeSelect(attributes, ...options) {
  const select = html("select", attributes, ...options);
  select.addEventListener("change", () => {
    if (!select.matches(":focus-visible")) viewOf(select).focus({ preventScroll: true });
  });
  return select;
}

/** The simulated time that passes in one real second. @param {number} speed */
export function speedText(speed) {
  return speed < 1
    ? `${Number((1000 * speed).toFixed(speed < 0.01 ? 1 : 0))} ms/s`
    : `${Number(speed.toFixed(1))} s/s`;
}

export class PlayButton {
  /** @param {(playing: boolean) => void} change */
  constructor(change) {
    this.change = change;
    this.playing = false;
    this.icons = { play: icon("play"), pause: icon("pause") };
    this.node = button(
      "",
      { class: "rl-main rl-play", onclick: () => this.toggle() },
      this.icons.play,
      this.icons.pause,
    );
  }

  toggle() {
    this.change(!this.playing);
  }

  /** @param {boolean} playing */
  update(playing) {
    this.playing = playing;
    const name = playing ? PLAYBACK.pause : PLAYBACK.play;
    setAttributes(this.node, {
      "data-do": playing ? "pause" : "play",
      "aria-label": name,
      title: `${name} (Space)`,
    });
    setAttributes(this.icons.play, { style: playing ? "display:none" : null });
    setAttributes(this.icons.pause, { style: playing ? null : "display:none" });
  }
}

export class SpeedSelect {
  /** @param {(speed: number) => void} change */
  constructor(change) {
    this.customOption = html("option", { hidden: true }); // For a speed that was set in Python.
    const options = SPEEDS.map((speed) => html("option", { value: speed }, speedText(speed)));
    const onchange = () => change(Number(this.node.value));
    const attributes = {
      "aria-label": "speed",
      "data-do": "speed",
      onchange,
    };
    this.node = makeSelect(attributes, ...options, this.customOption);
  }

  /** @param {number} speed */
  update(speed) {
    // Allow for rounding: a speed within 0.1 % of a listed one counts as that one.
    const listedSpeed = SPEEDS.find((option) => Math.abs(option / speed - 1) < 0.001);
    if (!listedSpeed) setAttributes(this.customOption, { value: speed, text: speedText(speed) });
    const value = String(listedSpeed ?? speed);
    if (this.node.value !== value) this.node.value = value;
  }
}
