// Where the logs are scrolled to. The columns and the list share one position: the index that the
// list ends with. Only the entries around it are in the browser.

import { html, setAttributes } from "../../js/nodes.js";
import { LOG } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { LogLayout } from "./log_layout.js" */

/** How far a wheel or a finger moves for one index. */
const STEP_PX = 18;
const NARROWEST_THUMB = 0.1;

export class LogScroll {
  /** @type {number | null} Null while the logs follow the newest entry. */
  wanted = null;
  /** The last window that was asked for. */
  asked = "";
  /** What a wheel or a finger has moved since the last step. */
  movedPx = 0;
  begin = 1;
  end = 0;

  /** @param {HTMLElement} area @param {Send} send @param {() => void} draw */
  constructor(area, send, draw) {
    this.send = send;
    this.draw = draw;
    this.slider = html("input", { type: "range", "aria-label": LOG.scroll });
    this.slider.addEventListener("input", () => this.scrollTo(this.slider.valueAsNumber));
    area.addEventListener("wheel", (event) => this.onWheel(event), { passive: false });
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

  get cursor() {
    return Math.max(this.begin, Math.min(this.wanted ?? this.end, this.end));
  }

  /** @param {number} index */
  scrollTo(index) {
    this.wanted = index < this.end ? Math.max(this.begin, index) : null;
    this.draw();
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
    if (steps) this.scrollTo(this.cursor + steps);
  }

  /** Moves the slider, and asks for the entries around the position. @param {LogLayout} layout */
  update({ columns, capacity }) {
    const share = Math.min(0.9, columns.length / (this.end - this.begin + 1));
    const thumb = Math.round(100 * Math.max(NARROWEST_THUMB, share));
    setAttributes(this.slider, { min: this.begin, max: this.end, style: `--thumb: ${thumb}%` });
    this.slider.value = `${this.cursor}`;
    // While scrolling, a boxful on each side is at hand before the kernel answers.
    const last = this.wanted === null ? null : this.wanted + capacity;
    const count = this.wanted === null ? capacity : 3 * capacity;
    if (this.asked === `${last} ${count}`) return;
    this.asked = `${last} ${count}`;
    this.send({ type: "ScrollLog", last, count });
  }
}

/** @param {Element} list @param {number} down */
function canScroll({ scrollTop, scrollHeight, clientHeight }, down) {
  return down < 0 ? scrollTop > 0 : down > 0 && scrollTop + clientHeight < scrollHeight - 1;
}
