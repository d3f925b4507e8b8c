// A view's model as the kernel sends it.

/** @import { Model } from "./runtime.js" */

/** What the kernel sends as JSON texts. */
const JSON_TEXTS = ["state", "drawing", "overview"];

/**
 * The model with these texts parsed, once for each change. After a restart of the kernel it sends
 * nothing, where JupyterLab raises an error.
 * @param {Model} model @returns {Model}
 */
export function parseTexts(model) {
  /** @type {Map<string, { text: string, data: object }>} */
  const parsed = new Map();
  const get = (/** @type {string} */ name) => {
    const text = model.get(name);
    if (!JSON_TEXTS.includes(name)) return text;
    if (parsed.get(name)?.text !== text) parsed.set(name, { text, data: JSON.parse(text) });
    return parsed.get(name)?.data;
  };
  const send = (/** @type {any} */ command) => {
    try {
      model.send(command);
    } catch (error) {
      if (!(error instanceof Error && error.message === "Cannot send")) throw error;
    }
  };
  return { ...model, get, send };
}
