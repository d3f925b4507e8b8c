// Where the logs are scrolled to. The columns and the list share one position: the index that the
// list ends with. Only the entries around it are in the browser.

import { html, setAttributes } from "../../js/nodes.js";
import { LOG } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { LogLines } from "./log_lines.js" */

/** How far a wheel or a finger moves for one index. */
const STEP_PX = 18;
const NARROWEST_THUMB = 0.2;
/** @type {Record<string, number>} */
const KEY_STEPS = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 };

export class LogScroll {
  /** @type {number | null} The index scrolled to, or null while following the newest entry. */
  targetIndex = null;
  /** The window that was last requested from the kernel. */
  lastRequest = "";
  /** How far a wheel or a finger has moved since the last step. */
  movedPx = 0;
  /** The first and the last index of the logs. log_grid.js sets these, and `newest`. */
  begin = 1;
  end = 0;
  /** The end of the most up-to-date log; of two compared runs, that of the selected one. */
  newest = 0;
  /** Whether these are the logs of the second of two runs. */
  isCompared = false;
  /** @type {LogLines | undefined} */
  lines;

  /** @param {HTMLElement} area @param {Send} send @param {() => void} draw */
  constructor(area, send, draw) {
    this.send = send;
    this.draw = draw;
    this.slider = html("input", { type: "range", "aria-label": LOG.scroll });
    this.slider.addEventListener("input", () => this.scrollTo(this.slider.valueAsNumber));
    area.addEventListener("wheel", (event) => this.onWheel(event), { passive: false });
    area.addEventListener("keydown", (event) => this.onKey(event));
    let fingerX = 0;
    area.addEventListener("pointerdown", (event) => {
      fingerX = event.clientX;
    });
    area.addEventListener("pointermove", ({ pointerType, target, clientX }) => {
      if (pointerType !== "touch" || target === this.slider) return;
      this.move(fingerX - clientX);
      fingerX = clientX;
    });
  }

  /** The index that the list ends with. */
  get cursor() {
    return this.clamp(this.targetIndex ?? this.newest);
  }

  get isAtNewest() {
    return this.cursor === this.clamp(this.newest);
  }

  /** @param {number} index */
  clamp(index) {
    return Math.max(this.begin, Math.min(index, this.end));
  }

  /** @param {number} index */
  scrollTo(index) {
    this.targetIndex = this.clamp(index);
    if (this.isAtNewest) this.targetIndex = null;
    this.draw();
  }

  /**
   * Scrolls with the arrow keys, unless the slider or a cell has the focus.
   * @param {KeyboardEvent} event
   */
  onKey(event) {
    const step = KEY_STEPS[event.key];
    const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey;
    if (!step || !isPlain || !this.lines?.layout.hasList) return;
    if (event.target !== event.currentTarget) return;
    event.preventDefault();
    this.scrollTo(this.cursor + step);
  }

  /** At either end, the wheel scrolls the page. @param {WheelEvent} event */
  onWheel(event) {
    const { deltaX, deltaY, deltaMode, ctrlKey } = event;
    const list = /** @type {Element} */ (event.target).closest("ol");
    const scrollsItself = list !== null && list.scrollHeight > list.clientHeight + 1;
    const delta = Math.abs(deltaX) > Math.abs(deltaY) ? deltaX : deltaY;
    const isAtEnd = this.cursor === (delta < 0 ? this.begin : this.end);
    if (ctrlKey || isAtEnd || !this.slider.checkVisibility()) return;
    if (scrollsItself && canScroll(list, deltaY)) return;
    event.preventDefault();
    this.move(deltaMode === WheelEvent.DOM_DELTA_PIXEL ? delta : delta * STEP_PX);
  }

  /** @param {number} pixels */
  move(pixels) {
    this.movedPx += pixels;
    const steps = Math.trunc(this.movedPx / STEP_PX);
    this.movedPx -= steps * STEP_PX;
    const target = this.clamp(this.cursor + steps);
    if (target === this.cursor || !this.lines?.layout.hasList) return;
    this.scrollTo(this.lines.reach(this.cursor, target));
  }

  /** Moves the slider, and asks for the entries around the position. @param {LogLines} lines */
  update(lines) {
    this.lines = lines;
    const { columns, capacity, isScrolling } = lines.layout;
    const share = columns.length / (this.end - this.begin + 1);
    const thumb = Math.round(100 * Math.max(NARROWEST_THUMB, Math.min(0.9, share)));
    setAttributes(this.slider, {
      min: this.begin,
      max: this.end,
      style: `--thumb: ${thumb}%`,
      "data-all-in-view": !isScrolling && this.isAtNewest,
    });
    this.slider.value = `${this.cursor}`;
    const { last, count } = this.windowFor(capacity);
    if (this.lastRequest === `${last} ${count}`) return;
    this.lastRequest = `${last} ${count}`;
    this.send({ type: "ScrollLog", last, count });
  }

  /**
   * The entries that the kernel must send: `count` indexes up to `last`, or around the newest entry
   * if `last` is null. `capacity` is the number of indexes that fill the view.
   * @param {number} capacity
   */
  windowFor(capacity) {
    // While scrolling, ask for `capacity` more on each side, to show before the kernel answers.
    if (this.targetIndex !== null)
      return { last: this.targetIndex + capacity, count: 3 * capacity };
    if (!this.isCompared) return { last: null, count: capacity };
    // A compared run follows the selected run's newest entry. Rounding `last` to a multiple of
    // `capacity` avoids a new request for every entry.
    return { last: (Math.ceil(this.newest / capacity) + 2) * capacity, count: 4 * capacity };
  }
}

/**
 * Whether the list can scroll further in this direction.
 * @param {Element} list
 * @param {number} deltaY
 */
function canScroll({ scrollTop, scrollHeight, clientHeight }, deltaY) {
  if (deltaY < 0) return scrollTop > 0;
  return deltaY > 0 && scrollTop + clientHeight < scrollHeight - 1;
}
