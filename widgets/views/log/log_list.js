// The list below the logs: each command once, with a note if its entry is an exception.

import { html, reconcile, setAttributes, termClass } from "../../js/nodes.js";
import { LOG } from "../../text/views.js";
import { BOLD, LINE_PX } from "./log_layout.js";
import { classes, fateClass, scaled } from "./log_row.js";

/** @import { Line, LogLayout } from "./log_layout.js" */

/**
 * @param {Element} list @param {LogLayout} layout
 * @param {number} cursor The index to end with.
 * @param {number | null} pointed An index to mark, and to show in any case.
 */
export function updateList(list, layout, cursor, pointed) {
  const head = layout.lineHead;
  const width = layout.box.width - head.index - head.term;
  let lines = layout.hasList ? layout.lines(cursor, width) : [];
  if (layout.hasList && pointed !== null && !lines.some(({ index }) => index === pointed))
    lines = layout.lines(pointed, width);
  const sizes = { index: head.index, term: head.term, list: layout.listRows * LINE_PX };
  const style = Object.entries(sizes).map(([name, size]) => `--${name}-size: ${scaled(size)}`);
  setAttributes(list, { style: style.join(";") });
  reconcile(list, lines, lineKey, makeLine, (node, line) => {
    setAttributes(node, { "data-pointed": line.index === pointed });
    updateLine(node, line, layout, width);
  });
}

/** @param {Line} line */
function lineKey({ index, holders }) {
  return `${index} ${holders[0]}`;
}

/** @param {Line} line */
function makeLine({ index }) {
  const command = html("div", {}, html("span"), html("b"), html("small"));
  return html("li", { "data-line": index }, html("small", {}, `${index}`), html("i"), command);
}

/** @param {Element} node @param {Line} line @param {LogLayout} layout @param {number} width */
function updateLine(node, { index, entry, holders, fate, note }, layout, width) {
  const [, term, command] = node.children;
  const [start, value] = entry?.line ?? [LOG.compacted, ""];
  setAttributes(node, {
    class: classes(entry && termClass(entry.term), fateClass(fate)),
    title: entry ? LOG.line(index, entry.text, holders) : null,
  });
  setAttributes(term, { text: entry ? `term ${entry.term || "?"}` : "" });
  const texts = [start, layout.text.fit(value, layout.longestValue(width), BOLD), note];
  for (const [place, text] of texts.entries()) setAttributes(command.children[place], { text });
}
