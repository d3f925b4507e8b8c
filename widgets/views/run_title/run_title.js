// The name below each run's ring while two runs are compared. The left run is the selected one, so
// commands, the timeline and the events belong to it. Its title also has the switch between logs,
// stores and the commit plot. If there is room for both, the stores are shown with the logs.

import { button, html, icon, setAttributes, setHidden, unitOf } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { RUN_TITLE } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

/** The height below the title that logs and stores need together, at the lab's smallest size. */
const BOTH_PARTS_PX = 335;

/** Buttons that choose what both runs show below their rings. @param {HTMLElement} root */
function makeSwitch(root) {
  const buttons = Object.entries(RUN_TITLE.parts).map(([part, label]) =>
    button(label, {
      value: part,
      "data-do": `compare-${part}`,
      "aria-pressed": String(part === "logs"),
      onclick: () => choose(part),
    }),
  );

  /** @param {string} part */
  function choose(part) {
    root.closest(".rl-lab-runs")?.setAttribute("data-compare", part);
    for (const node of buttons)
      setAttributes(node, { "aria-pressed": String(node.value === part) });
  }

  return { parts: buttons, choose };
}

/**
 * A run's possible titles, longest first. Shorter ones cut its name at a space, and end in "…". The
 * titles that include the text `end` come before those that don't.
 * @param {Pick<RunTitleState, "name" | "end">} state
 */
export function titles({ name, end }) {
  const beginnings = [...name.matchAll(/:? /g)].map(({ index }) => `${name.slice(0, index)}…`);
  const names = [name, ...beginnings.reverse()];
  return end ? [...names.map((text) => `${text}, ${end}`), ...names] : names;
}

/** @param {HTMLElement} root @param {Send} send */
function startRunTitle(root, send) {
  const name = html("b");
  let run = 0;
  let names = [""];
  const select = button(RUN_TITLE.select, {
    "data-do": "choose",
    title: RUN_TITLE.about,
    onclick: () => send({ type: "SelectRun", run }),
  });
  const closeButton = button(
    "",
    {
      "data-do": "alone",
      "aria-label": RUN_TITLE.alone,
      title: RUN_TITLE.alone,
      onclick: () => send({ type: "StopComparing" }),
    },
    icon("close"),
  );
  const { parts, choose } = makeSwitch(root);
  root.append(name);
  const refreshTabStop = shareTabStop(root, "[data-do]");
  /** @type {Element | null} */
  let grid = null;
  let frame = 0;
  const resizeObserver = new ResizeObserver(() => {
    // A change of the layout must wait until all observers have run.
    cancelAnimationFrame(frame);
    frame = requestAnimationFrame(fitParts);
    showName();
  });
  resizeObserver.observe(root);

  /** Shows both logs and stores if they fit. The selected run's title decides for both runs. */
  function fitParts() {
    if (!root.contains(parts[0])) return;
    if (!grid) {
      grid = root.closest(".rl-lab-runs");
      for (const node of [grid, grid?.querySelector(".rl-lab-ring")])
        if (node) resizeObserver.observe(node);
    }
    if (!grid) return;
    const { bottom, width } = root.getBoundingClientRect();
    const room = grid.getBoundingClientRect().bottom - bottom;
    const fitsBoth = width > 0 && room >= BOTH_PARTS_PX * unitOf(root);
    setAttributes(grid, { "data-fits-both": fitsBoth });
    if (fitsBoth && grid.getAttribute("data-compare") === "stores") choose("logs");
    refreshTabStop();
    showName();
  }

  /** Shows the longest of the names that fits. */
  function showName() {
    for (const text of names) {
      setAttributes(name, { text });
      if (name.scrollWidth <= name.clientWidth) return;
    }
  }

  /** @param {RunTitleState} state */
  function update(state) {
    run = state.run;
    setHidden(root, !state.is_comparing);
    if (!state.is_comparing) return;
    const buttons = state.selected ? parts : [select, closeButton];
    if (!root.contains(buttons[0])) name.after(...buttons);
    refreshTabStop();
    names = titles(state);
    setAttributes(name, { title: names[0] });
    showName();
  }

  return { update, stop: () => resizeObserver.disconnect() };
}

export default defineView("run-title", startRunTitle);
