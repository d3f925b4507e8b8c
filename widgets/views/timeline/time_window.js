// The part of a run that a timeline shows, and where its moments are on the screen.

const SHORTEST_MS = 20;
const LABEL_PX = 90;

/** Simulated milliseconds from `begin` on, `span` long, drawn `width` pixels wide. */
export class TimeWindow {
  begin = 0;
  span = 1000;
  width = 1;

  /**
   * Keeps `width` equal to the node's width, and calls `draw` after each change. Measuring the node
   * in `draw` instead would make the browser lay out the page for each frame.
   * @param {HTMLElement} node @param {() => void} draw
   */
  measure(node, draw) {
    const observer = new ResizeObserver(() => {
      this.width = node.clientWidth;
      draw();
    });
    observer.observe(node);
    return observer;
  }

  /** @param {number} ms */
  x(ms) {
    return ((ms - this.begin) / this.span) * this.width;
  }

  /** @param {number} x */
  ms(x) {
    return this.begin + (x / this.width) * this.span;
  }

  /** @param {number} ms */
  shows(ms) {
    return ms >= this.begin && ms <= this.begin + this.span;
  }

  /**
   * If the window does not show the moment `ms`, moves it so that the moment is at `share` of its
   * width. The window never begins before `earliest`.
   * @param {number} ms @param {number} share @param {number} earliest
   */
  follow(ms, share, earliest) {
    if (!this.shows(ms) || this.begin < earliest)
      this.begin = Math.max(earliest, ms - share * this.span);
  }

  /**
   * Moves the window to `begin`, but not before `earliest`, and so that at least a tenth of it is
   * before `latest`.
   * @param {number} begin @param {number} earliest @param {number} latest
   */
  moveTo(begin, earliest, latest) {
    this.begin = Math.max(earliest, Math.min(begin, latest - 0.1 * this.span));
  }

  /**
   * Scales the window's span by `factor`, within the run. The moment at `x` stays in place,
   * until the whole run fits.
   * @param {number} factor @param {number} x @param {number} earliest @param {number} latest
   */
  zoom(factor, x, earliest, latest) {
    const ms = this.ms(x);
    this.span = Math.max(
      SHORTEST_MS,
      Math.min(this.span * factor, Math.max(this.span, latest - earliest)),
    );
    if (this.span >= latest - earliest) this.begin = earliest;
    else this.moveTo(ms - (x / this.width) * this.span, earliest, latest);
  }

  /** Round moments to label, far enough apart. @param {number} unit The scale of text. */
  ticks(unit) {
    return roundNumbers(
      this.begin,
      this.begin + this.span,
      (this.span * LABEL_PX * unit) / this.width,
    );
  }
}

/**
 * The round numbers between two numbers, at least `minStep` apart.
 * @param {number} low @param {number} high @param {number} minStep
 */
export function roundNumbers(low, high, minStep) {
  const power = 10 ** Math.floor(Math.log10(minStep));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= minStep) ?? 10);
  const first = Math.ceil(low / step);
  const count = Math.floor(high / step) - first + 1;
  // toFixed removes floating-point noise, as in 0.30000000000000004.
  return Array.from({ length: count }, (_, number) => Number(((first + number) * step).toFixed(6)));
}

/**
 * A span of time that holds a growing run and a little of its future. It grows evenly with the
 * run, so that nothing jumps.
 * @param {number} end_ms
 */
export function roomFor(end_ms) {
  return 1.1 * end_ms + 100;
}
