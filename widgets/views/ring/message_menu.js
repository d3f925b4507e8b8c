// The fields of the selected message and the actions on it, which open beside it while time stands
// still.

import { button, html, reconcile, setAttributes, setHidden } from "../../js/nodes.js";
import { CONTROL_TEXTS, MENU } from "../../text/controls.js";
import { DELAY_MS } from "../../text/message_actions.js";
import { arrivalText } from "../../text/ring.js";
import { isAvailable } from "./server_controls.js";

/** @import { Command, Send } from "../../js/runtime.js" */
/** @import { ControlName } from "../../text/controls.js" */

/** @type {{ name: ControlName, type: string, notIfHeld?: boolean, more?: object }[]} */
const CONTROLS = [
  { name: "release_message", type: "ReleaseMessage" },
  { name: "hold_message", type: "HoldMessage", notIfHeld: true },
  { name: "drop_message", type: "DropMessage" },
  { name: "duplicate_message", type: "DuplicateMessage" },
  { name: "delay_message", type: "DelayMessage", notIfHeld: true, more: { by_ms: DELAY_MS } },
];

/** @param {Send} send @param {(id: number) => void} select */
export function makeMessageMenu(send, select) {
  /** @type {FlightState} */
  let flight;
  const fields = html("p");
  const arrival = html("p", { class: "rl-soft" });
  const buttons = CONTROLS.map(({ name, type, more }) => {
    const act = () => send(/** @type {Command} */ ({ type, message: flight.id, ...more }));
    return button(CONTROL_TEXTS[name].label, {
      "data-do": name,
      "aria-description": CONTROL_TEXTS[name].about,
      onclick: act,
    });
  });
  const others = html("div", { class: "rl-others", role: "group", "aria-label": MENU.others });
  const node = html(
    "div",
    { class: "rl-wide" },
    fields,
    arrival,
    html("div", { class: "rl-row rl-buttons" }, ...buttons),
    others,
  );

  /**
   * @param {FlightState} next
   * @param {FlightState[]} bundled The others that can't be told apart from it.
   * @param {RingState} state
   */
  function update(next, bundled, state) {
    flight = next;
    // the title names its ends
    setAttributes(fields, { text: flight.label.replace(/^[^:]*: /, "") });
    setAttributes(arrival, { text: arrivalText(flight, state.now_ms) });
    const isHeld = flight.held_ms !== undefined;
    CONTROLS.forEach(({ type, notIfHeld }, place) =>
      setHidden(buttons[place], !isAvailable(state, type) || (isHeld && notIfHeld === true)),
    );
    reconcile(
      others,
      bundled,
      (one) => one.id,
      (one) => button(one.label, { onclick: () => select(one.id) }),
    );
  }

  return { node, update };
}
