// The person's selection on the ring: servers, one link, or one message. Its actions open beside
// it.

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

  /** After an action. Servers stay selected, so that keys still act on them. */
  closeMenu() {
    this.link = this.message = null;
    this.hasMenu = false;
    this.onChange();
  }

  clear() {
    if (!this.isEmpty) this.set([]);
  }

  /** Drops what has gone from the picture, without calling `onChange`. */
  forget() {
    this.servers = new Set();
    this.link = this.message = null;
  }

  /** @param {string} id @param {boolean} adding */
  toggleServer(id, adding) {
    const others = [...this.servers].filter((one) => one !== id);
    const wasSelected = this.servers.has(id);
    if (adding) this.set(wasSelected ? others : [...others, id]);
    else this.set(wasSelected && this.hasMenu && others.length === 0 ? [] : [id]);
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
