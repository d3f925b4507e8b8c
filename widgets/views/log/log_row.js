// One server's row of the logs: its name and state, its snapshot, its entries and its folds.

import { html, reconcile, setAttributes, termClass } from "../../js/nodes.js";
import { ENTRY, LOG } from "../../text/views.js";

/** @import { Column } from "./log_columns.js" */
/** @import { LogLayout } from "./log_layout.js" */

const FOLD_PADDING_PX = 6;

/** @param {Column | string} column */
export function columnKey(column) {
  if (typeof column === "string") return column;
  return column.isFold ? `fold ${column.first}` : column.first;
}

/**
 * The attributes of a cell that may be clickable.
 * @param {Element} box @param {string | false} label False if it is not.
 */
function buttonRole(box, label) {
  const isButton = label !== false;
  return {
    "aria-label": label,
    role: isButton && "button",
    tabindex: isButton && (box.getAttribute("tabindex") ?? "-1"), // one of them is the Tab stop
    "data-lm-suppress-shortcuts": isButton && "true",
  };
}

/** @param {(string | boolean | undefined)[]} names */
function classes(...names) {
  return names.filter(Boolean).join(" ");
}

/** @param {Element} row @param {LogRowState} server @param {LogLayout} layout */
export function updateLogRow(row, server, layout) {
  const violated = layout.state.violated?.includes(server.id);
  setAttributes(row, { class: classes(!server.alive && "rl-crashed", violated && "rl-violated") });
  reconcile(row, layout.columns, columnKey, makeCell, (cell, column) => {
    if (typeof column !== "string")
      (column.isFold ? updateFold : updateEntry)(cell, column, server, layout);
    else if (column === "name") updateName(cell, server, layout.note(server));
    else if (column === "notes") updateNotes(cell, server);
    else if (column === "snapshot") updateSnapshot(cell, server, layout);
  });
}

/** @param {Column | string} column */
function makeCell(column) {
  if (column === "name") return html("th", { scope: "row" }, html("b"), " ", html("small"));
  if (column === "notes")
    return html("td", { class: "rl-notes" }, html("small"), " ", html("small"));
  if (typeof column === "string") return html("td", {}, html("div"));
  if (column.isFold) return html("td", {}, html("div", {}, html("div"), html("span")));
  const box = html("div", {}, html("i"), html("span"), html("b"));
  return html("td", { "data-index": column.first }, box);
}

/** @param {Element} cell @param {LogRowState} server @param {string} note */
function updateName(cell, { id, alive, halted, role, sent }, note) {
  const [name, small] = cell.children;
  setAttributes(cell, { title: alive ? sent || null : halted || "crashed" });
  setAttributes(name, { text: id, class: alive && role === "leader" ? "rl-lead" : null });
  setAttributes(small, { text: note });
}

/** The leader's matchIndex and nextIndex. @param {Element} cell @param {LogRowState} server */
function updateNotes(cell, { sending, sent, match, next }) {
  const lines = sending === "snapshot" ? ["snapshot", ""] : [`${match ?? "?"}`, `${next ?? "?"}`];
  setAttributes(cell, { title: sent || null });
  for (const [place, line] of lines.entries())
    setAttributes(cell.children[place], { text: sending && line });
}

/** @param {Element} cell @param {LogRowState} server @param {LogLayout} layout */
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

/** @param {Element} cell @param {Column} column @param {LogRowState} server @param {LogLayout} layout */
function updateFold(cell, column, server, layout) {
  const [box] = cell.children;
  const first = Math.max(column.first, (server.snapshot?.index ?? 0) + 1);
  const last = Math.min(column.last, server.last);
  const isHeld = first <= last;
  const endsEarly = last < column.last;
  const hasCommitMark =
    server.alive && !endsEarly && first <= server.commit && server.commit < last;
  const committed = (server.commit - first + 1) / (last - first + 1);
  setAttributes(cell, {
    "data-first": first,
    "data-last": last,
    "data-commit": server.alive && isHeld && last === server.commit,
  });
  setAttributes(box, {
    ...buttonRole(box, isHeld && `entries ${first} to ${last} of ${server.id}`),
    class: isHeld ? `rl-fold ${foldClass(last, server)}` : emptyClass(column.first, server),
    style: hasCommitMark && `--committed: ${committed.toFixed(2)}`,
    title: isHeld && LOG.fold(first, last, server.commit),
  });
  const labels = endsEarly ? [`to ${last}`, "…"] : ["…"];
  setAttributes(box.children[1], {
    text: isHeld && !hasCommitMark ? layout.choose(labels, column.width - FOLD_PADDING_PX) : "",
  });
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

/** @param {Element} cell @param {Column} column @param {LogRowState} server @param {LogLayout} layout */
function updateEntry(cell, { first: index, width }, server, layout) {
  const [box] = cell.children;
  const entry = layout.entryAt(index, server);
  const { servers = [], index: told = 0 } = layout.highlighted ?? {};
  const isTold = entry && index === told && (!servers[0] || servers.includes(server.id));
  setAttributes(cell, {
    class: isTold ? "rl-highlighted" : null,
    "data-commit": server.alive && index === server.commit,
  });
  const { label, ...attributes } = entry
    ? entryAttributes(entry, index, server, layout)
    : { class: emptyClass(index, server), title: null, label: "" };
  setAttributes(box, { ...attributes, ...buttonRole(box, label || false) });
  const [key, value] = entry ? layout.lines(entry, width) : [];
  setAttributes(box, { "data-bare": !key && !value });
  const texts = [entry && `${entry[0] || "?"}`, key, value];
  for (const [place, node] of [...box.children].entries())
    setAttributes(node, { text: texts[place] ?? "" });
}

/** @param {EntryState} entry @param {number} index @param {LogRowState} server @param {LogLayout} layout */
function entryAttributes([term, , , text, kind], index, server, layout) {
  const broken = layout.state.evidence?.[server.id]?.[index];
  const evidence = broken ? `, part of a violation: ${broken.join(", ")}` : "";
  const asks = layout.state.can_ask && index > server.commit;
  const fate = fateAt(index, server);
  const note = fate
    ? `${entryNote(index, server)}, ${ENTRY.fates[fate]}`
    : entryNote(index, server);
  const marks = [`rl-is-${kind}`, evidence && "rl-shows"];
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
