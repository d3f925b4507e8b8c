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
  if (!retry || line.fate === "skipped") return line;
  if (!line.note) {
    const { original } = retry;
    const shortNotes = [LOG.shortRetryOf(original), LOG.retry];
    return { ...line, isRetry: true, original, note: LOG.retryOf(original), shortNotes };
  }
  const [note, ...shortNotes] = [line.note, ...line.shortNotes].map(LOG.retryWith);
  return { ...line, isRetry: true, note, shortNotes };
}

/**
 * The line, whose note names the entry that it repeats only if that is one of `lines`.
 * @param {Line} line @param {Line[]} lines
 */
export function amongLines(line, lines) {
  const { original } = line;
  if (!original || lines.some(({ entry }) => entry === original.entry)) return line;
  return { ...line, note: LOG.retry, shortNotes: [] };
}
