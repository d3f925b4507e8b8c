// The script of each view's own model. It loads the view's code from a model that views share,
// and works around anywidget's two time limits, which a busy browser exceeds. Keep it
// short: the browser keeps one copy for each view that was ever in the page.

import { widgetOf } from "./kernel_model.js";

/** @import { Model } from "./runtime.js" */
/**
 * @typedef {{ getModel(reference: string): Promise<Model>, getWidget(reference: string): Promise<{
 *   exports: { render(context: object): () => void } }> }} Host
 */

/**
 * If a model's script took more than two seconds to load, anywidget rejects all its messages from
 * then on. This detects that with an empty message, hands the messages to ipywidgets' own handler,
 * and asks the kernel for the state that was lost.
 * @param {any} widget
 */
async function recoverFromLateStart(widget) {
  try {
    await widget._handle_comm_msg({ content: { data: {} } });
  } catch {
    // The superclass of anywidget's model is ipywidgets' own.
    const base = Object.getPrototypeOf(widget.constructor).prototype;
    widget.comm?.on_msg(base._handle_comm_msg.bind(widget));
    widget.once("change:_dom_classes change:layout", () => placeViews(widget));
    widget.comm?.send({ method: "request_state" });
  }
}

/**
 * Applies the model's classes and layout. ipywidgets would do that, but anywidget removes its
 * listeners when it renders a view.
 * @param {any} widget
 */
async function placeViews(widget) {
  for (const view of await Promise.all(Object.values(widget.views))) {
    view.update_classes([], widget.get("_dom_classes"));
    view.setLayout(widget.get("layout"));
  }
}

/**
 * Waits for a view's code however long it takes. anywidget gives up after ten seconds.
 * @param {Host} host @param {string} reference
 */
async function loadCode(host, reference) {
  for (;;) {
    try {
      return (await host.getWidget(reference)).exports;
    } catch (error) {
      if (!String(error).includes("Timed out")) throw error;
    }
  }
}

export default {
  /** @param {{ model: any }} context */
  initialize({ model }) {
    // not awaited, since messages wait until this function returns
    recoverFromLateStart(widgetOf(model));
    // JupyterLab 4.6 keeps the comm of each closed widget while the kernel runs. Remove its
    // handlers, so that it does not keep the widget and its data in memory.
    model.on("destroy", (/** @type {any} */ { comm }) => {
      comm?.on_msg(() => {});
      comm?.on_close(() => {});
    });
  },
  /** @param {{ model: Model, el: Element, host: Host }} context */
  async render({ model, el, host }) {
    const code = await loadCode(host, model.get("code"));
    return code.render({ model, el, heartbeat: await host.getModel(model.get("heartbeat")) });
  },
};
