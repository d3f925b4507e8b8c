// What the logs and the stores share: a table with a row for each server, whose columns are as wide
// as their texts. Widths are in pixels at the lab's smallest size; --rl-px scales them.

import { html, setAttributes } from "./nodes.js";
import { makeDetail, showDetail } from "./popover.js";
import { differences, shorten } from "./shorten.js";
import { shareTabStop } from "./tab_stop.js";

export const NAME_PX = 66;
/** From this number of servers on, a log's row has one line, and keys are in the headings. */
export const COMPACT_FROM = 6;
const MAX_MEASURED = 2000;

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
    this.font = "";
    /** @type {Map<string, number>} */
    this.widths = new Map();
    /** @type {Map<string, string>} */
    this.shortened = new Map();
    this.context = /** @type {CanvasRenderingContext2D} */ (html("canvas").getContext("2d"));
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
      this.font = fontFamily;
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

  /** @param {string} text */
  measure(text, weight = 400) {
    let width = this.widths.get(weight + text);
    if (width === undefined) {
      if (this.widths.size > MAX_MEASURED) this.widths.clear();
      this.context.font = `${weight} 12px ${this.font}`;
      width = Math.ceil(this.context.measureText(text).width);
      this.widths.set(weight + text, width);
    }
    return width;
  }

  /**
   * The text, shortened if it is too wide.
   * @param {string} text @param {number} width
   * @param {string[]} others Texts that are shown with it, from which it must look different.
   */
  fit(text, width, others, weight = 400) {
    if (this.measure(text, weight) <= width) return text;
    const places = differences(text, others);
    const key = `${weight} ${width} ${places} ${text}`;
    let short = this.shortened.get(key);
    if (short === undefined) {
      if (this.shortened.size > MAX_MEASURED) this.shortened.clear();
      short = shorten(text, places, (it) => this.measure(it, weight) <= width);
      this.shortened.set(key, short);
    }
    return short;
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
