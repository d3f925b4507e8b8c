// What the user has selected on the ring: some servers, one link, or one message.

export class Selection {
  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
    /** @type {Set<string>} */
    this.servers = new Set();
    /** @type {string | null} */
    this.link = null;
    /** @type {number | null} */
    this.message = null;
    this.hasMenu = false;
  }

  get isEmpty() {
    return this.servers.size === 0 && this.link === null && this.message === null;
  }

  /** @param {string[]} servers @param {string | null} link @param {number | null} message */
  set(servers, link = null, message = null) {
    this.servers = new Set(servers);
    this.link = link;
    this.message = message;
    this.hasMenu = true;
    this.onChange();
  }

  /** Closes the menu after an action. Servers stay selected, so that keys still act on them. */
  closeMenu() {
    this.link = null;
    this.message = null;
    this.hasMenu = false;
    this.onChange();
  }

  clear() {
    if (!this.isEmpty) this.set([]);
  }

  /** Clears the selection without calling `onChange`, for things that have left the picture. */
  forget() {
    this.servers = new Set();
    this.link = null;
    this.message = null;
  }

  /**
   * Handles a click on a server. With `isAdding`, the server joins or leaves the selection.
   * Otherwise it becomes the only selected server, or is deselected if its own menu is open.
   * @param {string} id @param {boolean} isAdding
   */
  toggleServer(id, isAdding) {
    const otherIds = [...this.servers].filter((selectedId) => selectedId !== id);
    const wasSelected = this.servers.has(id);
    if (isAdding) this.set(wasSelected ? otherIds : [...otherIds, id]);
    else this.set(wasSelected && this.hasMenu && otherIds.length === 0 ? [] : [id]);
  }

  /** @param {string} name */
  toggleLink(name) {
    this.set([], this.link === name ? null : name);
  }

  /** @param {number} id */
  toggleMessage(id) {
    this.set([], null, this.message === id ? null : id);
  }
}
