// The links panel: a matrix of all links, the settings of the direction selected in it, and
// buttons that reshape the whole network.
//
// A link has two directions, each with its own settings. A shape is a preset for all links, such as
// a star around one server.

import { button, html, icon, reconcile, setAttributes, setAvailability } from "../../js/nodes.js";
import { defineView } from "../../js/runtime.js";
import { shareTabStop } from "../../js/tab_stop.js";
import { refusal } from "../ring/server_controls.js";
import { makeLinkNumbers, sendChange } from "./link_numbers.js";
import { allLinks, makeLegend, makeMatrix } from "./matrix.js";
import { SHAPE_ACTIONS } from "./network_shapes.js";
import { LINKS, SHAPES, shapeText } from "./texts.js";

/** @import { Send } from "../../js/runtime.js" */

class LinksPanel {
  /** @type {LinksState} */
  state;

  /** @param {HTMLElement} root @param {Send} send */
  constructor(root, send) {
    this.send = send;
    /** @type {string | null} */
    this.openDirection = null; // The direction whose settings are shown, such as "S1-S2".
    this.matrix = makeMatrix({
      open: (name) => this.toggle(name),
      setUp: (links, up, description) => this.setUp(links, up, description),
    });
    this.numbers = makeNumbersCard(send, () => this.toggle(null));
    // This selects the server that a shape is built around. Its value "" stands for the leader.
    this.server = html("select", { "aria-label": LINKS.server, title: LINKS.server });
    this.shapes = this.makeShapes();
    this.refreshShapes = shareTabStop(this.shapes, "button");
    this.distances = html("p", { class: "rl-soft rl-distances" });
    const matrix = html(
      "section",
      {},
      this.matrix.node,
      makeLegend(),
      this.numbers.node,
      this.distances,
    );
    root.classList.add("rl-list-panel");
    root.append(html("div", { class: "rl-list-body" }, matrix, this.shapes));
    root.addEventListener("keydown", (event) => {
      if (event.key === "Escape" && this.openDirection) this.toggle(null);
    });
  }

  makeShapes() {
    const buttons = Object.entries(SHAPES).map(([name, { label }]) =>
      button(label, {
        "data-shape": name,
        onclick: () => this.send(this.shapeCommand(/** @type {keyof typeof SHAPES} */ (name))),
      }),
    );
    const group = html(
      "div",
      { class: "rl-row rl-shapes", role: "group", "aria-label": LINKS.shapes },
      ...buttons,
    );
    const serverLabel = html(
      "label",
      { class: "rl-row" },
      html("span", { class: "rl-soft" }, LINKS.around),
      this.server,
    );
    const head = html(
      "div",
      { class: "rl-row rl-head" },
      html("h4", {}, LINKS.shapesTitle),
      serverLabel,
    );
    return html("section", {}, head, group);
  }

  /** @param {keyof typeof SHAPES} name */
  shapeCommand(name) {
    const { servers, leader, healthy_delay_ms } = this.state;
    const chosen = this.server.value || leader || servers[0];
    const actions = SHAPE_ACTIONS[name]({ servers, chosen, healthy_delay_ms });
    return /** @type {const} */ ({ type: "TakeActions", actions, what: shapeText(name, chosen) });
  }

  /** Disables each shape that needs an action which is not offered. */
  updateShapes() {
    for (const node of this.shapes.querySelectorAll("button")) {
      const name = /** @type {keyof typeof SHAPES} */ (node.dataset.shape);
      const reasons = this.shapeCommand(name).actions.map(({ type }) => refusal(this.state, type));
      setAvailability(node, reasons.find(Boolean) ?? "", SHAPES[name].about);
    }
    this.refreshShapes();
  }

  /**
   * Cuts or restores several links as one action.
   * @param {LinkState[]} links
   * @param {boolean} up
   * @param {string} description
   */
  setUp(links, up, description) {
    const actions = links.map(({ source, target }) => ({ type: "SetLink", source, target, up }));
    const what = description[0].toLowerCase() + description.slice(1);
    this.send({ type: "TakeActions", actions, what });
  }

  /**
   * Opens the settings of a direction. Closes them if they are open already, or for null.
   * @param {string | null} name
   */
  toggle(name) {
    const previousDirection = this.openDirection;
    this.openDirection = this.openDirection === name ? null : name;
    this.update(this.state);
    /** @type {HTMLElement | null} */
    const cell = this.matrix.node.querySelector(`[data-matrix="${previousDirection}"]`);
    if (this.openDirection) this.numbers.node.scrollIntoView({ block: "nearest" });
    else cell?.focus();
  }

  /** @param {LinksState} state */
  update(state) {
    this.state = state;
    const links = allLinks(state);
    const linkRefusal = refusal(state, "SetLink");
    this.matrix.update(state.servers, links, this.openDirection);
    if (linkRefusal)
      for (const node of this.matrix.node.querySelectorAll("button"))
        setAvailability(node, linkRefusal, "");
    this.numbers.update(this.openDirection ? links.get(this.openDirection) : undefined);
    this.updateShapes();
    setAttributes(this.distances, {
      text: [LINKS.distance, ...state.distances].join("\n"),
      hidden: state.distances.length === 0,
    });
    setAttributes(this.shapes, { hidden: state.servers.length < 2 });
    reconcile(
      this.server,
      ["", ...state.servers],
      (id) => id,
      (id) => html("option", { value: id }, id),
      (option, id) => {
        if (id) return;
        const text = state.leader ? `${LINKS.leader} (${state.leader})` : LINKS.leader;
        setAttributes(option, { text });
      },
    );
  }
}

/** A card with the settings of one direction. @param {Send} send @param {() => void} close */
function makeNumbersCard(send, close) {
  /** @type {LinkState} */
  let link;
  const title = html("b");
  const toggle = button("", {
    "data-do": "cut-direction",
    onclick: () => sendChange(send, link, { up: !link.up }),
  });
  const closeButton = button(
    "",
    { class: "rl-plain", "aria-label": LINKS.close, title: LINKS.close, onclick: close },
    icon("close"),
  );
  const numbers = makeLinkNumbers(send);
  const fields = numbers.inputs.map(({ label, input }) => html("label", {}, input, label));
  const head = html(
    "div",
    { class: "rl-row" },
    title,
    toggle,
    html("span", { class: "rl-grow" }),
    closeButton,
  );
  const node = html("div", { class: "rl-numbers", role: "group", hidden: true }, head, ...fields);

  /** @param {LinkState | undefined} newLink */
  function update(newLink) {
    setAttributes(node, { hidden: !newLink });
    if (!newLink) return;
    link = newLink;
    const direction = `${link.source} → ${link.target}`;
    setAttributes(node, { "aria-label": direction });
    setAttributes(title, { text: direction });
    setAttributes(toggle, { text: link.up ? LINKS.cut : LINKS.restore });
    numbers.update(link);
  }

  return { node, update };
}

export default defineView("links", (root, send) => new LinksPanel(root, send));
