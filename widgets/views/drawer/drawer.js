// The tabs of the drawer. It shows the panel of the open tab, which follows the tabs in the same
// order, and hides the others. Since a panel needs room, it also fits the lab into its height.

import { html, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { fitLab } from "./fit_lab.js";

class Drawer {
  /** @param {HTMLElement} root */
  constructor(root) {
    this.root = root;
    /** @type {TabState[]} */
    this.tabs = [];
    this.open = -1; // the place of the open tab; -1: none
    this.list = html("div", {
      class: "rl-tabs",
      role: "tablist",
      "aria-label": "panels",
      onkeydown: (/** @type {any} */ event) => this.onArrow(event),
    });
    root.append(this.list);
    this.request = 0;
    /** @type {WeakSet<Element>} To observe one again would report it again. */
    this.observed = new WeakSet();
    // Sizes must not change while the browser reports them.
    this.resizes = new ResizeObserver(() => {
      cancelAnimationFrame(this.request);
      this.request = requestAnimationFrame(() => this.arrange());
    });
    this.resizes.observe(root);
  }

  /** @param {DrawerState} state */
  update({ tabs }) {
    this.tabs = tabs;
    reconcile(
      this.list,
      tabs,
      (tab) => tab.title,
      (tab) => this.makeTab(tab.title),
      (node, tab) => {
        setAttributes(node, { class: tab.alarming ? "rl-tab rl-alarming" : "rl-tab" });
        setAttributes(node.children[1], { text: tab.note });
      },
    );
    this.show();
  }

  /** @param {string} title */
  makeTab(title) {
    const place = this.tabs.findIndex((tab) => tab.title === title);
    const onclick = () => this.choose(this.open === place ? -1 : place);
    return html(
      "button",
      { type: "button", role: "tab", "data-tab": title, onclick },
      html("span", {}, title),
      html("small"),
    );
  }

  /** @param {number} place */
  choose(place) {
    this.open = place;
    this.arrange();
  }

  arrange() {
    this.show();
    const lab = this.root.closest(".rl-lab");
    if (!lab) return;
    // The ring takes the height that is left, so it or the lab changes whenever any part does.
    for (const part of [lab, ...lab.querySelectorAll(".rl-lab-runs, .rl-lab-plots > *")]) {
      if (!this.observed.has(part)) this.resizes.observe(part);
      this.observed.add(part);
    }
    const isStory = this.root.offsetParent === null; // it has no drawer, and its own layout
    if (isStory) lab.removeAttribute("data-fit");
    else fitLab(lab, this.tabs[this.open]?.title);
  }

  show() {
    const drawer = this.root.closest(".rl-drawer");
    drawer?.setAttribute("data-open", String(this.open));
    drawer?.querySelectorAll(":scope > .rl-panel").forEach((panel, place) => {
      setAttributes(panel, { role: "tabpanel", "aria-label": this.tabs[place].title });
    });
    [...this.list.children].forEach((tab, place) => {
      const isOpen = place === this.open;
      setAttributes(tab, {
        "aria-selected": String(isOpen),
        tabindex: isOpen || (this.open < 0 && place === 0) ? "0" : "-1",
      });
    });
  }

  /** The arrows go from tab to tab. @param {KeyboardEvent} event */
  onArrow(event) {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!step) return;
    event.preventDefault();
    this.choose((Math.max(this.open, 0) + step + this.tabs.length) % this.tabs.length);
    const tab = /** @type {HTMLElement} */ (this.list.children[this.open]);
    tab.focus();
  }

  stop() {
    cancelAnimationFrame(this.request);
    this.resizes.disconnect();
  }
}

export default defineView("drawer-tabs", (root) => new Drawer(root));
