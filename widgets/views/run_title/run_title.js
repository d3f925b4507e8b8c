// The name of each run while two are compared. The left run is the selected one, so commands, the
// timeline and the events belong to it. Its title also has the switch between the chosen views that
// take turns below it.

import { switchableViews, VIEWS } from "../../js/arrangement.js";
import { chosenViews, followGrid, isStacked, preferView, shownViews } from "../../js/grid.js";
import { button, html, icon, setAttributes, setHidden } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { RUN_TITLE } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

/** Buttons that choose what both runs show below their titles. */
function makeSwitch() {
  const buttons = switchableViews(VIEWS).map((name) => {
    const label = RUN_TITLE.parts[/** @type {keyof typeof RUN_TITLE.parts} */ (name)];
    return { name, node: button(label, { "data-do": `compare-${name}` }) };
  });

  /** @param {HTMLElement} grid */
  function connect(grid) {
    for (const { name, node } of buttons)
      node.addEventListener("click", () => preferView(grid, name));
  }

  /**
   * There is nothing to switch while all chosen views are shown, or a panel has their place.
   * @param {HTMLElement} grid
   */
  function show(grid) {
    const choices = switchableViews(chosenViews(grid));
    const shown = shownViews(grid);
    const showsAll = choices.every((name) => shown.includes(name));
    const isReplaced = grid.dataset.panel === "bottom" && !isStacked(grid);
    for (const { name, node } of buttons) {
      setHidden(node, showsAll || isReplaced || !choices.includes(name));
      setAttributes(node, { "aria-pressed": String(shown.includes(name)) });
    }
  }

  return { parts: buttons.map(({ node }) => node), connect, show };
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
  const viewSwitch = makeSwitch();
  root.append(name);
  const refreshTabStop = shareTabStop(root, "[data-do]");
  const resizeObserver = new ResizeObserver(showName);
  resizeObserver.observe(root);
  const stopFollowing = followGrid(root, (grid) => {
    viewSwitch.connect(grid);
    return () => {
      viewSwitch.show(grid);
      refreshTabStop();
      showName();
    };
  });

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
    const buttons = state.selected ? viewSwitch.parts : [select, closeButton];
    if (!root.contains(buttons[0])) name.after(...buttons);
    refreshTabStop();
    names = titles(state);
    setAttributes(name, { title: names[0] });
    showName();
  }

  function stop() {
    resizeObserver.disconnect();
    stopFollowing();
  }

  return { update, stop };
}

export default defineView("run-title", startRunTitle);
