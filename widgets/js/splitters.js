// The two draggable dividers of the lab's grid, as ARIA window splitters. They only record the
// user's choice on the grid element, and layout.css applies it. A divider's "share" is the
// percentage of the grid that lies above it or to its left.

import { html, keepPlainKeys, setAttributes } from "./nodes.js";
import { SPLITTERS } from "./texts.js";

const KEY_STEP_PX = 20;

/**
 * The two axes. `side` is the top or left one, whose arrow comes first. Each side keeps at least
 * `smallest` × --rl-px.
 */
const AXES = /** @type {const} */ ([
  {
    name: "row",
    orientation: "horizontal",
    side: "top",
    arrows: ["ArrowUp", "ArrowDown"],
    coordinate: "y",
    dimension: "height",
    smallest: 140,
  },
  {
    name: "column",
    orientation: "vertical",
    side: "left",
    arrows: ["ArrowLeft", "ArrowRight"],
    coordinate: "x",
    dimension: "width",
    smallest: 180,
  },
]);

class Splitter {
  /** @param {HTMLElement} grid @param {(typeof AXES)[number]} axis */
  constructor(grid, axis) {
    this.grid = grid;
    this.axis = axis;
    /** The pane outlives its labs, so it keeps the share for the next one. */
    this.pane = grid.closest(".jupyterlab-sidecar");
    this.paneAttribute = `data-rl-${axis.name}-share`;
    /** The distance between the pointer and the divider when the drag began. */
    this.grabOffset = 0;
    this.node = html("div", {
      class: `rl-splitter rl-${axis.name}-splitter`,
      role: "separator",
      tabindex: "0",
      title: SPLITTERS.about,
      "aria-label": SPLITTERS[axis.name],
      "aria-orientation": axis.orientation,
    });
    this.listen();
    grid.append(this.node);
    const savedShare = this.pane?.getAttribute(this.paneAttribute);
    this.setShare(savedShare ? Number(savedShare) : null);
  }

  listen() {
    const { node, axis } = this;
    node.addEventListener("pointerdown", (event) => {
      if (event.button !== 0) return;
      node.setPointerCapture(event.pointerId);
      this.grabOffset = event[axis.coordinate] - this.origin - this.position;
    });
    node.addEventListener("pointermove", (event) => {
      if (!node.hasPointerCapture(event.pointerId)) return;
      this.moveTo(event[axis.coordinate] - this.origin - this.grabOffset);
    });
    // The focus stays where it is, so that Space still plays after a drag.
    node.addEventListener("mousedown", (event) => event.preventDefault());
    node.addEventListener("dblclick", () => this.setShare(null));
    node.addEventListener("keydown", (event) => this.onKey(event));
    keepPlainKeys(node);
    node.addEventListener("focus", () => this.announce());
  }

  get origin() {
    return this.grid.getBoundingClientRect()[this.axis.coordinate];
  }

  get length() {
    return this.grid.getBoundingClientRect()[this.axis.dimension];
  }

  /** The size of the grid's first row or column, in pixels. */
  get position() {
    const tracks = getComputedStyle(this.grid).getPropertyValue(`grid-template-${this.axis.name}s`);
    // `tracks` lists all sizes, such as "320px 180px". Take the first number.
    return Number(tracks.match(/[\d.]+/));
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const [back, forward] = this.axis.arrows;
    if (event.key === back) this.moveTo(this.position - KEY_STEP_PX);
    else if (event.key === forward) this.moveTo(this.position + KEY_STEP_PX);
    else if (event.key === "Home") this.setShare(0);
    else if (event.key === "End") this.setShare(100);
    else if (event.key === "Enter") this.setShare(null);
    else return;
    event.preventDefault();
  }

  /** @param {number} position */
  moveTo(position) {
    this.setShare((100 * position) / this.length);
  }

  /** @param {number | null} share The percentage for the first side, or null for the default. */
  setShare(share) {
    const { side, smallest } = this.axis;
    const limit = `${smallest} * var(--rl-px)`;
    const size = share === null ? null : `clamp(${limit}, ${share}%, 100% - ${limit})`;
    this.grid.style.setProperty(`--dragged-${side}`, size);
    if (this.pane) setAttributes(this.pane, { [this.paneAttribute]: share });
    this.announce();
  }

  announce() {
    const share = Math.round((100 * this.position) / this.length);
    setAttributes(this.node, { "aria-valuenow": share });
  }
}

/**
 * Adds the splitters to the grid. Returns a function that removes them.
 * @param {HTMLElement} grid
 */
export function addSplitters(grid) {
  const splitters = AXES.map((axis) => new Splitter(grid, axis));
  return () => {
    for (const { node } of splitters) node.remove();
  };
}
