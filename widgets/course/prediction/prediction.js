// A question about a run, the answer that the student commits to, and then whether it is right. All
// text comes from the kernel.

import { button, html, icon, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { PREDICTION } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

let count = 0;

/**
 * After Shift + Enter, JupyterLab keeps the next cell in view, and a growing output leaves at the
 * top. This scrolls the question and its picture back, until the user does something else.
 * @param {HTMLElement} root
 * @returns {() => void} Stops it.
 */
function keepInView(root) {
  let frame = 0;
  let isWholeObserved = false;
  const listeners = new AbortController();
  const observer = new ResizeObserver(() => {
    frame = requestAnimationFrame(reveal); // after JupyterLab's own reaction to the new size
  });
  function reveal() {
    const whole = root.closest(".rl-predict");
    if (!whole) return;
    if (!isWholeObserved) observer.observe(whole); // the picture may appear after the question
    isWholeObserved = true;
    if (root.closest(".jp-Cell")?.nextElementSibling?.matches(".jp-mod-active")) {
      whole.scrollIntoView({ block: "nearest" });
    }
  }
  function stop() {
    cancelAnimationFrame(frame);
    observer.disconnect();
    listeners.abort();
  }
  observer.observe(root);
  for (const type of ["wheel", "pointerdown", "keydown"]) {
    document.addEventListener(type, stop, { capture: true, signal: listeners.signal });
  }
  return stop;
}

class Prediction {
  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.stop = keepInView(root);
    /** @type {PredictionState} */
    this.state = {
      question: "",
      seed: null,
      facts: "",
      has_picture: false,
      kind: "choice",
      options: [],
      unit: "",
      given: null,
      verdict: null,
      can_show: false,
      notice: "",
    };
    this.group = `rl-prediction-${++count}`;
    /** The options chosen so far, in the order of the clicks. @type {string[]} */
    this.chosen = [];
    this.title = html("h4");
    this.question = html("h3", { id: this.group });
    this.facts = html("p", { class: "rl-facts" });
    this.hint = html("p", { class: "rl-soft" });
    this.options = html("div", {
      class: "rl-options",
      role: "group",
      "aria-labelledby": this.group,
    });
    this.number = html("input", {
      type: "number",
      step: "any",
      "aria-labelledby": this.group,
      oninput: () => this.offer(),
    });
    this.unit = html("span");
    this.commit = html("button", { type: "submit", class: "rl-main" }, PREDICTION.answer);
    this.replay = button(
      PREDICTION.show,
      { onclick: () => send({ type: "ShowContinuation" }) },
      icon("play"),
      ` ${PREDICTION.show}`,
    );
    this.again = button(PREDICTION.again, {
      title: PREDICTION.againTitle,
      onclick: () => send({ type: "AskAgain" }),
    });
    this.verdict = html("div", { class: "rl-verdict", role: "status" });
    this.notice = html("p", { class: "rl-notice", role: "alert" });
    this.form = html(
      "form",
      { onsubmit: (/** @type {Event} */ event) => this.answer(event) },
      this.options,
      html("label", { class: "rl-number" }, this.number, this.unit),
      this.commit,
    );
    const actions = html("div", { class: "rl-row" }, this.replay, this.again);
    root.append(
      this.title,
      this.question,
      this.facts,
      this.hint,
      this.form,
      this.verdict,
      this.notice,
      actions,
    );
  }

  /** @param {Event} event */
  answer(event) {
    event.preventDefault();
    const { kind } = this.state;
    const given =
      kind === "number"
        ? Number(this.number.value)
        : kind === "choice"
          ? this.chosen[0]
          : this.chosen;
    this.send({ type: "CommitAnswer", given });
  }

  /** @param {string} option */
  toggle(option) {
    if (this.state.verdict) return;
    const others = this.chosen.filter((one) => one !== option);
    if (this.state.kind === "choice") this.chosen = [option];
    else this.chosen = this.chosen.includes(option) ? others : [...others, option];
    this.draw();
  }

  /**
   * Enables the button once there is an answer. No option may be the right answer to a question
   * with several.
   */
  offer() {
    const { kind, options, verdict } = this.state;
    const complete = {
      choice: this.chosen.length === 1,
      several: true,
      order: this.chosen.length === options.length,
      number: this.number.value !== "",
    };
    setAttributes(this.commit, { disabled: !complete[kind], hidden: verdict !== null });
  }

  /** @param {PredictionState} state */
  update(state) {
    if (state.seed !== this.state.seed) {
      this.chosen = [];
      this.number.value = "";
    }
    this.state = state;
    const { given, verdict } = state;
    if (Array.isArray(given)) this.chosen = given;
    else if (typeof given === "string") this.chosen = [given];
    else if (given !== null) this.number.value = String(given);
    setAttributes(this.title, {
      // after the answer, the lab may play this cluster too
      text: state.has_picture && !verdict ? PREDICTION.titleWithPicture : PREDICTION.title,
    });
    setAttributes(this.question, { text: state.question });
    setAttributes(this.facts, { text: state.facts, hidden: !state.facts });
    setAttributes(this.hint, {
      text: PREDICTION.hints[state.kind],
      hidden: verdict !== null || !PREDICTION.hints[state.kind],
    });
    setAttributes(this.number, { disabled: verdict !== null });
    setAttributes(this.unit, { text: state.unit });
    setAttributes(/** @type {Element} */ (this.number.parentElement), {
      hidden: state.kind !== "number",
    });
    setAttributes(this.replay, { hidden: verdict === null || !state.can_show });
    setAttributes(this.again, { hidden: verdict === null || state.seed === null });
    setAttributes(this.notice, { text: state.notice, hidden: !state.notice });
    setAttributes(this.verdict, {
      hidden: verdict === null,
      "data-right": verdict ? String(verdict.right) : null,
    });
    reconcile(
      this.verdict,
      verdict ? [verdict.title, ...verdict.sentences] : [],
      (text) => text,
      (text) => html(text === verdict?.title ? "strong" : "p", {}, text),
    );
    this.draw();
  }

  /**
   * The options, each with its place among the chosen ones, and after the answer whether it is
   * right.
   */
  draw() {
    const { kind, options, verdict } = this.state;
    reconcile(
      this.options,
      options,
      (option) => option,
      (option) =>
        html(
          "button",
          { type: "button", class: "rl-option", onclick: () => this.toggle(option) },
          html("span", { class: "rl-mark", "aria-hidden": "true" }),
          html("span", {}, option),
        ),
      (node, option) => {
        const place = this.chosen.indexOf(option);
        const label = kind === "order" && place >= 0 ? `${place + 1}. ${option}` : null;
        const isRight = verdict?.solution.includes(option);
        const isJudged = verdict !== null && kind !== "order" && (isRight || place >= 0);
        setAttributes(node, {
          "aria-pressed": String(place >= 0),
          "aria-label": label,
          "aria-disabled": verdict ? "true" : null,
          "data-kind": kind,
          "data-right": isJudged ? String(isRight) : null,
        });
        const chosen = kind === "order" ? String(place + 1) : "✓";
        setAttributes(node.children[0], {
          text: isJudged ? (isRight ? "✓" : "✕") : place < 0 ? "" : chosen,
        });
      },
    );
    this.offer();
  }
}

export default defineView("prediction", (root, send) => new Prediction(root, send));
