// The name of a run above its column, when two runs are shown. Commands, timeline and events belong
// to the run that is controlled.

import { button, html, setAttributes, setHidden } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { RUN_TITLE } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

/** @param {HTMLElement} root @param {Send} send */
function startRunTitle(root, send) {
  const name = html("b");
  const time = html("span", { class: "rl-mono rl-soft" });
  let run = 0;
  const select = button(RUN_TITLE.select, {
    "data-do": "choose",
    title: RUN_TITLE.about,
    onclick: () => send({ type: "SelectRun", run }),
  });
  const selected = html("span", { class: "rl-soft", title: RUN_TITLE.about }, RUN_TITLE.selected);
  root.append(
    html(
      "div",
      { class: "rl-row" },
      name,
      time,
      html("span", { class: "rl-grow" }),
      select,
      selected,
    ),
  );

  /** @param {RunTitleState} state */
  function update(state) {
    run = state.run;
    setHidden(root, !state.shown);
    if (!state.shown) return;
    setAttributes(name, { text: state.name });
    setAttributes(time, { text: state.at });
    setHidden(select, state.selected);
    setAttributes(selected, { hidden: !state.selected });
  }

  return { update };
}

export default defineView("run-title", startRunTitle);
