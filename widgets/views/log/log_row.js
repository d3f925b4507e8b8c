// One server's row of the logs: its name and state, its snapshot, and a cell for each index that is
// drawn.

import { html, isLong, reconcile, setAttributes, termClass } from "../../js/nodes.js";
import { PLACES } from "../../text/ring.js";
import { ENTRY } from "../../text/views.js";

const LABEL_DIGITS = 4; // of an entry, in the narrowest column

/** @param {LogRowState} server */
export function makeLogRow(server) {
  return html("tr", { "data-log": server.id });
}

/**
 * @param {Element} row
 * @param {LogRowState} server
 * @param {LogState} state
 * @param {(string | number)[]} columns Names and indexes.
 */
export function updateLogRow(row, server, state, columns) {
  const violated = state.violated?.includes(server.id);
  const classes = [
    `rl-s${state.servers.indexOf(server)}`,
    !server.alive && "rl-crashed",
    violated && "rl-violated",
  ];
  setAttributes(row, { class: classes.filter(Boolean).join(" ") });
  const first = Number(columns.find((column) => typeof column === "number"));
  reconcile(
    row,
    columns,
    String,
    (column) => makeCell(column, server),
    (cell, column) => {
      if (typeof column === "number") updateEntry(cell, column, server, state, first);
      else if (column === "name") updateName(cell, server);
      else if (column === "notes") updateNotes(cell, server);
      else if (column === "snapshot") updateBlock(cell.children[0], server, first);
    },
  );
}

/** @param {string | number} column @param {LogRowState} server */
function makeCell(column, server) {
  if (column === "name") return html("th", { scope: "row" }, html("b", {}, server.id));
  if (column === "notes") return html("td", { class: "rl-notes" }, html("span"), " ", html("span"));
  if (column === "rest") return html("td");
  const box = html("div", { class: "rl-entry" }, html("b"), html("span"));
  return html(
    "td",
    column === "snapshot" ? { class: "rl-snapshot" } : { "data-index": column },
    box,
  );
}

/** @param {Element} cell @param {LogRowState} server */
function updateName(cell, server) {
  setAttributes(cell, { title: server.halted || server.sent || notesOf(server).join(" ") });
  setAttributes(cell.children[0], {
    class: server.alive && server.role === "leader" ? "rl-lead" : null,
  });
}

/** @param {Element} cell @param {LogRowState} server */
function updateNotes(cell, server) {
  const [above, below = ""] = notesOf(server);
  setAttributes(cell, { title: server.halted || server.sent || null });
  setAttributes(cell.children[0], { text: above });
  setAttributes(cell.children[1], { text: below });
}

/**
 * One or two short lines: the leader's matchIndex and nextIndex for a follower, or else what the
 * server is.
 * @param {LogRowState} server
 */
function notesOf({ alive, halted, paused, place, role, sending, match, next }) {
  if (!alive) return [halted ? "halted" : "crashed"];
  if (paused) return ["paused"];
  if (sending === "snapshot") return ["gets a", "snapshot"];
  if (sending && role !== "leader") return [`match ${match ?? "?"}`, `next ${next ?? "?"}`];
  if (role === "non-leader") return ["does not", "lead"];
  return (PLACES[place] || role).split(/ (?=\S+$)/);
}

/**
 * The block is the snapshot. Its edge is open if entries lie between it and the first column.
 * @param {Element} block @param {LogRowState} server @param {number} first
 */
function updateBlock(block, { snapshot }, first) {
  setAttributes(block, { hidden: !snapshot });
  if (!snapshot) return;
  setAttributes(block, {
    class:
      "rl-entry rl-block " +
      `${termClass(snapshot.term)}${snapshot.index < first - 1 ? " rl-apart" : ""}`,
    title: snapshot.text,
    "data-term": snapshot.term,
    "data-snapshot": snapshot.index,
  });
  const [term, range] = block.children;
  setAttributes(term, { text: `t${snapshot.term || "?"}` });
  setAttributes(range, { text: `to ${snapshot.index}`, "data-long": true });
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

/**
 * @param {number} index
 * @param {LogRowState} server
 * @param {LogState} state
 * @returns {EntryState | undefined}
 */
function entryAt(index, server, state) {
  return state.entries[server.cells[index - server.first]];
}

/**
 * @param {Element} cell
 * @param {number} index
 * @param {LogRowState} server
 * @param {LogState} state
 * @param {number} first The index of the first column.
 */
function updateEntry(cell, index, server, state, first) {
  const [box] = cell.children;
  const entry = entryAt(index, server, state);
  // the properties whose violation this entry shows
  const broken = state.evidence?.[server.id]?.[index];
  const asks =
    state.can_ask && entry !== undefined && !isCompacted(index, server) && index > server.commit;
  const evidence = entry && broken ? `, part of a violation: ${broken.join(", ")}` : "";
  setAttributes(box, {
    class: `${boxClass(index, server, entry)}${evidence && " rl-shows"}`,
    title: `${boxTitle(index, server, entry)}${evidence}${asks ? " — click: why?" : ""}`,
    role: asks ? "button" : null,
    tabindex: asks ? (box.getAttribute("tabindex") ?? "-1") : null, // one of them is the Tab stop
    "data-lm-suppress-shortcuts": asks ? "true" : null,
    "aria-label": asks
      ? `entry ${index} of ${server.id} is ${ENTRY.uncommitted}: why?${evidence}`
      : null,
  });
  const [term, label] = box.children;
  const beginsTerm =
    entry && (index === first || entryAt(index - 1, server, state)?.[0] !== entry[0]);
  setAttributes(box, { "data-term": beginsTerm ? entry[0] : null });
  setAttributes(term, { text: beginsTerm ? `t${entry[0] || "?"}` : "" });
  // what others have and it lacks
  const isNext = !entry && index === server.next && index <= state.end;
  const text = entry ? entry[1] : isNext ? "next" : "";
  setAttributes(label, { text, "data-long": isLong(text, LABEL_DIGITS) });
  setAttributes(cell, { "data-commit": server.alive && commitSide(index, server.commit, first) });
}

/**
 * At which side of this column the commit index is marked, if at all.
 * @param {number} index @param {number} commit @param {number} first
 */
function commitSide(index, commit, first) {
  if (index === commit) return "after";
  return index === first && commit === first - 1 ? "before" : null;
}

/** @param {number} index @param {LogRowState} server */
function isCompacted(index, server) {
  return server.snapshot !== null && index <= server.snapshot.index;
}

/** @param {number} index @param {LogRowState} server @param {EntryState | undefined} entry */
function boxClass(index, server, entry) {
  if (isCompacted(index, server))
    return `rl-entry rl-compacted${index === server.snapshot?.index ? " rl-ends" : ""}`;
  if (!entry) return "rl-entry rl-none";
  const [term, , , kind] = entry;
  return ["rl-entry", termClass(term), kind && `rl-is-${kind}`, index > server.commit && "rl-open"]
    .filter(Boolean)
    .join(" ");
}

/** @param {number} index @param {LogRowState} server @param {EntryState | undefined} entry */
function boxTitle(index, server, entry) {
  if (isCompacted(index, server)) return `${index}: compacted. ${server.snapshot?.text}`;
  return entry ? `${index}: ${entry[2]} (${entryNote(index, server)})` : "";
}
