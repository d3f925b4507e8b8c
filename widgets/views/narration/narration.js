// The narration. While time passes, sentences follow each other without flicker, and a screen
// reader hears only some of them.

import { button, html, icon, setAttributes, setAvailability } from "../../js/nodes.js";
import { defineView, shareInLab } from "../../js/runtime.js";
import { Sentence } from "../../js/sentence_row.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { NARRATION } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

/**
 * The shortest time that a message takes at the default speed. A longer one would leave the
 * sentence behind the picture.
 */
export const VISIBLE_MS = 300;
const SPEAKING_MS = 8000;

/**
 * Shows texts that each stay for some time while the run plays. A later text replaces one that
 * still waits.
 */
export class HeldText {
  /** @param {number} hold_ms @param {(text: string) => void} show */
  constructor(hold_ms, show) {
    this.hold_ms = hold_ms;
    this.show = show;
    this.text = "";
    this.until = 0; // when the text may be replaced
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    this.timer = undefined;
  }

  /** @param {string} text @param {boolean} playing */
  update(text, playing) {
    clearTimeout(this.timer);
    if (text === this.text) return;
    const left = playing ? this.until - performance.now() : 0;
    if (left > 0) {
      this.timer = setTimeout(() => this.update(text, false), left);
      return;
    }
    this.text = text;
    this.until = performance.now() + this.hold_ms;
    this.show(text);
  }

  stop() {
    clearTimeout(this.timer);
  }
}

/** @param {HTMLElement} root @param {Send} send */
function startNarration(root, send) {
  const step = (
    /** @type {"PreviousNotable" | "NextNotable"} */ type,
    /** @type {"back" | "on"} */ name,
    /** @type {string} */ label,
  ) =>
    button(
      "",
      {
        class: "rl-plain",
        "data-do": `narration-${name}`,
        "aria-label": label,
        onclick: () => send({ type }),
      },
      icon(name),
    );
  const previous = step("PreviousNotable", "back", NARRATION.previous);
  const next = step("NextNotable", "on", NARRATION.next);
  const text = html("p", { class: "rl-sentence", "aria-hidden": "true" });
  const spoken = html("span", { class: "rl-spoken", role: "status", "aria-live": "polite" });
  root.append(previous, next, text, spoken);
  const refreshTabStop = shareTabStop(root, "[data-do]");
  const row = new Sentence(root, text, "narration");
  const visible = new HeldText(VISIBLE_MS, (sentence) => {
    setAttributes(text, { text: sentence });
    row.offer(sentence);
  });
  const audible = new HeldText(SPEAKING_MS, (sentence) =>
    setAttributes(spoken, { text: sentence }),
  );
  let highlighted = "";

  /** @param {NarrationState} state */
  function highlight({ playing, servers, message, entry }) {
    const detail = playing
      ? { servers: [], message: null, entry: null }
      : {
          servers,
          message: message || null,
          entry: entry ? { servers: [servers[0]], index: entry } : null,
        };
    const key = JSON.stringify(detail);
    // a story highlights what its caption is about
    if (root.closest("[data-story=story], [data-story=introduction]")) return;
    if (key !== highlighted) shareInLab(root, "rl-highlight", detail);
    highlighted = key;
  }

  /** @param {NarrationState} state */
  function update(state) {
    visible.update(state.text, state.playing);
    if (state.text) audible.update(state.text, state.playing);
    setAvailability(previous, state.has_previous ? "" : NARRATION.atBeginning, NARRATION.previous);
    setAvailability(next, state.has_next ? "" : NARRATION.atEnd, NARRATION.next);
    refreshTabStop();
    highlight(state);
  }

  return {
    update,
    stop: () => {
      row.stop();
      visible.stop();
      audible.stop();
    },
  };
}

export default defineView("narration", startNarration);
