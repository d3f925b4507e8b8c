// Tells the kernel whether the pane beside the notebook is in this page (dock_output.py).

/**
 * Jupyter Notebook 7 loads the extension sidecar too, but has no dock panel for its panes. In
 * JupyterLab's simple interface, a pane would cover the notebook.
 * @param {any} manager @param {string} version
 */
async function supportsPanes(manager, version) {
  if (!document.querySelector("#jp-main-dock-panel[data-mode=multiple-document]")) return false;
  return manager
    .loadClass("SidecarModel", "@jupyter-widgets/jupyterlab-sidecar", version)
    .then(Boolean, () => false);
}

/** @param {any} manager @param {{ id: string, version: string }} pane */
async function paneStatus(manager, { id, version }) {
  if (!(await supportsPanes(manager, version))) return "unsupported";
  if (!manager.has_model(id)) return "closed";
  const pane = await manager.get_model(id);
  await Promise.allSettled(Object.values(pane.views ?? {}));
  return document.getElementById(pane.get("_widget_id"))?.offsetParent ? "open" : "closed";
}

export default {
  /** @param {{ model: any }} context */
  async render({ model }) {
    model.send({ status: await paneStatus(model.widget_manager, model.get("pane")) });
  },
};
