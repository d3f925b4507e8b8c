// The tabs of the drawer. Their panels are in the lab's grid, in the same order. It shows the panel
// of the open tab, and gives a list its heading.

import { button, html, reconcile, setAttributes } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";

const RETRY_MS = 100;

class Drawer {
  /** @param {HTMLElement} root */
  constructor(root) {
    this.root = root;
    /** @type {TabState[]} */
    this.tabs = [];
    this.open = -1; // the place of the open tab; -1: none
    /** @type {number | null} */
    this.feedbackRun = null;
    this.retry = 0;
    this.list = html("div", {
      class: "rl-tabs",
      role: "tablist",
      "aria-label": "panels",
      onkeydown: (/** @type {any} */ event) => this.onArrow(event),
    });
    root.append(this.list);
    this.title = html("b");
    const close = button("close", { "data-do": "close-panel", onclick: () => this.close() });
    this.heading = html("div", { class: "rl-panel-heading" }, this.title, close);
  }

  /** @param {DrawerState} state */
  update({ tabs, feedback_run }) {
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
    this.markOpenTab();
    if (feedback_run === this.feedbackRun) return;
    this.feedbackRun = feedback_run;
    this.showFeedback();
  }

  /** Opens Checks for an exercise's feedback, and closes it for the next try. */
  showFeedback() {
    clearTimeout(this.retry);
    const checks = this.tabs.findIndex((tab) => tab.title === "Checks");
    const panels = this.root.closest(".rl-lab")?.querySelectorAll(".rl-panel");
    // In a new lab, the tabs may be drawn before their panels.
    if (panels?.length !== this.tabs.length)
      this.retry = setTimeout(() => this.showFeedback(), RETRY_MS);
    else if (this.feedbackRun !== null) this.choose(checks);
    else if (this.open === checks) this.choose(-1);
  }

  stop() {
    clearTimeout(this.retry);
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
    this.markOpenTab();
    const grid = this.root.closest(".rl-lab")?.querySelector(".rl-lab-runs");
    if (grid) this.showPanel(grid);
  }

  close() {
    const tab = /** @type {HTMLElement} */ (this.list.children[this.open]);
    this.choose(-1);
    tab.focus({ preventScroll: true });
  }

  /** @param {Element} grid */
  showPanel(grid) {
    const panels = [...grid.querySelectorAll(":scope > .rl-panel")];
    const open = panels[this.open];
    for (const panel of panels) setAttributes(panel, { "data-open": panel === open });
    const side = open?.matches(".rl-wide-panel") ? "bottom" : "right";
    setAttributes(grid, { "data-panel": open ? side : null });
    this.heading.remove();
    if (!open) return;
    const { title } = this.tabs[this.open];
    setAttributes(open, { role: "tabpanel", "aria-label": title });
    setAttributes(this.title, { text: title });
    if (side === "right") open.prepend(this.heading);
    open.scrollIntoView({ block: "nearest" }); // on a phone it is below the other views
  }

  markOpenTab() {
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
}

export default defineView("drawer-tabs", (root) => new Drawer(root));
