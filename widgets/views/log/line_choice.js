// Chooses the lines of the list below the logs, in the same order as picture_list.py.
//
// A list that was scrolled has consecutive indexes. At the newest entry, it prefers conflicts and
// writes, so it may have gaps, and says what each one skips. Only the newest conflict may take the
// row of that text, which leaves a dashed line.

import { isBookkeeping, range } from "./log_layout.js";
import { LOG } from "./texts.js";

/** @import { Line } from "./log_layout.js" */
/** @import { FittedLine, LogLines } from "./log_lines.js" */

/** @param {FittedLine[]} lines */
export function rowsOf(lines) {
  return lines.reduce((total, { rows }) => total + rows, 0);
}

/**
 * The lines of `anchor`, and as many others as fit.
 * @param {LogLines} logLines @param {number} anchor
 */
export function chooseLines(logLines, anchor) {
  const { state, columns } = logLines.layout;
  const indexesInView = columns.map(({ index }) => index).reverse();
  const choice = new LineChoice(logLines, anchor, anchor === state.newest ? indexesInView : []);
  choice.addConflicts();
  choice.addWrites();
  const earlierIndex = choice.addIndexes(range(state.first, anchor - 1).reverse());
  const laterIndex = choice.addIndexes(range(anchor + 1, state.last));
  choice.closeGaps();
  if (earlierIndex) choice.addBeginning(earlierIndex);
  if (laterIndex) choice.addBeginning(laterIndex);
  return choice.withGaps().map((line) => ({
    ...line,
    isPartial: line.isPartial || choice.missingAt(line.index).length > 0,
  }));
}

class LineChoice {
  /**
   * @param {LogLines} logLines @param {number} anchor
   * @param {number[]} candidates The indexes that may be listed beyond a gap, the newest first.
   */
  constructor(logLines, anchor, candidates) {
    this.logLines = logLines;
    this.layout = logLines.layout;
    this.anchor = anchor;
    this.candidates = candidates;
    this.lines = logLines.wholeAt(anchor);
    this.add(this.lines); // This adds their retries.
  }

  /** Adds the writes that conflict with another entry. */
  addConflicts() {
    const conflicts = this.candidates.filter((index) => this.layout.linesAt(index).length > 1);
    for (const index of conflicts) {
      const writes = this.missingAt(index).filter(isWrite).reverse();
      for (const line of writes)
        if (!this.add([line], { reservesGaps: index !== conflicts[0] })) return;
    }
  }

  addWrites() {
    const earlierIndexes = this.candidates.filter((index) => index < this.anchor);
    this.addIndexes(earlierIndexes.filter((index) => this.layout.linesAt(index).some(isWrite)));
  }

  /** Adds indexes until one does not fit, and returns that one. @param {number[]} indexes */
  addIndexes(indexes) {
    for (const index of indexes) if (!this.add(this.missingAt(index))) return index;
    return null;
  }

  /** Fills each gap of one index, since its line may need no more room than the gap's text. */
  closeGaps() {
    const indexes = new Set(this.lines.map(({ index }) => index));
    for (const index of this.candidates)
      if (indexes.has(index - 1) && indexes.has(index + 1)) this.add(this.missingAt(index));
  }

  /** Fills the remaining rows with the beginning of an index's lines. @param {number} index */
  addBeginning(index) {
    const freeRows = this.layout.listRows - rowsOf(this.withGaps());
    // One more row becomes free if these lines close a gap.
    for (const rows of [freeRows + 1, freeRows])
      if (this.add(this.logLines.cutTo(this.missingAt(index), rows))) return;
  }

  /**
   * Adds lines with their retries if all of them fit, and returns whether they did.
   * @param {FittedLine[]} newLines
   */
  add(newLines, { reservesGaps = true } = {}) {
    const lines = [...this.lines];
    const retries = newLines.flatMap((line) => this.retryOf(line) ?? []);
    for (const line of [...newLines, ...retries]) if (!includes(lines, line)) lines.push(line);
    lines.sort((a, b) => a.index - b.index || (b.entry?.term ?? 0) - (a.entry?.term ?? 0));
    const gaps = lines.filter(({ index }, place) => lines[place + 1]?.index > index + 1);
    const fits = rowsOf(lines) + (reservesGaps ? gaps.length : 0) <= this.layout.listRows;
    if (fits) this.lines = lines;
    return fits;
  }

  /**
   * The line in which a client has repeated a write that will be overwritten. Without it, the
   * write would seem to be lost.
   * @param {Line} line
   */
  retryOf(line) {
    const request = line.entry?.request;
    if (!request || !isOverwritten(line)) return undefined;
    const isRetry = (/** @type {Line} */ other) =>
      other.entry?.request === request && !isOverwritten(other);
    const indexes = this.candidates.filter((index) => this.layout.linesAt(index).some(isRetry));
    return indexes.length ? this.logLines.wholeAt(Math.min(...indexes)).find(isRetry) : undefined;
  }

  /** @param {number} index */
  missingAt(index) {
    return this.logLines.wholeAt(index).filter((line) => !includes(this.lines, line));
  }

  /** The lines, each with the text on the gap after it. @returns {FittedLine[]} */
  withGaps() {
    const { lines } = this;
    let freeRows = this.layout.listRows - rowsOf(lines);
    return lines.map((line, place) => {
      const nextIndex = lines[place + 1]?.index ?? line.index;
      if (nextIndex <= line.index + 1) return line;
      if (freeRows <= 0) return { ...line, gap: "" };
      freeRows -= 1;
      return { ...line, gap: this.gapText(line.index + 1, nextIndex - 1), rows: line.rows + 1 };
    });
  }

  /** @param {number} first @param {number} last */
  gapText(first, last) {
    const indexes = range(first, last);
    const areNoOps = indexes.every((index) => this.layout.linesAt(index).every(isNoOp));
    return areNoOps ? LOG.unlistedNoOps(first, last) : LOG.unlisted(first, last);
  }
}

/** @param {Line[]} lines @param {Line} line */
function includes(lines, { index, entry }) {
  return lines.some((line) => line.index === index && line.entry === entry);
}

/** @param {Line} line */
function isWrite({ entry }) {
  return entry !== undefined && !isBookkeeping(entry);
}

/** @param {Line} line */
function isNoOp({ entry }) {
  return entry?.line[0] === "no-op";
}

/** @param {Line} line */
function isOverwritten({ fate }) {
  return fate === "will be overwritten";
}
