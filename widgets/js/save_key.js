// Ctrl+S and Cmd+S. JupyterLab does not see them while one of our controls has the focus, since
// those suppress its shortcuts (nodes.js).

/** Unlike `event.key`, the code is the same in a Cyrillic or Greek layout, and with Caps Lock. */
const S_KEY_CODE = 83;

/**
 * Hands the shortcut to JupyterLab, as if it were pressed outside our controls. Returns a function
 * that ends this.
 * @param {any} context The notebook's document context. Editors have none, and save by themselves.
 * @param {(target: Node) => boolean} appliesTo Whether to save while this node has the focus.
 */
export function saveOnShortcut(context, appliesTo) {
  const handOver = (/** @type {any} */ event) => {
    const isShortcut = (event.ctrlKey || event.metaKey) && event.keyCode === S_KEY_CODE;
    if (!context || !isShortcut || event.altKey || !appliesTo(event.target)) return;
    event.preventDefault();
    event.stopImmediatePropagation(); // Each view of a lab listens, and only one must save.
    document.body.dispatchEvent(new KeyboardEvent("keydown", event));
  };
  addEventListener("keydown", handOver, true);
  return () => removeEventListener("keydown", handOver, true);
}
