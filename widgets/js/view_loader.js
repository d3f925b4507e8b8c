// The script of each view's own model. It takes the view's code from the model that holds it once
// for all views of the kind.
// It is short because the browser keeps one copy for each view that ever was in the page.

/** @import { Model } from "./runtime.js" */
/**
 * @typedef {{ getModel(reference: string): Promise<Model>, getWidget(reference: string): Promise<{
 *   exports: { render(context: object): () => void } }> }} Host
 */

export default {
  /**
   * As long as a kernel runs, JupyterLab 4.6 keeps the comm of each closed widget. So it must not
   * lead to the widget, and to all that this showed.
   * @param {{ model: any }} context
   */
  initialize({ model }) {
    model.on("destroy", (/** @type {any} */ { comm }) => {
      comm?.on_msg(() => {});
      comm?.on_close(() => {});
    });
  },
  /** @param {{ model: Model, el: Element, host: Host }} context */
  async render({ model, el, host }) {
    const { exports } = await host.getWidget(model.get("code"));
    return exports.render({ model, el, heartbeat: await host.getModel(model.get("heartbeat")) });
  },
};
