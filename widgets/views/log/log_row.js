// One server's row of the logs: its name and state, its snapshot and its entries.
//
// Each table cell holds a `box`, the element that is coloured and can be clicked. The cell "notes"
// shows the leader's matchIndex and nextIndex. An entry's fate is what will become of it, such as
// "will be overwritten".

import { html, reconcile, setAttributes, setChildren, termClass } from "../../js/nodes.js";
import { ENTRY, LOG } from "../../text/views.js";

/** @import { Column, LogLayout } from "./log_layout.js" */
/** @typedef {{ servers: string[], index: number }} Highlight */
/** @typedef {{ highlighted?: Highlight, pointed: number | null }} Marks */
/**
 * A cell of a row. An entry's cell is identified by its index, and the other cells by a name.
 * @typedef {number | "name" | "notes" | "snapshot" | "end" | "continuation"} Cell
 */

const BLOCK_PADDING_PX = 7;

/**
 * A CSS length for this many pixels at the lab's smallest size, which grows with the lab.
 * @param {number} pixels
 */
export function scaled(pixels) {
  return `calc(${pixels} * var(--rl-px))`;
}

/**
 * The attributes of a cell that may be clickable.
 * @param {Element} box @param {string | false} label False if the cell is not clickable.
 */
function buttonRole(box, label) {
  const isButton = label !== false;
  return {
    "aria-label": label,
    role: isButton && "button",
    tabindex: isButton && (box.getAttribute("tabindex") ?? "-1"), // This keeps the Tab stop.
    "data-lm-suppress-shortcuts": isButton && "true",
  };
}

/** @param {(string | boolean | undefined)[]} names */
export function classes(...names) {
  return names.filter(Boolean).join(" ");
}

/**
 * @param {Element} row
 * @param {LogRowState} server
 * @param {LogLayout} layout
 * @param {Marks} marks
 */
export function updateLogRow(row, server, layout, marks) {
  const { columns, fixed, state } = layout;
  const isViolated = state.violated?.includes(server.id);
  setAttributes(row, {
    class: classes(!server.alive && "rl-crashed", isViolated && "rl-violated"),
  });
  const snapshotColumns = columns.filter(({ index }) => index <= (server.snapshot?.index ?? 0));
  const cells = /** @type {Cell[]} */ (Object.keys(fixed));
  const endsBeforeColumns = columns.length > 0 && columns[0].index > Math.max(1, server.last);
  if (endsBeforeColumns) cells.push("end");
  else {
    if (snapshotColumns.length) cells.push("snapshot");
    cells.push(...columns.slice(snapshotColumns.length).map(({ index }) => index));
  }
  if (server.last > (columns.at(-1)?.index ?? Infinity)) cells.push("continuation");
  reconcile(row, cells, String, makeCell, (node, cell) => {
    if (cell === "name") updateName(node, server, layout.serverNote(server));
    else if (cell === "notes") updateProgress(node, server);
    else if (cell === "snapshot") updateSnapshot(node, server, snapshotColumns, layout);
    else if (cell === "end") updateEnd(node, server, layout);
    else if (cell === "continuation") updateContinuation(node, server);
    else updateEntry(node, cell, server, layout, marks);
  });
}

/** @param {Cell} cell */
function makeCell(cell) {
  if (cell === "name") return html("th", { scope: "row" }, html("b"), " ", html("small"));
  if (cell === "notes") return html("td", { class: "rl-notes" }, html("small"), " ", html("small"));
  if (typeof cell === "string") return html("td", {}, html("div"));
  return html("td", { "data-index": cell }, html("div"));
}

/** @param {Element} cell @param {LogRowState} server @param {string} note */
function updateName(cell, { id, alive, halted, role, lacks_majority, progress_tooltip }, note) {
  const [name, small] = cell.children;
  const tooltip = lacks_majority ? LOG.lacksMajority : progress_tooltip;
  setAttributes(cell, { title: alive ? tooltip || null : halted || "crashed" });
  setAttributes(name, {
    text: id,
    class: classes(alive && role === "leader" && "rl-lead", lacks_majority && "rl-hollow"),
  });
  setAttributes(small, { text: note });
}

/** The leader's matchIndex and nextIndex. @param {Element} cell @param {LogRowState} server */
function updateProgress(cell, { progress_state, progress_tooltip, match, next }) {
  const lines =
    progress_state === "snapshot" ? ["snapshot", ""] : [`${match ?? "?"}`, `${next ?? "?"}`];
  setAttributes(cell, { title: progress_tooltip || null });
  for (const [place, line] of lines.entries())
    setAttributes(cell.children[place], { text: progress_state ? line : "" });
}

/** @param {Column[]} columns */
function blockWidth(columns) {
  return columns.reduce((total, { width }) => total + width, -BLOCK_PADDING_PX);
}

/**
 * @param {Element} cell
 * @param {LogRowState} server
 * @param {Column[]} snapshotColumns
 * @param {LogLayout} layout
 */
function updateSnapshot(cell, { id, alive, commit, snapshot }, snapshotColumns, layout) {
  if (!snapshot) return;
  const [box] = cell.children;
  const endsInView = snapshotColumns.at(-1)?.index === snapshot.index;
  setAttributes(cell, {
    colspan: snapshotColumns.length,
    "data-commit": alive && endsInView && commit === snapshot.index,
  });
  setAttributes(box, {
    ...buttonRole(box, `${id}: snapshot to ${snapshot.index}`),
    class: `rl-entry rl-block ${termClass(snapshot.term)}`,
    text: layout.choose(LOG.snapshot(snapshot.index), blockWidth(snapshotColumns)),
    title: snapshot.text,
    "data-snapshot": snapshot.index,
  });
}

/**
 * A log that ends left of the columns.
 * @param {Element} cell
 * @param {LogRowState} server
 * @param {LogLayout} layout
 */
function updateEnd(cell, { id, last, end_text }, layout) {
  const [box] = cell.children;
  const title = end_text || LOG.endsAt(last);
  // From longest to shortest: the whole text, its first clause, and just the last index.
  const wordings = [title, title.split(/[,:]/)[0], `${last}`].map((text) => `◂ ${text}`);
  setAttributes(cell, { colspan: layout.columns.length });
  setAttributes(box, {
    ...buttonRole(box, `${id}: ${title}`),
    class: "rl-entry rl-ended",
    text: layout.choose(wordings, blockWidth(layout.columns)),
    title,
    "data-end": last,
  });
}

/** A log that continues right of the columns. @param {Element} cell @param {LogRowState} server */
function updateContinuation(cell, { id, last }) {
  const [box] = cell.children;
  setAttributes(box, {
    ...buttonRole(box, `${id}: ${LOG.endsAt(last)}`),
    class: "rl-entry rl-ended",
    text: LOG.continuation(last),
    "data-end": last,
  });
}

/** @type {WeakMap<Element, unknown[]>} What each entry's cell was last drawn from. */
const drawnFrom = new WeakMap();

/**
 * Updates an entry's cell. It does nothing if the inputs are unchanged, as they are for most cells.
 * @param {Element} cell @param {number} index @param {LogRowState} server
 * @param {LogLayout} layout @param {Marks} marks
 */
function updateEntry(cell, index, server, layout, { highlighted, pointed }) {
  const entry = layout.entryAt(index, server);
  const { servers = [], index: highlightedIndex = 0 } = highlighted ?? {};
  // A highlight that names no server applies to all of them.
  const includesServer = !servers[0] || servers.includes(server.id);
  const isHighlighted = entry && index === highlightedIndex && includesServer;
  const [start, end] = entry && !layout.hasList ? layout.cellParts(entry) : ["", ""];
  const facts = {
    fate: layout.noteAt(index, server).fate,
    status: entryNote(index, server),
    violations: layout.state.evidence?.[server.id]?.[index]?.join(", ") ?? "",
    canAsk: Boolean(layout.state.can_ask),
  };
  const cellAttributes = {
    class: isHighlighted ? "rl-highlighted" : null,
    "data-commit": server.alive && index === server.commit,
    "data-pointed": index === pointed,
  };
  const inputs = [
    entry?.text,
    start,
    end,
    ...Object.values(facts),
    ...Object.values(cellAttributes),
  ];
  if (drawnFrom.get(cell)?.every((input, place) => input === inputs[place])) return;
  drawnFrom.set(cell, inputs);

  const [box] = cell.children;
  const { label, ...attributes } = entry
    ? entryAttributes(entry, index, server, facts)
    : { class: "rl-entry rl-none", title: null, label: "" };
  setAttributes(cell, cellAttributes);
  setAttributes(box, { ...attributes, ...buttonRole(box, label || false) });
  writeEntry(box, entry ? `${entry.term || "?"}` : "", start, end);
}

/**
 * A long log has hundreds of cells that show only a term, so those get no elements inside.
 * @param {Element} box @param {string} term @param {string} start @param {string} end
 */
function writeEntry(box, term, start, end) {
  const isBare = !start && !end;
  setAttributes(box, { "data-bare": isBare });
  if (isBare) {
    if (box.childElementCount) setChildren(box, []);
    setAttributes(box, { text: term });
    return;
  }
  if (!box.childElementCount) setChildren(box, [html("i"), html("span"), html("b")]);
  for (const [place, text] of [term, start, end].entries())
    setAttributes(box.children[place], { text });
}

/**
 * @param {EntryState} entry @param {number} index @param {LogRowState} server
 * @param {{ fate: string, status: string, violations: string, canAsk: boolean }} facts
 */
function entryAttributes(
  { term, text, kind },
  index,
  server,
  { fate, status, violations, canAsk },
) {
  const evidence = violations && `, part of a violation: ${violations}`;
  const isUncommitted = index > server.commit;
  const note = fate ? `${status}, ${ENTRY.fates[fate]}` : status;
  const hint = canAsk && isUncommitted ? " — click: why?" : "";
  const classNames = [
    isUncommitted && "rl-open",
    fateClass(fate),
    `rl-is-${kind}`,
    evidence && "rl-shows",
  ];
  return {
    class: classes("rl-entry", termClass(term), ...classNames),
    title: `${index}: ${text} (${note})${evidence}${hint}`,
    label: `entry ${index} of ${server.id} is ${note}: ${text}${evidence}`,
  };
}

/**
 * Whether the server has committed or synced an entry. For a crashed server, as of the crash.
 * @param {number} index @param {LogRowState} server
 */
function entryNote(index, server) {
  if (index <= server.commit) return ENTRY.committed;
  if (index <= server.synced) return ENTRY.uncommitted;
  return server.alive ? ENTRY.unsynced : ENTRY.mayBeLost;
}

/**
 * The CSS class for a fate, named after its last word, such as "rl-fate-overwritten". No fate gives
 * "".
 * @param {string} fate
 */
export function fateClass(fate) {
  return fate && `rl-fate-${fate.split(" ").at(-1)}`;
}
