// The script of the heartbeat model; each page has one. It tells the kernel that the page is still
// open (presence.py), reports lost messages (lost_updates.py), and reveals the line about slow
// motion (slow_motion_line.py). It uses no timer, since browsers slow down timers in background
// tabs.

import { isKernelGone, parseTexts } from "./kernel_model.js";
import { watchUpdates } from "./lost_updates.js";
import loader from "./view_loader.js";

/** The shortest time between confirmations. All views ask for one at about the same time. */
const MIN_INTERVAL_MS = 1000;

/**
 * Reveals the outputs that are true only while their cell runs. They are hidden otherwise, so a
 * notebook that was saved meanwhile does not show them.
 * @param {any} model
 */
function revealRunningCell(model) {
  const style = document.head.appendChild(document.createElement("style"));
  const update = () => {
    const cssClass = isKernelGone(model) ? "" : model.get("running_cell");
    style.textContent = cssClass && `.${cssClass}[hidden] { display: block !important }`;
  };
  model.on("change:running_cell comm_live_update", update);
  model.on("destroy", () => style.remove());
  update();
}

export default {
  /** @param {{ model: any }} context */
  initialize({ model }) {
    loader.initialize({ model });
    revealRunningCell(model);
    const { send } = parseTexts(model);
    const updates = watchUpdates();
    let confirmedAt = Number.NEGATIVE_INFINITY;
    const confirmPresence = () => {
      if (isKernelGone(model) || performance.now() - confirmedAt < MIN_INTERVAL_MS) return;
      confirmedAt = performance.now();
      send({ type: "ConfirmPresence", first_lost_update: updates.takeFirstLost() });
    };
    const onMessage = (/** @type {unknown} */ _kernel, /** @type {any} */ message) => {
      updates.noteMessage(message);
    };
    const messages = model.widget_manager?.kernel?.iopubMessage;
    messages?.connect(onMessage);
    model.on("destroy", () => messages?.disconnect(onMessage));
    // The kernel changes `roll_call` to ask who is there. A view fires "rl-silence" when it has not
    // heard from the kernel for a while (runtime.js).
    model.on("change:roll_call rl-silence", confirmPresence);
    confirmPresence();
  },
};
