// The lab's grid. Each view has a model of its own, so their shared state is on the grid's element:
//
//   class rl-without-NAME   the view is not chosen (lab_grid.py at first, and then `chooseViews`)
//   class rl-lab-comparing  two runs are shown (lab_grid.py)
//   class rl-lab-few-logs   the cluster has few servers (lab_grid.py)
//   class rl-about-stores   the checks have found something that kvStore shows (lab_grid.py)
//   data-preferred          the view that the user asked for while others had to give way
//   data-panel, data-why    a panel (drawer.js) or an answer (why.js) is open
//   data-open-tab           the title of that panel (drawer.js)
//
// `startGrid` follows all this, and tells layout.css where each part goes.

import { arrange, VIEWS } from "./arrangement.js";
import { setAttributes, unitOf } from "./nodes.js";
import { addSplitters } from "./splitters.js";

/** @import { Situation, ViewName } from "./arrangement.js" */

/** From this ratio of width to height, two views stand side by side. */
const WIDE_RATIO = 1.8;

/** From this height, in units of --rl-px, a compared run shows both its logs and its stores. */
const TALL_UNITS = { fewLogs: 520, manyLogs: 620 };

const INPUTS = ["class", "data-preferred", "data-panel", "data-open-tab", "data-why"];

/** @param {Element} grid */
export function chosenViews(grid) {
  return VIEWS.filter((name) => !grid.classList.contains(`rl-without-${name}`));
}

/** The chosen views that have a place at the moment. @param {Element} grid */
export function shownViews(grid) {
  return VIEWS.filter((name) => !grid.matches(`[data-hidden~=${name}]`));
}

/** @param {Element} grid @param {ViewName[]} names At least one. */
export function chooseViews(grid, names) {
  for (const name of VIEWS) grid.classList.toggle(`rl-without-${name}`, !names.includes(name));
}

/**
 * Gives this view a place, even if not all chosen ones have one.
 * @param {Element} grid @param {ViewName} name
 */
export function preferView(grid, name) {
  setAttributes(grid, { "data-preferred": name });
}

/**
 * Whether the views are stacked, as on a phone, and the grid has no columns.
 * @param {Element} grid
 */
export function isStacked(grid) {
  return getComputedStyle(grid).getPropertyValue("--left") === "";
}

/**
 * Calls `start` with the grid of the view's lab, once the view is visible in one. It returns the
 * function to call now and whenever the choice or the places of the views change.
 * @param {HTMLElement} root @param {(grid: HTMLElement) => () => void} start
 * @returns {() => void} A function that stops this.
 */
export function followGrid(root, start) {
  /** @type {MutationObserver | undefined} */
  let changeObserver;
  let frame = 0;
  const begin = () => {
    const grid = root.closest(".rl-lab")?.querySelector(".rl-lab-runs");
    if (!(grid instanceof HTMLElement)) return;
    sizeObserver.disconnect();
    const update = start(grid);
    changeObserver = new MutationObserver(update);
    changeObserver.observe(grid, { attributeFilter: [...INPUTS, "data-hidden"] });
    update();
  };
  const sizeObserver = new ResizeObserver(() => {
    cancelAnimationFrame(frame);
    // Sizes must not change inside a ResizeObserver.
    if (root.offsetParent) frame = requestAnimationFrame(begin);
  });
  sizeObserver.observe(root);
  return () => {
    cancelAnimationFrame(frame);
    sizeObserver.disconnect();
    changeObserver?.disconnect();
  };
}

/** @param {HTMLElement} grid @returns {Situation} */
function situationOf(grid) {
  const hasColumns = !isStacked(grid);
  const panel = grid.getAttribute("data-panel");
  const preferred = VIEWS.filter((name) => name === grid.dataset.preferred);
  if (grid.matches(".rl-about-stores[data-open-tab=Checks]")) preferred.push("stores", "logs");
  const tallUnits = TALL_UNITS[grid.matches(".rl-lab-few-logs") ? "fewLogs" : "manyLogs"];
  return {
    chosen: chosenViews(grid),
    preferred,
    panel: hasColumns ? panel : null, // Stacked views scroll, so a panel replaces none.
    hasAnswer: hasColumns && grid.hasAttribute("data-why"),
    isComparing: grid.matches(".rl-lab-comparing"),
    isWide: grid.clientWidth >= WIDE_RATIO * grid.clientHeight,
    isTall: hasColumns && grid.clientHeight >= tallUnits * unitOf(grid),
  };
}

/** The heights of the rows, for `grid-template-rows`. @param {string[][]} rows */
function rowHeights(rows) {
  const topIndex = rows.findIndex(([left]) => left !== "title");
  return rows.map(([left], index) => {
    if (left === "title") return "var(--title)";
    if (index === topIndex) return "var(--top)";
    return left === "logs" ? "minmax(0, 5fr)" : "minmax(0, 4fr)";
  });
}

/** @param {HTMLElement} grid */
function layOut(grid) {
  if (!grid.offsetParent) return; // It has no size to go by, and is laid out when it gets one.
  if (!grid.matches(".rl-lab-comparing, [data-panel], [data-why]"))
    setAttributes(grid, { "data-preferred": null });
  const rows = arrange(situationOf(grid));
  const parts = rows.flat();
  const [top, bottom] = rows.filter(([left]) => left !== "title");
  const hiddenParts = [...VIEWS, "title"].filter((name) => !parts.includes(name));
  if (!parts.includes(".")) hiddenParts.push("compared");
  grid.style.setProperty("--areas", rows.map((row) => `"${row.join(" ")}"`).join(" "));
  grid.style.setProperty("--rows", rowHeights(rows).join(" "));
  // The lines between the parts. layout.css puts the splitters on them.
  const lines = {
    top: top[0] !== top[1],
    bottom: bottom[0] !== bottom[1],
    left: top[0] !== bottom[0],
    right: top[1] !== bottom[1] || top[1] === ".",
  };
  const lineNames = Object.entries(lines).flatMap(([name, exists]) => (exists ? [name] : []));
  setAttributes(grid, { "data-hidden": hiddenParts.join(" "), "data-lines": lineNames.join(" ") });
}

/**
 * Lays out the grid that holds this ring, which every lab has. Returns a function that stops that.
 * @param {HTMLElement} ring
 */
export function startGrid(ring) {
  let frame = 0;
  /** @type {ResizeObserver | undefined} */
  let sizeObserver;
  /** @type {(() => void) | undefined} */
  let removeSplitters;
  const stopFollowing = followGrid(ring, (grid) => {
    if (ring.closest(".rl-lab-compared")) return () => {};
    sizeObserver = new ResizeObserver(() => {
      cancelAnimationFrame(frame);
      frame = requestAnimationFrame(() => layOut(grid));
    });
    sizeObserver.observe(grid);
    removeSplitters = addSplitters(grid);
    return () => layOut(grid);
  });
  return () => {
    stopFollowing();
    cancelAnimationFrame(frame);
    sizeObserver?.disconnect();
    removeSplitters?.();
  };
}
