// The pane beside the notebook. JupyterLab has room for only one, but each notebook's kernel opens
// its own, with the package sidecar. So a new pane closes the others.

/** @import { Model } from "./runtime.js" */

const OPENED_EVENT = "raft-lab-pane-opened";

/** The start of a lab pane's title, as in dock_pane.py. Other widgets may have panes too. */
const TITLE_PREFIX = "Raft lab";

const TAB_CLASS = "rl-pane-tab";

/** Marks a pane that has been positioned. From then on, its size is the user's choice. */
const PLACED_ATTRIBUTE = "data-rl-placed";

/**
 * Makes sure that only one lab pane is open. The panes of this notebook's earlier kernels close
 * now, and this kernel's pane closes when another notebook opens one. A new pane gets half the
 * window, and each lab sets its title. Returns a function that stops all this.
 * @param {Model} model @param {HTMLElement} root
 */
export function keepOnePane(model, root) {
  // Each notebook has its own widget manager, so the manager identifies the notebook.
  const notebook = model.widget_manager;
  closePanes(model, (pane) => !pane.comm_live);
  const makeRoom = (/** @type {any} */ { detail }) => {
    if (detail !== notebook) closePanes(model, () => true);
  };
  const openObserver = new ResizeObserver(() => {
    const node = root.closest(".jupyterlab-sidecar");
    if (!node) return;
    openObserver.disconnect();
    // Wait for the next frame, since sizes must not change inside a ResizeObserver.
    requestAnimationFrame(() => placeOnce(model, node));
    showHeading(model, node);
    window.dispatchEvent(new CustomEvent(OPENED_EVENT, { detail: notebook }));
  });
  window.addEventListener(OPENED_EVENT, makeRoom);
  openObserver.observe(root);
  return () => {
    window.removeEventListener(OPENED_EVENT, makeRoom);
    openObserver.disconnect();
  };
}

/** The models of the panes that the notebook's kernels have opened for labs. @param {Model} model */
async function labPanes(model) {
  const models = await Promise.allSettled(Object.values(model.widget_manager?._models ?? {}));
  return /** @type {any[]} */ (models)
    .map(({ value }) => value)
    .filter((value) => value?.get("_model_name") === "SidecarModel")
    .filter((pane) => pane.get("title").startsWith(TITLE_PREFIX));
}

/** @param {Model} model @param {(pane: any) => boolean} isOld */
async function closePanes(model, isOld) {
  for (const pane of await labPanes(model)) {
    if (isOld(pane)) pane.close(true);
  }
}

/** @param {Model} model @param {Element} node @returns {Promise<any>} */
async function paneView(model, node) {
  const owner = (await labPanes(model)).find((pane) => pane.get("_widget_id") === node.id);
  return Object.values(owner?.views ?? {})[0];
}

/**
 * Adds to the pane's title which part of the notebook its lab comes from.
 * @param {Model} model @param {Element} node
 */
async function showHeading(model, node) {
  const view = await paneView(model, node);
  if (!view) return;
  const [output] = view.model.get("outputs");
  const cells = model.widget_manager?.context?.model?.cells ?? [];
  const heading = headingAbove(cells, output?.metadata.cell);
  const { title } = view._outputView;
  title.label = [view.model.get("title"), heading].filter(Boolean).join(" · ");
  if (!title.className.includes(TAB_CLASS)) title.className += ` ${TAB_CLASS}`;
}

/**
 * The last `##` heading above a cell, or "" if there is none.
 * @param {Iterable<any>} cells @param {string | null} cellId
 */
function headingAbove(cells, cellId) {
  let heading = "";
  for (const { id, type, sharedModel } of cells) {
    if (id === cellId) return heading;
    if (type !== "markdown") continue;
    for (const [, text] of sharedModel.source.matchAll(/^## +(.+)$/gm)) heading = text;
  }
  return "";
}

/**
 * Gives a new pane the right half of JupyterLab's main area. By itself, sidecar splits whatever was
 * clicked last, which may be a half already.
 * @param {Model} model @param {Element} node
 */
async function placeOnce(model, node) {
  if (node.hasAttribute(PLACED_ATTRIBUTE)) return;
  node.setAttribute(PLACED_ATTRIBUTE, "");
  const pane = (await paneView(model, node))?._outputView;
  const dock = pane?.parent;
  if (dock?.mode !== "multiple-document") return; // the simple interface shows one tab at a time
  const otherArea = oneColumn(dock.saveLayout().main, pane, model.widget_manager?.context);
  if (!otherArea) return;
  const children = [otherArea, { type: "tab-area", widgets: [pane], currentIndex: 0 }];
  dock.restoreLayout({
    main: { type: "split-area", orientation: "horizontal", children, sizes: [0.5, 0.5] },
  });
}

/**
 * Rearranges an area of JupyterLab's layout to fit half a window, and leaves out the pane. Returns
 * null if the area holds nothing else. An area is either a group of tabs (`widgets`) or a split
 * (`children`). Columns become tabs, with the notebook in front. Rows stay rows.
 * @param {any} area @param {any} pane @param {any} context The notebook's document context.
 * @returns {object | null}
 */
function oneColumn(area, pane, context) {
  const parts = area.children?.map((/** @type {any} */ child) => oneColumn(child, pane, context));
  const remainingParts = parts?.filter(Boolean);
  if (remainingParts?.length === 1) return remainingParts[0];
  if (area.orientation === "vertical") {
    const sizes = area.sizes.filter((/** @type {number} */ _, /** @type {number} */ i) => parts[i]);
    return { ...area, children: remainingParts, sizes };
  }
  const widgets = tabsOf(area).filter((widget) => widget !== pane);
  if (widgets.length === 0) return null;
  const frontWidget =
    widgets.find((widget) => context && widget.context === context) ??
    widgets.find((widget) => widget.isVisible);
  return { type: "tab-area", widgets, currentIndex: Math.max(0, widgets.indexOf(frontWidget)) };
}

/** @param {any} area @returns {any[]} */
function tabsOf(area) {
  return area.widgets ?? area.children.flatMap(tabsOf);
}
