// One server's row of the logs: its name and state, its snapshot, its entries and its folds.

import { html, reconcile, setAttributes, termClass } from "../../js/nodes.js";
import { buttonRole } from "../../js/server_rows.js";
import { PLACES } from "../../text/ring.js";
import { ENTRY, LOG } from "../../text/views.js";

/** @import { ServerRows } from "../../js/server_rows.js" */
/** @import { Column } from "./log_columns.js" */
/**
 * @typedef {{
 *   state: LogState, rows: ServerRows, isCompact: boolean,
 *   highlighted?: { servers: string[], index: number },
 *   fixed: Record<string, number>, columns: (Column | string)[],
 * }} Grid What is drawn. fixed: the widths of the columns before the entries.
 */

const NARROWEST_PX = 42;
const NARROWEST_COMPACT_PX = 32; // the paper's Figure 7 fits into a docked lab
const PADDING_PX = 10;
const COMMIT_MARK_PX = 6;
const TERM_PX = 10;

/** @param {Column | string} column */
export function columnKey(column) {
  if (typeof column === "string") return column;
  return column.isFold ? `fold ${column.first}` : column.first;
}

/**
 * @param {number} index @param {LogRowState} server @param {LogState} state
 * @returns {EntryState | undefined}
 */
function entryAt(index, server, state) {
  return state.entries[server.cells[state.ranked.indexOf(index)] ?? -1];
}

/** @param {number} index @param {LogState} state */
function entriesAt(index, state) {
  const entries = new Set(state.servers.map((server) => entryAt(index, server, state)));
  return [...entries].filter((entry) => entry !== undefined);
}

/** The key in the heading of a compact column, or "". @param {number} index @param {Grid} grid */
export function sharedKey(index, { state, isCompact }) {
  const entries = isCompact ? entriesAt(index, state) : [];
  const keys = new Set(entries.map(([, key, value]) => (value ? key : "")));
  return keys.size === 1 ? [...keys][0] : "";
}

/**
 * The texts of a cell, each with its font weight and the room that it needs around it.
 * @param {EntryState} entry @param {number} index @param {Grid} grid
 */
function linesOf([term, key, value], index, grid) {
  const beside = PADDING_PX + TERM_PX * String(term).length;
  const line = sharedKey(index, grid) ? value : `${key} ${value}`;
  const [above, below] = grid.isCompact ? [line, ""] : [key, value];
  return [
    { text: above, weight: 400, margin: grid.isCompact || value ? beside : PADDING_PX },
    { text: below, weight: 600, margin: PADDING_PX + COMMIT_MARK_PX },
  ];
}

/** @type {WeakMap<Grid, string[]>} */
const textsOfGrids = new WeakMap();

/** The keys and values, which must look different when shortened. @param {Grid} grid */
export function allTexts(grid) {
  let texts = textsOfGrids.get(grid);
  if (!texts) {
    texts = grid.state.ranked.flatMap((index) => {
      const lines = entriesAt(index, grid.state).flatMap((entry) => linesOf(entry, index, grid));
      return [sharedKey(index, grid), ...lines.map(({ text }) => text)];
    });
    textsOfGrids.set(grid, texts);
  }
  return texts;
}

/** The width in which all entries of an index can be read. @param {number} index @param {Grid} grid */
export function entryWidth(index, grid) {
  const lines = entriesAt(index, grid.state).flatMap((entry) => linesOf(entry, index, grid));
  return Math.max(
    grid.isCompact ? NARROWEST_COMPACT_PX : NARROWEST_PX,
    grid.rows.text.measure(String(index)),
    grid.rows.text.measure(sharedKey(index, grid)) + PADDING_PX,
    ...lines.map(({ text, weight, margin }) => grid.rows.text.measure(text, weight) + margin),
  );
}

/** @param {(string | boolean | undefined)[]} names */
function classes(...names) {
  return names.filter(Boolean).join(" ");
}

/** @param {Element} row @param {LogRowState} server @param {Grid} grid */
export function updateLogRow(row, server, grid) {
  const violated = grid.state.violated?.includes(server.id);
  setAttributes(row, { class: classes(!server.alive && "rl-crashed", violated && "rl-violated") });
  reconcile(row, grid.columns, columnKey, makeCell, (cell, column) => {
    if (typeof column !== "string")
      (column.isFold ? updateFold : updateEntry)(cell, column, server, grid);
    else if (column === "name") updateName(cell, server);
    else if (column === "notes") updateNotes(cell, server);
    else if (column === "snapshot") updateSnapshot(cell, server, grid);
  });
}

/** @param {Column | string} column */
function makeCell(column) {
  if (column === "name") return html("th", { scope: "row" }, html("b"), " ", html("small"));
  if (column === "notes")
    return html("td", { class: "rl-notes" }, html("small"), " ", html("small"));
  if (column === "rest") return html("td");
  if (typeof column === "string") return html("td", {}, html("div"));
  if (column.isFold)
    return html("td", {}, html("div", {}, html("div"), html("span"), html("small")));
  const box = html("div", {}, html("i"), html("span"), html("b"));
  return html("td", { "data-index": column.first }, box);
}

/** @param {Element} cell @param {LogRowState} server */
function updateName(cell, { id, alive, halted, paused, place, role, sent }) {
  const [name, note] = cell.children;
  const [up, down] = [paused ? "paused" : PLACES[place], halted ? "halted" : "crashed"];
  setAttributes(cell, { title: halted || sent || null });
  setAttributes(name, { text: id, class: alive && role === "leader" ? "rl-lead" : null });
  setAttributes(note, { text: alive ? up : down });
}

/** The leader's matchIndex and nextIndex. @param {Element} cell @param {LogRowState} server */
function updateNotes(cell, { sending, sent, match, next }) {
  const lines =
    sending === "snapshot"
      ? ["gets a", "snapshot"]
      : [`match ${match ?? "?"}`, `next ${next ?? "?"}`];
  setAttributes(cell, { title: sent || null });
  for (const [place, line] of lines.entries())
    setAttributes(cell.children[place], { text: sending && line });
}

/** @param {Element} cell @param {LogRowState} server @param {Grid} grid */
function updateSnapshot(cell, { id, alive, commit, snapshot }, { columns }) {
  const [box] = cell.children;
  const hasColumn = columns.some((column) => columnKey(column) === commit);
  setAttributes(cell, { "data-commit": alive && commit === snapshot?.index && !hasColumn });
  setAttributes(box, { hidden: !snapshot });
  if (!snapshot) return;
  setAttributes(box, {
    ...buttonRole(box, `${id}: snapshot to ${snapshot.index}`),
    class: `rl-entry rl-block ${termClass(snapshot.term)}`,
    text: `to ${snapshot.index}`,
    title: snapshot.text,
    "data-snapshot": snapshot.index,
  });
}

/** @param {Element} cell @param {Column} column @param {LogRowState} server @param {Grid} grid */
function updateFold(cell, column, server, grid) {
  const [box] = cell.children;
  const first = Math.max(column.first, (server.snapshot?.index ?? 0) + 1);
  const last = Math.min(column.last, server.last);
  const isHeld = first <= last;
  setAttributes(cell, {
    "data-first": first,
    "data-last": last,
    "data-commit": server.alive && isHeld && last === server.commit,
  });
  setAttributes(box, {
    ...buttonRole(box, isHeld && `entries ${first} to ${last} of ${server.id}`),
    class: isHeld ? `rl-fold ${foldClass(last, server)}` : emptyClass(column.first, server),
    title: isHeld && LOG.fold(first, last, server.commit),
  });
  setAttributes(box.children[1], { text: isHeld ? `${last - first + 1} more` : "" });
  const hidesCommit = !grid.isCompact && first <= server.commit && server.commit < last;
  setAttributes(box.children[2], { text: hidesCommit ? `commit ${server.commit}` : "" });
  reconcile(
    box.children[0],
    server.terms.filter(([from, to]) => isHeld && from <= last && to >= first),
    ([from]) => from,
    () => html("span"),
    (stripe, [from, to, term]) => {
      const count = Math.min(to, last) - Math.max(from, first) + 1;
      setAttributes(stripe, { class: termClass(term), style: `flex: ${count}` });
    },
  );
}

/** @param {Element} cell @param {Column} column @param {LogRowState} server @param {Grid} grid */
function updateEntry(cell, { first: index, width }, server, grid) {
  const [box] = cell.children;
  const entry = entryAt(index, server, grid.state);
  const { servers = [], index: told = 0 } = grid.highlighted ?? {};
  const isTold = entry && index === told && (!servers[0] || servers.includes(server.id));
  setAttributes(cell, {
    class: isTold ? "rl-highlighted" : null,
    "data-commit": server.alive && index === server.commit,
  });
  const { label, ...attributes } = entry
    ? entryAttributes(entry, index, server, grid)
    : { class: emptyClass(index, server), title: null, label: "" };
  setAttributes(box, { ...attributes, ...buttonRole(box, label || false) });
  const lines = entry ? linesOf(entry, index, grid) : [];
  const texts = [
    entry && `${entry[0] || "?"}`,
    ...lines.map(({ text, weight, margin }) =>
      grid.rows.text.fit(text, width - margin, allTexts(grid), weight),
    ),
  ];
  for (const [place, node] of [...box.children].entries())
    setAttributes(node, { text: texts[place] ?? "" });
}

/** @param {EntryState} entry @param {number} index @param {LogRowState} server @param {Grid} grid */
function entryAttributes([term, , value, text, kind], index, server, grid) {
  const broken = grid.state.evidence?.[server.id]?.[index];
  const evidence = broken ? `, part of a violation: ${broken.join(", ")}` : "";
  const asks = grid.state.can_ask && index > server.commit;
  const fate = fateAt(index, server);
  const note = fate
    ? `${entryNote(index, server)}, ${ENTRY.fates[fate]}`
    : entryNote(index, server);
  const marks = [kind && `rl-is-${kind}`, value && "rl-pair", evidence && "rl-shows"];
  return {
    class: classes("rl-entry", termClass(term), stateClass(index, server), ...marks),
    title: `${index}: ${text} (${note})${evidence}${asks ? " — click: why?" : ""}`,
    label: `entry ${index} of ${server.id} is ${note}: ${text}${evidence}`,
  };
}

/**
 * What a server knows of an entry. A crashed one is shown as it was.
 * @param {number} index @param {LogRowState} server
 */
function entryNote(index, server) {
  if (index <= server.commit) return ENTRY.committed;
  if (index <= server.synced) return ENTRY.uncommitted;
  return server.alive ? ENTRY.unsynced : ENTRY.mayBeLost;
}

/** The marked fate of an entry, or "". @param {number} index @param {LogRowState} server */
function fateAt(index, { fates }) {
  return fates.find(([marked]) => marked === index)?.[1] ?? "";
}

/** @param {string} fate */
export function fateClass(fate) {
  return fate && `rl-fate-${fate.split(" ").at(-1)}`;
}

/** @param {number} index @param {LogRowState} server */
function stateClass(index, server) {
  return classes(index > server.commit && "rl-open", fateClass(fateAt(index, server)));
}

/** @param {number} last @param {LogRowState} server */
function foldClass(last, { commit, overwritten_from }) {
  const isOverwritten = overwritten_from !== null && last >= overwritten_from;
  return classes(last > commit && "rl-open", isOverwritten && "rl-fate-overwritten");
}

/** @param {number} index @param {LogRowState} server */
function emptyClass(index, { snapshot }) {
  return `rl-entry ${snapshot && index <= snapshot.index ? "rl-compacted" : "rl-none"}`;
}
