// A panel that opens beside its button, above the whole page. The browser closes it on Escape and
// on a click elsewhere.

import { html, setAttributes, viewOf } from "./nodes.js";

const GAP_PX = 5;

/**
 * The edges between which a panel can be seen: those of the window, or of the node's lab where the
 * window is unknown (front_ends.css).
 * @param {Element} node @returns {{ top: number, bottom: number }}
 */
export function visibleEdges(node) {
  const lab = node.closest(".rl-whole-lab");
  if (lab && getComputedStyle(lab).getPropertyValue("--rl-window") === "unknown")
    return lab.getBoundingClientRect();
  return { top: 0, bottom: document.documentElement.clientHeight };
}

/**
 * Positions a panel below the node, or above it if there is no room below. The panel stays within
 * the node's view if that is wide enough, and always within the window.
 * @param {HTMLElement} panel @param {Element} node
 */
export function placeBeside(panel, node) {
  const { left, top, bottom } = node.getBoundingClientRect();
  const { width, height } = panel.getBoundingClientRect();
  const x = Math.min(left, viewOf(node).getBoundingClientRect().right - width - GAP_PX);
  const edges = visibleEdges(node);
  const y = bottom + GAP_PX + height < edges.bottom ? bottom + GAP_PX : top - GAP_PX - height;
  panel.style.translate = `${Math.max(GAP_PX, x)}px ${Math.max(edges.top + GAP_PX, y)}px`;
}

/**
 * Creates the panel that `opener` opens. The caller must add it to the opener's view.
 * @param {HTMLButtonElement} opener @param {(Node | string)[]} children
 */
export function makePopover(opener, ...children) {
  const panel = html("div", { class: "rl-popover", popover: "auto" }, ...children);
  const place = () => {
    if (panel.isConnected) placeBeside(panel, opener);
    else removeEventListener("scroll", place, true);
  };
  panel.addEventListener("toggle", (/** @type {any} */ event) => {
    if (event.newState === "open") {
      place();
      addEventListener("scroll", place, true);
    } else {
      removeEventListener("scroll", place, true);
      panel.style.translate = "";
    }
  });
  opener.popoverTargetElement = panel;
  return panel;
}

/** A popover for the whole of a text that is shown shortened. */
export function makeDetail() {
  return html("div", { class: "rl-popover rl-detail", popover: "auto", role: "status" });
}

/** @param {HTMLElement} detail @param {HTMLElement} anchor @param {string} text */
export function showDetail(detail, anchor, text) {
  setAttributes(detail, { text });
  detail.showPopover();
  placeBeside(detail, anchor);
}
