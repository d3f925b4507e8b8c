// Shows that the kernel has not carried out a command yet. The clicked control is marked as busy.
// If the command has to wait for a running cell, a notice says so too, because the control may be
// in a menu that has closed.

import { html } from "./nodes.js";
import { LAB } from "./texts.js";

/** @import { Command, Model } from "./runtime.js" */

/** A shorter wait gets no notice. */
const NOTICE_DELAY_MS = 700;

/** Views also send these without a click, so they get no notice, even after a user's scroll. */
const AUTOMATIC = ["HoldIntroduction", "ResizePlot", "ResizeWindow", "ScrollLog", "ShowKeys"];

/**
 * Whether the kernel will read no command until a cell has ended. The kernel reports this itself,
 * since a late answer could also be due to a slow browser.
 * @param {Model} [heartbeat]
 */
export function isBlockedByCell(heartbeat) {
  return Boolean(heartbeat?.get("running_cell") && !heartbeat.get("has_subshell"));
}

/**
 * The notice appears among the toasts of the lab, or on top of a view that stands alone.
 * @param {HTMLElement} root @param {Model} [heartbeat]
 */
function makeNotice(root, heartbeat) {
  const node = html("div", { class: "rl-toast rl-waiting", role: "status" }, LAB.waitingForCell);
  let timer = 0;
  const showIfBlocked = () => {
    if (node.isConnected || !isBlockedByCell(heartbeat)) return;
    const toasts = root.closest(".rl-lab")?.querySelector(".rl-toasts");
    (toasts ?? root).append(node);
  };
  return {
    // The check repeats, because the news that a cell has started can arrive after the click.
    startWaiting: () => {
      timer ||= window.setInterval(showIfBlocked, NOTICE_DELAY_MS);
    },
    stopWaiting: () => {
      clearInterval(timer);
      timer = 0;
      node.remove();
    },
  };
}

/**
 * Tracks a view's pending commands. Call the result's `noteCommand` before sending each command.
 * @param {Model} model @param {HTMLElement} root @param {Model} [heartbeat]
 */
export function showPending(model, root, heartbeat) {
  const notice = makeNotice(root, heartbeat);
  /** @type {Element | null} */
  let clickedControl = null;
  /** @type {Set<Element>} */
  const busyControls = new Set();
  const noteClick = (/** @type {Event} */ { target }) => {
    clickedControl = target instanceof Element ? target.closest("button, [role=button]") : null;
  };
  root.addEventListener("click", noteClick, true);
  const finish = () => {
    for (const control of busyControls) control.removeAttribute("aria-busy");
    busyControls.clear();
    notice.stopWaiting();
  };
  model.on("change:handled", finish);
  return {
    noteCommand: (/** @type {Command} */ { type }) => {
      // An exported page has no kernel to wait for.
      if (model.get("handled") === undefined || AUTOMATIC.includes(type)) return;
      notice.startWaiting();
      if (!clickedControl) return;
      clickedControl.setAttribute("aria-busy", "true");
      busyControls.add(clickedControl);
    },
    stop: () => {
      finish();
      model.off("change:handled", finish);
    },
  };
}
