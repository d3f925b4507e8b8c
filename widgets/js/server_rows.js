// What the logs and the stores share: a table with a row for each server, whose columns are as wide
// as their texts. Widths are in pixels at the lab's smallest size; --rl-px scales them.

import { html, setAttributes } from "./nodes.js";
import { makeDetail, showDetail } from "./popover.js";
import { shareTabStop } from "./tab_stop.js";
import { TextFitter } from "./text_fitter.js";

export const NAME_PX = 66;
/** From this number of servers on, a log's row has one line, and keys are in the headings. */
export const COMPACT_FROM = 6;

export class ServerRows {
  /**
   * @param {HTMLElement} root
   * @param {string} label
   * @param {() => void} draw Called when the width has changed.
   * @param {(box: HTMLElement) => void} activate Called when a cell is clicked.
   */
  constructor(root, label, draw, activate) {
    this.root = root;
    this.room = 0; // beside the names
    this.text = new TextFitter("sans-serif");
    const onclick = (/** @type {any} */ event) => {
      const box = event.target.closest("[role=button]");
      if (!box) return;
      event.preventDefault();
      activate(box);
    };
    const onkeydown = (/** @type {KeyboardEvent} */ event) =>
      ["Enter", " "].includes(event.key) && onclick(event);
    this.head = html("tr");
    this.body = html("tbody", { onclick, onkeydown });
    this.foot = html("div", { class: "rl-foot" });
    this.detail = makeDetail();
    this.refreshTabStop = shareTabStop(this.body, "[role=button]");
    const table = html("table", { class: "rl-rows" }, html("thead", {}, this.head), this.body);
    this.region = html("div", { role: "region", "aria-label": label }, table, this.foot);
    root.append(this.region, this.detail);
    this.observer = new ResizeObserver(([{ contentRect }]) => {
      if (!contentRect.width) return;
      const { fontSize, fontFamily } = getComputedStyle(root);
      this.room = (contentRect.width * 13) / Number.parseFloat(fontSize) - NAME_PX;
      this.text = new TextFitter(fontFamily);
      draw();
    });
    this.observer.observe(this.foot); // its size does not depend on what is drawn
  }

  /** Gives the view the height of this many rows. @param {number} servers */
  setCount(servers) {
    setAttributes(this.root, {
      style: `--servers: ${servers}`,
      "data-compact": servers >= COMPACT_FROM,
    });
  }

  /** @param {HTMLElement} box */
  showDetail(box, text = box.title) {
    showDetail(this.detail, box, text);
  }
}

/** @param {number} width */
export function widthStyle(width) {
  return `width: calc(${width} * var(--rl-px))`;
}

/**
 * The attributes of a cell that may be clickable.
 * @param {Element} box @param {string | false} label False if it is not.
 */
export function buttonRole(box, label) {
  const isButton = label !== false;
  return {
    "aria-label": label,
    role: isButton && "button",
    tabindex: isButton && (box.getAttribute("tabindex") ?? "-1"), // one of them is the Tab stop
    "data-lm-suppress-shortcuts": isButton && "true",
  };
}
