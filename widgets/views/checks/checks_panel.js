// The checks panel: violations with their evidence, overdue progress, and every property with its
// verdict. Clicking a property shows its explanation.

import { button, clockText, html, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { makeDifference } from "./difference.js";
import { CHECKS } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

/** The sign for each verdict. VerdictName in state.py says what the verdicts mean. */
const SIGNS = {
  holds: "✓",
  broken: "◆",
  idle: "–",
  skipped: "?",
  ahead: "◇",
  unknown: "?",
  waits: "?",
};
const VERDICTS = {
  holds: "holds",
  broken: "is violated",
  idle: "is not exercised",
  skipped: "is not checked",
  unknown: "is not decided",
  waits: "is checked at each pause",
};

class ChecksPanel {
  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    this.violations = html("div", { role: "group", "aria-label": "violations" });
    this.compared = html("div", { role: "status" });
    this.overdue = html("div", { role: "status" });
    this.unchecked = html("div", { role: "group", "aria-label": "unchecked reads" });
    this.properties = html("ul", { "aria-label": "properties" });
    const hint = html("p", { class: "rl-list-note" }, CHECKS.hint);
    const findings = [this.violations, this.compared, this.overdue, this.unchecked];
    this.body = html("div", { class: "rl-list-body" }, ...findings, hint, this.properties);
    root.classList.add("rl-list-panel");
    root.append(this.body);
    this.refreshTabStop = shareTabStop(this.properties, "button");
  }

  /** @param {ChecksState} state */
  update({ invariants, history, broken, compared, overdue, unchecked }) {
    const invariantRows = invariants.map((invariant) => ({ invariant, key: invariant.name }));
    reconcile(
      this.properties,
      [...invariantRows, { invariant: history, key: "history" }],
      ({ key }) => key,
      makeInvariant,
      (row, { invariant }) => updateInvariant(row, invariant),
    );
    this.refreshTabStop();
    reconcile(
      this.violations,
      broken,
      // The key is the whole violation, because another attempt may differ at the same moment.
      (violation) => JSON.stringify(violation),
      (violation) => this.makeViolation(violation),
    );
    this.updateFinding(this.compared, "rl-violation", compared);
    this.updateFinding(this.overdue, "rl-overdue", overdue);
    this.updateFinding(this.unchecked, "rl-unchecked", unchecked);
  }

  /** @param {ViolationState} violation */
  makeViolation({ property, at_ms, sentence, events, difference }) {
    this.body.scrollTop = 0;
    const attributes = { class: "rl-violation", "data-property": property };
    const title = html("b", {}, `${property}, at ${clockText(at_ms)}:`);
    const parts = difference
      ? [html("p", {}, sentence), ...makeDifference(difference)]
      : [html("p", {}, title, ` ${sentence}`)];
    return html("div", attributes, ...parts, this.makeEvidence(events));
  }

  /**
   * Shows a finding, or nothing for null. A finding is a remark such as overdue progress.
   * @param {Element} parent @param {string} className @param {FindingState | null} finding
   */
  updateFinding(parent, className, finding) {
    reconcile(
      parent,
      finding ? [finding] : [],
      ({ title, sentence }) => `${title} ${sentence}`,
      ({ title, sentence, events }) => {
        const evidence = events.length ? [this.makeEvidence(events)] : [];
        return html(
          "div",
          { class: className },
          html("p", {}, html("b", {}, `${title}:`), ` ${sentence}`),
          ...evidence,
        );
      },
    );
  }

  /** @param {EvidenceState[]} events */
  makeEvidence(events) {
    const buttons = events.map(({ position, at_ms, text }) => {
      const go = () => this.send({ type: "GoToEvent", position });
      return button(clockText(at_ms), { title: `Go there: ${text}`, onclick: go });
    });
    return html(
      "span",
      { class: "rl-row rl-evidence" },
      html("span", { class: "rl-soft" }, "see"),
      ...buttons,
    );
  }
}

function makeInvariant() {
  const explanation = html("p", { class: "rl-about", hidden: true });
  const onclick = () => {
    explanation.hidden = !explanation.hidden;
    setAttributes(node, { "aria-expanded": String(!explanation.hidden) });
  };
  const sign = html("i", { "aria-hidden": "true" });
  const node = button("", { "aria-expanded": "false", onclick }, sign, html("span"));
  return html("li", {}, node, explanation);
}

/** @param {Element} row @param {InvariantState} invariant */
function updateInvariant(row, { name, about, state, at_ms = 0 }) {
  const [node, explanation] = row.children;
  setAttributes(explanation, { text: about });
  const verdict = state === "ahead" ? `is violated at ${clockText(at_ms)}` : VERDICTS[state];
  const label = `${name} ${verdict}`;
  setAttributes(node, {
    "data-invariant": name,
    class: `rl-list-text rl-invariant rl-${state}`,
    "aria-label": label,
  });
  const [sign, text] = node.children;
  setAttributes(sign, { text: SIGNS[state] });
  const title = state === "skipped" ? `Not checked: ${name}` : name;
  setAttributes(text, { text: state === "ahead" ? label : title });
}

export default defineView("checks", (root, send) => new ChecksPanel(root, send));
