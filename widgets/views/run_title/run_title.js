// The name of a run below its ring, when two runs are shown. The left one is controlled: commands,
// timeline and events belong to it. Its title has the switch between logs and stores.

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
    for (const one of buttons) setAttributes(one, { "aria-pressed": String(one.value === part) });
  }

  return buttons;
}

/**
 * A run's titles, in the order of preference. Each begins like its name in the list of runs.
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
  const alone = button(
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
  const resizes = new ResizeObserver(showName);
  resizes.observe(root);

  /** The longest of the names that fits. */
  function showName() {
    for (const text of names) {
      setAttributes(name, { text });
      if (name.scrollWidth <= name.clientWidth) return;
    }
  }

  /** @param {RunTitleState} state */
  function update(state) {
    run = state.run;
    setHidden(root, !state.shown);
    if (!state.shown) return;
    const buttons = state.selected ? parts : [select, alone];
    if (!root.contains(buttons[0])) name.after(...buttons);
    refreshTabStop();
    names = titles(state);
    setAttributes(name, { title: names[0] });
    showName();
  }

  return { update, stop: () => resizes.disconnect() };
}

export default defineView("run-title", startRunTitle);
