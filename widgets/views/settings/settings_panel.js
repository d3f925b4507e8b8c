// The settings panel: the dials for the timing, the switches for Raft's extensions, and a new run.
//
// A change goes to the selected run. As a "what if", it goes to a fork, which plays beside that run.

import { button, html, setAvailability } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { REFUSALS } from "../ring/menu_texts.js";
import { refusal } from "../ring/server_controls.js";
import { makeDials } from "./dials.js";
import { makeSnapshotInterval, makeSwitches } from "./switches.js";
import { SETTINGS, sizeText } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

class SettingsPanel {
  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.root = root;
    this.send = send;
    this.inFork = html("input", { type: "checkbox", "data-do": "in-fork" });
    const changeNumber = (/** @type {object} */ fields) => this.change(fields, this.inFork.checked);
    this.dials = makeDials(changeNumber);
    this.snapshots = makeSnapshotInterval(changeNumber);
    this.switches = makeSwitches((fields, isWhatIf) => this.change(fields, isWhatIf));
    this.size = html("select", { "aria-label": SETTINGS.size });
    this.start = button(SETTINGS.start, { "data-do": "new-run", onclick: () => this.startRun() });
    const timingHead = html(
      "div",
      { class: "rl-row rl-head" },
      html("h4", {}, SETTINGS.timing),
      html("label", {}, this.inFork, SETTINGS.inFork),
    );
    const sections = [
      html("section", {}, timingHead, this.dials.node),
      html("section", {}, html("h4", {}, SETTINGS.extensions), this.switches.node),
      html(
        "section",
        {},
        this.snapshots.node,
        html("h4", {}, SETTINGS.newRun),
        html("div", { class: "rl-row" }, this.size, this.start),
      ),
    ];
    root.classList.add("rl-list-panel");
    root.append(html("div", { class: "rl-list-body" }, ...sections));
  }

  /** @param {object} fields @param {boolean} isWhatIf */
  change(fields, isWhatIf) {
    const change = /** @type {const} */ ({ type: "SetConfig", ...fields });
    this.send(isWhatIf ? { type: "WhatIf", change } : change);
    if (!isWhatIf) return;
    this.inFork.checked = false;
    this.close(); // The panel has the place of the second run.
  }

  startRun() {
    this.send({ type: "NewRun", size: Number(this.size.value) });
    this.close();
  }

  close() {
    /** @type {HTMLElement | null | undefined} */
    const closeButton = this.root.closest(".rl-panel")?.querySelector("[data-do=close-panel]");
    closeButton?.focus(); // The drawer passes the focus on to the tab.
    closeButton?.click();
  }

  /** @param {SettingsState} state */
  update(state) {
    const timingRefusal = refusal(state, "SetConfig");
    this.dials.update(state.timing, timingRefusal);
    this.snapshots.update(state);
    this.switches.update(state);
    const liveRefusal = state.is_live ? SETTINGS.simulatedOnly : "";
    const runRefusal = state.is_challenge ? REFUSALS.notAllowed : liveRefusal;
    setAvailability(this.inFork, runRefusal, SETTINGS.inForkAbout);
    for (const control of [this.size, this.start])
      setAvailability(control, runRefusal, SETTINGS.newRunAbout);
    if (this.size.children.length > 0) return;
    for (let size = 1; size <= state.max_size; size++)
      this.size.append(html("option", { value: size }, sizeText(size)));
    this.size.value = String(state.size);
  }
}

export default defineView("settings", (root, send) => new SettingsPanel(root, send));
