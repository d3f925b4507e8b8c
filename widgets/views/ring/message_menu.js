// The menu of the selected message, with its fields and actions. It opens only while the run is
// paused.

import { button, html, reconcile, setAttributes, setHidden } from "../../js/nodes.js";
import { CONTROL_TEXTS } from "../../text/controls.js";
import { DELAY_MS } from "../../text/message_actions.js";
import { MENU } from "./menu_texts.js";
import { isAvailable } from "./server_controls.js";
import { arrivalText } from "./texts.js";

/** @import { Command, Send } from "../../js/runtime.js" */
/** @import { ControlName } from "../../text/controls.js" */

/** @type {{ name: ControlName, type: string, notIfHeld?: boolean, extraFields?: object }[]} */
const CONTROLS = [
  { name: "release_message", type: "ReleaseMessage" },
  { name: "hold_message", type: "HoldMessage", notIfHeld: true },
  { name: "drop_message", type: "DropMessage" },
  { name: "duplicate_message", type: "DuplicateMessage" },
  {
    name: "delay_message",
    type: "DelayMessage",
    notIfHeld: true,
    extraFields: { by_ms: DELAY_MS },
  },
];

/** @param {Send} send @param {(id: number) => void} select */
export function makeMessageMenu(send, select) {
  /** @type {FlightState} */
  let flight;
  const fields = html("p");
  const arrival = html("p", { class: "rl-soft" });
  const buttons = CONTROLS.map(({ name, type, extraFields }) => {
    const act = () => send(/** @type {Command} */ ({ type, message: flight.id, ...extraFields }));
    return button(CONTROL_TEXTS[name].label, {
      "data-do": name,
      "aria-description": CONTROL_TEXTS[name].about,
      onclick: act,
    });
  });
  const bundleList = html("div", { class: "rl-others", role: "group", "aria-label": MENU.others });
  const node = html(
    "div",
    { class: "rl-wide" },
    fields,
    arrival,
    html("div", { class: "rl-row rl-buttons" }, ...buttons),
    bundleList,
  );

  /**
   * @param {FlightState} newFlight
   * @param {FlightState[]} bundledFlights The other messages that are drawn at the same place.
   * @param {RingState} state
   */
  function update(newFlight, bundledFlights, state) {
    flight = newFlight;
    // Drop the label's prefix, such as "S1 → S2: ", because the menu's title already has it.
    setAttributes(fields, { text: flight.label.replace(/^[^:]*: /, "") });
    setAttributes(arrival, { text: arrivalText(flight, state.now_ms) });
    const isHeld = flight.held_ms !== undefined;
    CONTROLS.forEach(({ type, notIfHeld }, place) =>
      setHidden(buttons[place], !isAvailable(state, type) || (isHeld && notIfHeld === true)),
    );
    reconcile(
      bundleList,
      bundledFlights,
      (bundledFlight) => bundledFlight.id,
      (bundledFlight) => button(bundledFlight.label, { onclick: () => select(bundledFlight.id) }),
    );
  }

  return { node, update };
}
