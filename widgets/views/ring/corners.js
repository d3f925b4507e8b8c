// The buttons in the upper corners of the ring, which layout.js keeps free: Heal while a link has a
// fault, and Legend.

import { button, html, setHidden } from "../../js/nodes.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { CONTROL_TEXTS } from "../../text/controls.js";
import { makeLegend } from "./legend.js";
import { isAvailable } from "./server_controls.js";

/** @import { Send } from "../../js/runtime.js" */

export class Corners {
  /** @param {Send} send */
  constructor(send) {
    this.send = send;
    const { label, about } = CONTROL_TEXTS.heal;
    this.heal = button(label, {
      "data-do": "heal",
      title: `${about} (h)`,
      hidden: true,
      onclick: () => send({ type: "Heal" }),
    });
    this.legend = makeLegend();
    this.node = html(
      "div",
      { class: "rl-corners" },
      this.heal,
      this.legend.opener,
      this.legend.panel,
    );
    this.refreshTabStop = shareTabStop(this.node, "button");
  }

  /** @param {RingState} state */
  update(state) {
    setHidden(this.heal, state.links.length === 0 || !isAvailable(state, "Heal"));
    this.legend.update(state);
    this.refreshTabStop();
  }

  /** Whether it handled the key. @param {string} name @param {RingState} state */
  key(name, state) {
    if (name !== "h" || !isAvailable(state, "Heal")) return false;
    this.send({ type: "Heal" });
    return true;
  }
}
