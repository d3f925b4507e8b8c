// The name below each run's ring while two runs are compared. The left run is the selected one, so
// commands, the timeline and the events belong to it. Its title also has the switch between logs
// and stores.

import { button, html, icon, setAttributes, setHidden } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { RUN_TITLE } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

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

  return buttons;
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
  const parts = makeSwitch(root);
  root.append(name);
  const refreshTabStop = shareTabStop(root, "[data-do]");
  const resizeObserver = new ResizeObserver(showName);
  resizeObserver.observe(root);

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
