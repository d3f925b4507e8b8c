// The checks: violations with their evidence, what is overdue, and all properties with their
// verdicts. One that is pointed at is explained.

import { button, clockText, html, icon, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { CHECKS } from "../../text/views.js";

/** @import { Send } from "../../js/runtime.js" */

const SIGNS = {
  holds: "✓",
  broken: "✗",
  idle: "–",
  skipped: "?",
  ahead: "→",
  unknown: "?",
  waits: "○",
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
    this.broken = html("div", { role: "group", "aria-label": "violations" });
    this.overdue = html("div", { role: "status" });
    this.unchecked = html("div", { role: "group", "aria-label": "unchecked reads" });
    this.about = html("p", { class: "rl-about" }, CHECKS.hint);
    this.properties = html("ul", { "aria-label": "properties" });
    root.append(this.broken, this.overdue, this.unchecked, this.about, this.properties);
    this.refreshTabStop = shareTabStop(this.properties, "button");
    for (const name of ["pointerover", "focusin"])
      this.properties.addEventListener(name, ({ target }) => this.explain(target));
    for (const name of ["pointerleave", "focusout"])
      this.properties.addEventListener(name, () => this.explain(null));
  }

  /** Shows what a property means in place of the hint. @param {EventTarget | null} target */
  explain(target) {
    const node = target instanceof Element ? target.closest("[data-about]") : null;
    setAttributes(this.about, { text: node?.getAttribute("data-about") ?? CHECKS.hint });
  }

  /** @param {ChecksState} state */
  update({ invariants, history, broken, overdue, unchecked }) {
    const kept = invariants.map((invariant) => ({ invariant, key: invariant.name }));
    reconcile(
      this.properties,
      [...kept, { invariant: history, key: "history" }],
      ({ key }) => key,
      () => html("li", {}, button("", {}, html("i", { "aria-hidden": "true" }), html("span"))),
      (item, { invariant }) =>
        updateInvariant(/** @type {Element} */ (item.firstElementChild), invariant),
    );
    this.refreshTabStop();
    reconcile(
      this.broken,
      broken,
      (violation) => `${violation.property} ${violation.at_ms}`,
      (violation) => this.makeViolation(violation),
    );
    this.updateFinding(this.overdue, "rl-overdue", overdue);
    this.updateFinding(this.unchecked, "rl-unchecked", unchecked);
  }

  /** @param {ViolationState} violation */
  makeViolation(violation) {
    const text = html(
      "p",
      {},
      html("b", {}, `${violation.property}, at ${clockText(violation.at_ms)}:`),
      ` ${violation.sentence}`,
    );
    const attributes = { class: "rl-violation", "data-property": violation.property };
    return html("div", attributes, icon("warn"), text, this.makeEvidence(violation.events));
  }

  /** @param {Element} parent @param {string} className @param {FindingState | null} finding */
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
      return button(clockText(at_ms), {
        "data-position": position,
        title: `Go there: ${text}`,
        onclick: go,
      });
    });
    return html(
      "span",
      { class: "rl-row rl-evidence" },
      html("span", { class: "rl-soft" }, "see"),
      ...buttons,
    );
  }
}

/** @param {Element} node @param {InvariantState} invariant */
function updateInvariant(node, { name, about, state, at_ms = 0 }) {
  const verdict = state === "ahead" ? `is violated at ${clockText(at_ms)}` : VERDICTS[state];
  const label = `${name} ${verdict}`;
  setAttributes(node, {
    "data-invariant": name,
    "data-about": about,
    class: `rl-invariant rl-${state}`,
    "aria-label": label,
  });
  const [sign, text] = node.children;
  setAttributes(sign, { text: SIGNS[state] });
  // a narrow column cuts off the end
  const shown = state === "skipped" ? `Not checked: ${name}` : name;
  setAttributes(text, { text: state === "ahead" ? label : shown });
}

export default defineView("checks", (root, send) => new ChecksPanel(root, send));
