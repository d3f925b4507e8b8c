// The browser's side of ipywidgets and anywidget, as far as the lab uses them: models, boxes, and
// views with their own script and styles.

/** @typedef {Record<string, Record<string, any> | null>} Changes As in kernel.py. */
/** @typedef {(model: string, command: { type: string }) => void} Send */

/** @param {string} reference such as IPY_MODEL_7 or anywidget:7 */
const idOf = (reference) => reference.replace(/^(?:IPY_MODEL_|anywidget:)/, "");

/** @param {(command: { type: string }) => void} send */
function makeModel(send) {
  /** @type {Record<string, any>} */
  const state = {};
  const events = new EventTarget();
  return {
    send,
    get: (/** @type {string} */ name) => state[name],
    on: events.addEventListener.bind(events),
    off: events.removeEventListener.bind(events),
    /** @param {Record<string, any>} values */
    update(values) {
      const changed = Object.keys(values).filter((name) => !isSame(values[name], state[name]));
      Object.assign(state, values);
      for (const name of changed) events.dispatchEvent(new Event(`change:${name}`));
    },
  };
}

/** @typedef {ReturnType<typeof makeModel>} Model */
/** @typedef {{ el: HTMLElement, stop(): void }} Shown */

/** @param {unknown} one @param {unknown} other */
function isSame(one, other) {
  return typeof one === "object" ? JSON.stringify(one) === JSON.stringify(other) : one === other;
}

export class Models {
  /** @type {Map<string, Model>} */
  models = new Map();
  /** @type {Map<string, Promise<any>>} By their text. */
  scripts = new Map();
  /** @type {Set<string>} */
  styles = new Set();

  /** @param {Send} send */
  constructor(send) {
    this.send = send;
  }

  /** @param {Changes} changes */
  apply(changes) {
    const all = Object.entries(changes);
    // new ones first: a box may come before its children
    all.sort(([one], [other]) => Number(this.models.has(one)) - Number(this.models.has(other)));
    for (const [id, values] of all) {
      if (values) {
        const model = this.models.get(id) ?? makeModel((command) => this.send(id, command));
        this.models.set(id, model);
        model.update(values);
        if (values._css) this.addStyles(values._css);
      } else this.models.delete(id);
    }
  }

  /** @param {string} text */
  addStyles(text) {
    if (this.styles.has(text)) return;
    this.styles.add(text);
    document.head.append(Object.assign(document.createElement("style"), { textContent: text }));
  }

  /** @param {string} reference */
  find(reference) {
    const model = this.models.get(idOf(reference));
    if (!model) throw new Error(`there is no widget ${reference}`);
    return model;
  }

  /** A new element that shows this widget. @param {string} reference @returns {Shown} */
  show(reference) {
    const model = this.find(reference);
    const el = document.createElement("div");
    /** @type {string[]} */
    let classes = [];
    // views add classes of their own
    const setClasses = () => {
      el.classList.remove(...classes);
      classes = model.get("_dom_classes");
      el.classList.add(...classes);
    };
    model.on("change:_dom_classes", setClasses);
    setClasses();
    const stop = model.get("children") ? this.showBox(model, el) : this.showView(model, el);
    return {
      el,
      stop() {
        model.off("change:_dom_classes", setClasses);
        stop();
        el.remove();
      },
    };
  }

  /** Children that stay keep their elements. @param {Model} model @param {HTMLElement} el */
  showBox(model, el) {
    /** @type {Map<string, Shown>} */
    const shown = new Map();
    const update = () => {
      /** @type {string[]} */
      const children = model.get("children");
      for (const [reference, child] of shown) {
        if (children.includes(reference)) continue;
        child.stop();
        shown.delete(reference);
      }
      children.forEach((reference, place) => {
        const child = shown.get(reference) ?? this.show(reference);
        shown.set(reference, child);
        if (el.children[place] !== child.el) el.insertBefore(child.el, el.children[place] ?? null);
      });
    };
    model.on("change:children", update);
    update();
    return () => {
      model.off("change:children", update);
      for (const child of shown.values()) child.stop();
    };
  }

  /** @param {Model} model @param {HTMLElement} el */
  showView(model, el) {
    const host = {
      getWidget: async (/** @type {string} */ reference) => ({
        exports: (await this.script(this.find(reference))).initialize(),
      }),
      // Views ask only for the heartbeat. They need none, since the page reports a failure itself.
      getModel: async () => undefined,
    };
    const rendered = this.script(model).then(({ render }) => render({ model, el, host }));
    return () => void rendered.then((stop) => stop?.());
  }

  /** The default export of a model's script. @param {Model} model */
  async script(model) {
    const text = model.get("_esm");
    if (!this.scripts.has(text)) {
      const address = URL.createObjectURL(new Blob([text], { type: "text/javascript" }));
      this.scripts.set(text, import(address));
    }
    return (await this.scripts.get(text)).default;
  }
}
