// Finds the entries that repeat a client's request, as `with_retries` does in log_lines.py.
//
// Only the columns in view are searched: the mark explains why a command is seen twice.

import { LOG } from "./texts.js";

/** @import { Line, LogLayout } from "./log_layout.js" */
/** @typedef {{ index: number, entry: EntryState }} PlacedEntry */
/** @typedef {PlacedEntry & { original: PlacedEntry }} Retry */

/** @param {LogLayout} layout @returns {Retry[]} */
export function findRetries(layout) {
  /** @type {PlacedEntry[]} */
  const requests = [];
  for (const { index } of layout.columns) {
    const entries = new Set(layout.state.servers.map((server) => layout.entryAt(index, server)));
    for (const entry of entries) if (entry?.request) requests.push({ index, entry });
  }
  requests.sort((a, b) => a.entry.term - b.entry.term || a.index - b.index);

  /** @type {Map<string, PlacedEntry>} */
  const originals = new Map();
  const retries = [];
  for (const { index, entry } of requests) {
    const original = originals.get(entry.request);
    // A client may turn to a deposed leader last, so the terms alone don't tell which came first.
    if (original && entry.at_ms >= original.entry.at_ms) retries.push({ index, entry, original });
    if (!original) originals.set(entry.request, { index, entry });
  }
  return retries;
}

/**
 * The retry that a column's heading may name: none if a row has another entry at this index.
 * @param {number} index @param {LogLayout} layout
 */
export function retryOfColumn(index, layout) {
  const retry = layout.retries.find((candidate) => candidate.index === index);
  if (!retry) return undefined;
  const entries = layout.state.servers.map((server) => layout.entryAt(index, server));
  return entries.every((entry) => !entry || entry === retry.entry) ? retry : undefined;
}

/** The line, whose note says so if it is a retry. @param {Line} line @param {Retry[]} retries */
export function withRetry(line, retries) {
  const retry = retries.find(({ index, entry }) => index === line.index && entry === line.entry);
  if (!retry) return line;
  if (line.fate === "skipped") return { ...line, isRetry: true };
  if (!line.note) {
    const { original } = retry;
    const shortNotes = [LOG.shortRetryOf(original), LOG.retry];
    return { ...line, isRetry: true, original, note: LOG.retryOf(original), shortNotes };
  }
  const [note, ...shortNotes] = [line.note, ...line.shortNotes].map(LOG.retryWith);
  return { ...line, isRetry: true, note, shortNotes };
}

/**
 * For each of these lines, the one that is listed: the last of several equal retries stands for all.
 * @param {Line[]} lines In the order of their indexes. @returns {Map<Line, Line>}
 */
export function mergeEqualRetries(lines) {
  const likeness = (/** @type {Line} */ { entry, holders, note }) =>
    JSON.stringify([entry?.request, entry?.term, holders, note]);
  const retries = lines.filter(({ isRetry }) => isRetry);
  const listedLines = new Map(lines.map((line) => [line, line]));
  for (const group of Map.groupBy(retries, likeness).values()) {
    const last = { ...group[group.length - 1], indexes: group.map(({ index }) => index) };
    const merged = withNotes(last, last.note, ...last.shortNotes);
    for (const line of group) listedLines.set(line, merged);
  }
  return listedLines;
}

/** The indexes that a line stands for. @param {Line} line */
export function indexesOf(line) {
  return line.indexes ?? [line.index];
}

/** @param {Line} line @param {string[]} wordings @returns {Line} */
function withNotes(line, ...wordings) {
  const [note, ...shortNotes] = wordings.map((it) => LOG.equalRetries(indexesOf(line).length, it));
  return { ...line, note, shortNotes };
}

/**
 * The line, whose note names the entry that it repeats only if that is one of `lines`.
 * @param {Line} line @param {Line[]} lines
 */
export function amongLines(line, lines) {
  const { original } = line;
  if (!original || lines.some(({ entry }) => entry === original.entry)) return line;
  return withNotes(line, LOG.retry);
}
