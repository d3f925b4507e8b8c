// Chooses the lines of the list below the logs, and their rows, as line_choice.py does.
//
// A list that was scrolled has consecutive indexes. At the newest entry, it takes the unusual
// entries in view first, and then prefers writes, so it may have gaps. To make room for an unusual
// entry, it cuts long commands rather than listing fewer, except the newest index's.

import { RED_FATES, UNUSUAL_KINDS } from "./constants.js";
import { isBookkeeping, range } from "./log_layout.js";
import { indexesOf } from "./retries.js";
import { LOG } from "./texts.js";

/** @import { Line } from "./log_layout.js" */
/** @import { LogLines } from "./log_lines.js" */

/**
 * The lines of `anchor` and as many others as fit, each with the number of rows that it gets.
 * @param {LogLines} logLines @param {number} anchor
 */
export function chooseLines(logLines, anchor) {
  const { state, listRows } = logLines.layout;
  const inView = anchor === state.newest ? linesInView(logLines) : [];
  const unusual = unusualLines(logLines, inView);
  const chosen = new Set(logLines.at(anchor).toReversed());
  const wrappedRows = logLines.rowsOf(chosen) - chosen.size;
  // An index that overflows the list by itself scrolls.
  if (logLines.rowsOf(chosen) > listRows)
    return new Map([...chosen].map((line) => [line, logLines.rowsOf([line])]));
  for (const group of unusualGroups(unusual, inView))
    if (new Set([...chosen, ...group]).size + wrappedRows <= listRows)
      for (const line of group) chosen.add(line);
  const fitWhole = logLines.rowsOf(chosen) <= listRows;

  const usual = usualOrder(logLines, anchor, inView);
  // Conflicting commands may differ only at their ends, so no ordinary line cuts them.
  const keptWhole = [...chosen].filter(
    ({ index }) => index === anchor || (fitWhole && logLines.at(index).length > 1),
  );
  const mostLines = listRows - logLines.rowsOf(keptWhole) + keptWhole.length;
  const wantedCount = Math.min(countStarted(logLines, usual), mostLines);
  for (const line of usual.filter((line) => !unusual.includes(line))) {
    if (chosen.size >= wantedCount && logLines.rowsOf(chosen) >= listRows) break;
    chosen.add(line);
  }
  return shareRows(logLines, [...new Set([...keptWhole, ...chosen])]);
}

/**
 * What these lines leave out: the most important unusual entries in view, or else their gaps.
 * @param {LogLines} logLines @param {Line[]} lines
 */
export function omissionOf(logLines, lines) {
  const isListed = (/** @type {Line} */ { index, entry }) =>
    lines.some((line) => line.index === index && line.entry === entry);
  const unlisted = unusualLines(logLines, linesInView(logLines)).filter((line) => !isListed(line));
  const kinds = unlisted.flatMap((line) => indexesOf(line).map(() => unusualKind(logLines, line)));
  if (kinds.length) return LOG.unlistedKind(kinds[0], kinds.lastIndexOf(kinds[0]) + 1);
  const listed = lines.flatMap(indexesOf);
  const between = listed.length ? range(Math.min(...listed), Math.max(...listed)) : [];
  const skipped = between.filter((index) => !listed.includes(index));
  if (!skipped.length) return "";
  const [first, last] = [Math.min(...skipped), Math.max(...skipped)];
  if (last - first >= skipped.length) return LOG.unlistedBetween(skipped.length);
  const areNoOps = skipped.every((index) => logLines.at(index).every(isNoOp));
  return areNoOps ? LOG.unlistedNoOps(first, last) : LOG.unlisted(first, last);
}

/** The lines of all columns, the newest first. @param {LogLines} logLines */
function linesInView(logLines) {
  const lines = logLines.layout.columns.flatMap(({ index }) => logLines.at(index));
  return [...new Set(lines.reverse())];
}

/** A key of UNUSUAL_KINDS, or "". @param {LogLines} logLines @param {Line} line */
function unusualKind(logLines, line) {
  if (RED_FATES.includes(line.fate)) return line.fate;
  if (line.isRetry || line.fate === "skipped") return "repeat";
  return isWrite(line) && logLines.at(line.index).length > 1 ? "conflict" : "";
}

/** The unusual lines by kind, with writes first. @param {LogLines} logLines @param {Line[]} lines */
function unusualLines(logLines, lines) {
  const writesFirst = lines.toSorted((a, b) => Number(isWrite(b)) - Number(isWrite(a)));
  return Object.keys(UNUSUAL_KINDS).flatMap((kind) =>
    writesFirst.filter((line) => unusualKind(logLines, line) === kind),
  );
}

/**
 * Lines that are listed together or not at all. Without its retry, a write that will be
 * overwritten would seem to be lost. The entries that retries name come last.
 * @param {Line[]} unusual @param {Line[]} inView
 */
function unusualGroups(unusual, inView) {
  const groups = unusual.map((line) => {
    const request = isOverwritten(line) && line.entry?.request;
    const retry = inView.findLast((it) => it.entry?.request === request && !isOverwritten(it));
    return request && retry ? [line, retry] : [line];
  });
  const isNamed = (/** @type {Line} */ { entry }) =>
    unusual.some(({ original }) => original && original.entry === entry);
  const originals = inView.filter((line) => isNamed(line) && !unusual.includes(line));
  return [...groups, ...originals.map((line) => [line])];
}

/**
 * The lines in the order in which they fill the list: the anchor's, those in view before it, and
 * then its neighbours. A run of no-ops and sessions gives way to earlier writes.
 * @param {LogLines} logLines @param {number} anchor @param {Line[]} inView
 */
function usualOrder(logLines, anchor, inView) {
  const { state, listRows, retries } = logLines.layout;
  const writes = new Set(inView.filter(isWrite).map(({ index }) => index));
  const isPreferred = (/** @type {number} */ index) =>
    writes.has(index) || (writes.has(index - 1) && (writes.has(index + 1) || index + 1 === anchor));
  const indexes = new Set([
    anchor,
    ...inView.map(({ index }) => index).filter((index) => index < anchor && isPreferred(index)),
    ...range(Math.max(state.first, anchor - listRows - retries.length), anchor - 1).reverse(),
    ...range(anchor + 1, Math.min(state.last, anchor + listRows + retries.length)),
  ]);
  // Of conflicting entries, the older one has the note, so it comes first.
  return [...new Set([...indexes].flatMap((index) => logLines.at(index).toReversed()))];
}

/** How many of these lines begin within the list. @param {LogLines} logLines @param {Line[]} lines */
function countStarted(logLines, lines) {
  let freeRows = logLines.layout.listRows;
  for (const [place, line] of lines.entries()) {
    if (freeRows <= 0) return place;
    freeRows -= logLines.rowsOf([line]);
  }
  return lines.length;
}

/** Each line gets a row, and the first ones the rest. @param {LogLines} logLines @param {Line[]} lines */
function shareRows(logLines, lines) {
  let spareRows = logLines.layout.listRows - lines.length;
  /** @type {Map<Line, number>} */
  const rowsByLine = new Map();
  for (const line of lines) {
    const rows = Math.min(logLines.rowsOf([line]), 1 + spareRows);
    spareRows -= rows - 1;
    rowsByLine.set(line, rows);
  }
  return rowsByLine;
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
