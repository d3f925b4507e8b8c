// The panel of a challenge.

import { button, html, setAttributes, setAvailability, setHidden } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { CHALLENGE } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

/** Hints, which appear one at a time and stay when the challenge starts again. */
function makeHints() {
  const list = html("ol", { "aria-label": CHALLENGE.hints, "aria-live": "polite", hidden: true });
  const more = button("", { "data-do": "hint", onclick: () => show(list.childElementCount + 1) });
  /** @type {string[]} */
  let hints = [];

  /** @param {number} count */
  function show(count) {
    list.replaceChildren(...hints.slice(0, count).map((text) => html("li", {}, text)));
    setHidden(list, count === 0);
    setAttributes(more, { text: count ? CHALLENGE.nextHint : CHALLENGE.hint });
    setAvailability(more, count < hints.length ? "" : CHALLENGE.noHint, CHALLENGE.hintAbout);
  }

  /** @param {string[]} all @param {boolean} needed */
  function update(all, needed) {
    if (!hints.length) {
      hints = all;
      show(0);
    }
    setHidden(more, !needed || hints.length === 0);
    setHidden(list, !needed || list.childElementCount === 0);
  }

  return { list, more, update };
}

/** @param {HTMLElement} root @param {Send} send */
function startChallengePanel(root, send) {
  const name = html("b");
  const goal = html("span");
  const allowed = html("span", { class: "rl-soft" });
  const status = html("span", { class: "rl-judged", role: "status", "aria-live": "polite" });
  const points = html("b", { class: "rl-points" });
  const actions = html("span", { class: "rl-soft", title: CHALLENGE.actions });
  const hints = makeHints();
  const again = button(CHALLENGE.again, {
    "data-do": "start-again",
    title: CHALLENGE.againAbout,
    onclick: () => send({ type: "RestartChallenge" }),
  });
  const task = html(
    "div",
    { class: "rl-task" },
    html("p", {}, name, " ", goal, " ", allowed),
    hints.more,
    again,
  );
  const progress = html("div", { class: "rl-row" }, status, points, actions);
  const lesson = html("p", { class: "rl-lesson" });
  root.append(task, progress, lesson, hints.list);

  /** @param {ChallengeState} state */
  function update(state) {
    setAttributes(root, { "data-verdict": state.verdict });
    setAttributes(name, { text: state.name });
    setAttributes(goal, { text: state.goal });
    setAttributes(allowed, { text: state.allowed });
    setAttributes(status, {
      text: state.verdict === "solved" ? `${CHALLENGE.solved} ${state.status}.` : state.status,
    });
    setAttributes(points, { text: state.points });
    setAttributes(actions, { text: state.actions });
    setAttributes(lesson, { text: state.lesson });
    hints.update(state.hints, state.verdict !== "solved");
  }

  return { update };
}

export default defineView("challenge", startChallengePanel);
