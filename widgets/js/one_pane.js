// The pane beside the notebook. JupyterLab has room for one, and each notebook's kernel opens its
// own.

/** @import { Model } from "./runtime.js" */

const OPENED = "raft-lab-pane-opened";

/** How its title begins, as in dock_pane.py. Other widgets may have panes too. */
const TITLE = "Raft lab";

/**
 * Closes the panes of the notebook's earlier kernels now, and the one of this kernel once another
 * notebook opens a lab in its own.
 * Returns what ends this.
 * @param {Model} model @param {HTMLElement} root
 */
export function keepOnePane(model, root) {
  const notebook = model.widget_manager;
  closePanes(model, (pane) => !pane.comm_live);
  const makeRoom = (/** @type {any} */ { detail }) => {
    if (detail !== notebook) closePanes(model, () => true);
  };
  const opening = new ResizeObserver(() => {
    if (!root.closest(".jupyterlab-sidecar")) return;
    opening.disconnect();
    window.dispatchEvent(new CustomEvent(OPENED, { detail: notebook }));
  });
  window.addEventListener(OPENED, makeRoom);
  opening.observe(root);
  return () => {
    window.removeEventListener(OPENED, makeRoom);
    opening.disconnect();
  };
}

/** @param {Model} model @param {(pane: any) => boolean} isOld */
async function closePanes(model, isOld) {
  const models = await Promise.allSettled(Object.values(model.widget_manager?._models ?? {}));
  for (const { value } of /** @type {any[]} */ (models)) {
    if (
      value?.get("_model_name") === "SidecarModel" &&
      value.get("title").startsWith(TITLE) &&
      isOld(value)
    )
      value.close(true);
  }
}
