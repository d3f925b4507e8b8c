// The script of the heartbeat model; each page has one. It tells the kernel that the page is still
// open (presence.py), reports lost messages (lost_updates.py), and keeps the notebook's pictures up
// to date (updatable_output.py). It uses no timer, since browsers slow down timers in background
// tabs.

import { isKernelGone, parseTexts } from "./kernel_model.js";
import { watchUpdates } from "./lost_updates.js";
import loader from "./view_loader.js";

/** The shortest time between confirmations. All views ask for one at about the same time. */
const MIN_INTERVAL_MS = 1000;

/**
 * The notebook's outputs that the kernel updates. Only front ends built on JupyterLab reveal them.
 * Each has a tag in its metadata, with the output's id and version.
 * @param {any} manager
 */
function* updatableOutputs(manager) {
  for (const { outputs } of manager?.context?.model?.cells ?? []) {
    for (let index = 0; index < (outputs?.length ?? 0); index += 1) {
      const tag = outputs.get(index).metadata.raft_lab;
      if (tag) yield { outputs, index, tag };
    }
  }
}

/**
 * Applies an update to the outputs that JupyterLab fails to update, as happens after a reload.
 * @param {any} manager @param {any} message
 */
function applyUpdate(manager, { header, content: { data, metadata } }) {
  if (header.msg_type !== "update_display_data" || !metadata?.raft_lab) return;
  const { id, version } = metadata.raft_lab;
  for (const { outputs, index, tag } of updatableOutputs(manager)) {
    if (tag.id === id && tag.version < version)
      outputs.set(index, { output_type: "display_data", data, metadata });
  }
}

export default {
  /** @param {{ model: any }} context */
  initialize({ model }) {
    loader.initialize({ model });
    const manager = model.widget_manager;
    const { send } = parseTexts(model);
    const updates = watchUpdates();
    let confirmedAt = Number.NEGATIVE_INFINITY;
    const confirmPresence = () => {
      if (isKernelGone(model) || performance.now() - confirmedAt < MIN_INTERVAL_MS) return;
      confirmedAt = performance.now();
      const outputs = Array.from(updatableOutputs(manager), ({ tag }) => tag);
      send({ type: "ConfirmPresence", outputs, first_lost_update: updates.takeFirstLost() });
    };
    const onMessage = (/** @type {unknown} */ _kernel, /** @type {any} */ message) => {
      updates.noteMessage(message);
      applyUpdate(manager, message);
    };
    const messages = manager?.kernel?.iopubMessage;
    messages?.connect(onMessage);
    model.on("destroy", () => messages?.disconnect(onMessage));
    // The kernel changes `roll_call` to ask who is there. A view fires "rl-silence" when it has not
    // heard from the kernel for a while (runtime.js).
    model.on("change:roll_call rl-silence", confirmPresence);
    confirmPresence();
  },
};
