// Ctrl+S and Cmd+S. JupyterLab saves nothing while one of our controls has the focus, since they
// suppress its shortcuts (nodes.js), or while the pane beside the notebook is its current tab.

/** Unlike `event.key`, the code is the same in a Cyrillic or Greek layout, and with Caps Lock. */
const S_KEY_CODE = 83;

/**
 * Does what JupyterLab's Save does when its shortcut is pressed. Returns a function that ends this.
 * @param {any} context The notebook's document context. Editors have none, and save by themselves.
 * @param {(target: Node) => boolean} appliesTo Whether to save while this node has the focus.
 */
export function saveOnShortcut(context, appliesTo) {
  const save = async (/** @type {any} */ event) => {
    const hasModifier = (event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey;
    const isShortcut = hasModifier && event.keyCode === S_KEY_CODE;
    if (!context || !isShortcut || !appliesTo(event.target)) return;
    event.preventDefault();
    event.stopImmediatePropagation(); // Each view of a lab listens, and only one must save.
    if (event.repeat) return;
    await context.save();
    await context.createCheckpoint();
  };
  addEventListener("keydown", save, true);
  return () => removeEventListener("keydown", save, true);
}
