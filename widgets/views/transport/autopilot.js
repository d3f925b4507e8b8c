// The autopilot's strength.

import { html, setAttributes, setAvailability } from "../../js/nodes.js";
import { TRANSPORT } from "../../text/views.js";
import { makeSelect } from "./speed.js";

/** @import { Send } from "../../js/runtime.js" */

/** @type {TransportState["autopilot"][]} */
const STRENGTHS = ["off", "mild", "medium", "wild"];

export class AutopilotSelect {
  /** @param {Send} send */
  constructor(send) {
    const options = STRENGTHS.map((strength) =>
      html("option", { value: strength }, `Autopilot: ${strength}`),
    );
    const onchange = () =>
      send({ type: "SetAutopilot", strength: STRENGTHS[this.node.selectedIndex] });
    this.node = makeSelect(
      { "aria-label": "autopilot", "data-do": "autopilot", onchange },
      ...options,
    );
  }

  /** @param {TransportState} state */
  update({ autopilot, can_continue }) {
    setAvailability(this.node, can_continue ? "" : TRANSPORT.readOnly, TRANSPORT.autopilot);
    setAttributes(this.node, { class: autopilot === "off" ? null : "rl-on" });
    if (this.node.value !== autopilot) this.node.value = autopilot;
  }
}
