// A question about a run, the answer that the student commits to, and then whether it is right. All
// text comes from the kernel.
//
// The `kind` of an answer is one option ("choice"), any number of options ("several"), all options
// in sequence ("order"), or a "number". `given` and `verdict` are null until the student answers.

import { button, html, icon, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { PREDICTION } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

/**
 * After Shift + Enter, JupyterLab keeps the next cell in view, so a growing output scrolls off the
 * top. Then the question and its picture must be scrolled back.
 * @param {Element} widget
 */
function afterShiftEnter(widget) {
  return widget.closest(".jp-Cell")?.nextElementSibling?.matches(".jp-mod-active") ? widget : null;
}

/**
 * Keeps a part of the widget in view while it grows, until the user does something else.
 * @param {HTMLElement} root
 * @param {(widget: Element) => Element | null} partOf
 * @returns {() => void} A function that stops the scrolling.
 */
function keepInView(root, partOf) {
  let frame = 0;
  let isWidgetObserved = false;
  const listeners = new AbortController();
  const observer = new ResizeObserver(() => {
    frame = requestAnimationFrame(reveal); // after JupyterLab's own reaction to the new size
  });
  function reveal() {
    const widget = root.closest(".rl-predict");
    if (!widget) return;
    if (!isWidgetObserved) observer.observe(widget); // the picture may appear after the question
    isWidgetObserved = true;
    partOf(widget)?.scrollIntoView({ block: "nearest" });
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
    this.stop = keepInView(root, afterShiftEnter);
    /** @type {PredictionState} */
    this.state = {
      question: "",
      seed: null,
      student: "",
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
    /** Whether the student has just answered here, as opposed to a saved answer being shown. */
    this.awaitsVerdict = false;
    /** The options chosen so far, in the order of the clicks. @type {string[]} */
    this.chosenOptions = [];
    this.title = html("h4");
    this.student = html("span", { class: "rl-student rl-soft" });
    this.question = html("h3");
    this.facts = html("p", { class: "rl-facts" });
    this.hint = html("p", { class: "rl-soft" });
    this.options = html("div", { class: "rl-options", role: "group" });
    this.number = html("input", {
      type: "number",
      step: "any",
      oninput: () => this.updateAnswerButton(),
    });
    this.unit = html("span");
    this.answerButton = html("button", { type: "submit", class: "rl-main" }, PREDICTION.answer);
    this.replayButton = button(
      PREDICTION.show,
      { onclick: () => this.showContinuation(root) },
      icon("play"),
      ` ${PREDICTION.show}`,
    );
    this.againButton = button(PREDICTION.again, {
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
      this.answerButton,
    );
    this.actions = html("div", { class: "rl-row" }, this.replayButton, this.againButton);
    root.append(
      this.student,
      this.title,
      this.question,
      this.facts,
      this.hint,
      this.form,
      this.notice,
      this.verdict,
      this.actions,
    );
  }

  /** @param {HTMLElement} root */
  showContinuation(root) {
    this.stop();
    this.stop = keepInView(root, (widget) => widget.querySelector(".rl-whole-lab"));
    this.send({ type: "ShowContinuation" });
  }

  /** @param {Event} event */
  answer(event) {
    event.preventDefault();
    this.awaitsVerdict = true;
    this.send({ type: "CommitAnswer", given: this.givenAnswer() });
  }

  givenAnswer() {
    const { kind } = this.state;
    if (kind === "number") return Number(this.number.value);
    return kind === "choice" ? this.chosenOptions[0] : this.chosenOptions;
  }

  /** @param {string} option */
  toggle(option) {
    if (this.state.verdict) return;
    if (this.state.kind === "choice") {
      this.chosenOptions = [option];
    } else if (this.chosenOptions.includes(option)) {
      this.chosenOptions = this.chosenOptions.filter((chosenOption) => chosenOption !== option);
    } else {
      this.chosenOptions = [...this.chosenOptions, option];
    }
    this.draw();
  }

  /**
   * Enables the answer button once the answer is complete. If a question allows several options,
   * choosing none is a valid answer.
   */
  updateAnswerButton() {
    const { kind, options, verdict } = this.state;
    const isComplete = {
      choice: this.chosenOptions.length === 1,
      several: true,
      order: this.chosenOptions.length === options.length,
      number: this.number.value !== "",
    };
    setAttributes(this.answerButton, { disabled: !isComplete[kind], hidden: verdict !== null });
  }

  /** @param {PredictionState} state */
  update(state) {
    if (state.seed !== this.state.seed) {
      this.chosenOptions = [];
      this.number.value = "";
    }
    this.state = state;
    const { given, verdict } = state;
    if (Array.isArray(given)) this.chosenOptions = given;
    else if (typeof given === "string") this.chosenOptions = [given];
    else if (given !== null) this.number.value = String(given);
    setAttributes(this.title, {
      text: state.has_picture ? PREDICTION.titleWithPicture : PREDICTION.title,
    });
    setAttributes(this.student, {
      text: PREDICTION.student(state.student),
      hidden: !state.student,
    });
    setAttributes(this.question, { text: state.question });
    setAttributes(this.options, { "aria-label": state.question });
    setAttributes(this.facts, { text: state.facts, hidden: !state.facts });
    setAttributes(this.hint, {
      text: PREDICTION.hints[state.kind],
      hidden: verdict !== null || !PREDICTION.hints[state.kind],
    });
    setAttributes(this.number, { "aria-label": state.question, disabled: verdict !== null });
    setAttributes(this.unit, { text: state.unit });
    setAttributes(/** @type {Element} */ (this.number.parentElement), {
      hidden: state.kind !== "number",
    });
    setAttributes(this.replayButton, { hidden: verdict === null || !state.can_show });
    setAttributes(this.againButton, { hidden: verdict === null || state.seed === null });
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
    if (verdict && this.awaitsVerdict) this.revealVerdict();
  }

  /** Scrolls to the feedback and the buttons below it. If both don't fit, the feedback wins. */
  revealVerdict() {
    this.awaitsVerdict = false;
    this.actions.scrollIntoView({ block: "nearest" });
    this.verdict.scrollIntoView({ block: "nearest" });
    if (this.state.notice) this.notice.scrollIntoView({ block: "nearest" });
  }

  /**
   * Draws the options, with a mark on the chosen ones. After the answer, the marks show which are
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
        const position = this.chosenOptions.indexOf(option);
        const label = kind === "order" && position >= 0 ? `${position + 1}. ${option}` : null;
        const isRight = verdict?.solution.includes(option);
        const isJudged = verdict !== null && kind !== "order" && (isRight || position >= 0);
        setAttributes(node, {
          "aria-pressed": String(position >= 0),
          "aria-label": label,
          "aria-disabled": verdict ? "true" : null,
          "data-kind": kind,
          "data-right": isJudged ? String(isRight) : null,
        });
        let mark = "";
        if (isJudged) mark = isRight ? "✓" : "✕";
        else if (position >= 0) mark = kind === "order" ? String(position + 1) : "✓";
        setAttributes(node.children[0], { text: mark });
      },
    );
    this.updateAnswerButton();
  }
}

export default defineView("prediction", (root, send) => new Prediction(root, send));
