// The input fields for one direction of a link: its loss, delay, duplication and reordering.

import { html, setAttributes } from "../../js/nodes.js";

/** @import { Send } from "../../js/runtime.js" */
/**
 * @typedef {{
 *   label: string, max?: number,
 *   read: (link: LinkState) => number,
 *   change: (link: LinkState, value: number) => object,
 * }} Field
 */

/**
 * The id and the field for a share from 0 to 1, which is shown as a percentage.
 * @param {"loss" | "duplication" | "reordering"} name
 * @param {string} label
 * @returns {[string, Field]}
 */
function percentage(name, label) {
  const read = (/** @type {LinkState} */ link) => Math.round(link[name] * 1000) / 10;
  return [name, { label, max: 100, read, change: (_link, value) => ({ [name]: value / 100 }) }];
}

/**
 * The fields by id. If a new shortest delay is above the longest, or a new longest delay is below
 * the shortest, both get the new value.
 * @type {Map<string, Field>}
 */
const FIELDS = new Map([
  percentage("loss", "% lost"),
  [
    "shortest",
    {
      label: "ms, shortest",
      read: (link) => link.delay_ms[0],
      change: (link, value) => ({ delay_ms: [value, Math.max(value, link.delay_ms[1])] }),
    },
  ],
  [
    "longest",
    {
      label: "ms, longest",
      read: (link) => link.delay_ms[1],
      change: (link, value) => ({ delay_ms: [Math.min(link.delay_ms[0], value), value] }),
    },
  ],
  percentage("duplication", "% duplicated"),
  percentage("reordering", "% reordered"),
]);

/** @param {Send} send @param {LinkState} link @param {object} change */
export function sendChange(send, link, change) {
  send({ type: "SetLink", source: link.source, target: link.target, ...change });
}

/** An input for each number. @param {Send} send */
export function makeLinkNumbers(send) {
  /** @type {LinkState} */
  let link;
  /** @type {HTMLInputElement | null} The field whose number the user has not finished typing. */
  let typedInput = null;
  const inputs = [...FIELDS].map(([id, field]) => {
    const input = html("input", {
      type: "number",
      min: 0,
      max: field.max,
      step: "any",
      "data-field": id,
    });
    input.addEventListener("input", () => {
      typedInput = input;
    });
    input.addEventListener("blur", () => {
      typedInput = null;
    });
    input.addEventListener("change", () => {
      if (input.reportValidity() && input.value !== "")
        sendChange(send, link, field.change(link, input.valueAsNumber));
    });
    return { field, label: field.label, input };
  });

  /** @param {LinkState} newLink */
  function update(newLink) {
    link = newLink;
    for (const { field, input } of inputs) {
      setAttributes(input, { "aria-label": `${link.source} → ${link.target}, ${field.label}` });
      const value = String(field.read(link));
      if (input === typedInput || input.value === value) continue;
      input.value = value;
      if (document.activeElement === input) input.select(); // Typing replaces it, as after Tab.
    }
  }

  return { inputs, update };
}
