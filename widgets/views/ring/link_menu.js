// The menu of the selected link. It cuts or restores the link, and sets each direction's loss and
// delay.

import { button, html, setAttributes } from "../../js/nodes.js";
import { makeLinkNumbers, sendChange } from "../links/link_numbers.js";
import { LINKS } from "../links/texts.js";
import { LINK_MENU } from "./menu_texts.js";

/** @import { Send } from "../../js/runtime.js" */
/** @import { LinkPair } from "./links.js" */

const SETTING_COUNT = 3; // Only the loss and the two delays. The links panel has all settings.

/** @param {Send} send @param {() => void} close */
export function makeLinkMenu(send, close) {
  /** @type {LinkState[]} */
  let links = [];
  const setBoth = (/** @type {boolean} */ up) => () => {
    const actions = links.map(({ source, target }) => ({ type: "SetLink", source, target, up }));
    // Send one command, so that one Undo reverts both directions.
    send({ type: "TakeActions", actions, what: LINK_MENU.done(links[0], up) });
    close();
  };
  const cut = button(LINK_MENU.cut, {
    "data-do": "cut",
    "aria-description": LINK_MENU.aboutCut,
    onclick: setBoth(false),
  });
  const restore = button(LINK_MENU.restore, {
    "data-do": "restore",
    "aria-description": LINK_MENU.aboutRestore,
    onclick: setBoth(true),
  });
  const directions = [makeDirection(send), makeDirection(send)];
  const labels = directions[0].numbers.inputs.slice(0, SETTING_COUNT).map((input) => input.label);
  const rows = labels.map((label, place) => {
    const cells = directions.map(({ numbers }) => html("td", {}, numbers.inputs[place].input));
    return html("tr", {}, html("th", { scope: "row", class: "rl-soft" }, label), ...cells);
  });
  const names = html(
    "tr",
    {},
    html("td"),
    ...directions.map(({ name }) => html("th", { scope: "col" }, name)),
  );
  const toggles = html(
    "tr",
    {},
    html("td"),
    ...directions.map(({ toggle }) => html("td", {}, toggle)),
  );
  const distance = html("div", { class: "rl-soft" }, LINKS.distance);
  const node = html(
    "div",
    { class: "rl-wide" },
    html("div", { class: "rl-row rl-buttons" }, cut, restore),
    html("table", {}, names, toggles, ...rows),
    distance,
  );

  /** @param {LinkPair} pair @param {ServerState[]} servers */
  function update({ there, back }, servers) {
    const [one, other] = servers.filter(({ id }) => id === there.source || id === there.target);
    setAttributes(distance, { hidden: one.region === other.region });
    links = [there, back];
    setAttributes(cut, { hidden: links.every((link) => !link.up) });
    setAttributes(restore, { hidden: links.every((link) => link.up) });
    directions.forEach((direction, place) => direction.update(links[place]));
  }

  return { node, update };
}

/**
 * The controls for one direction of the link, which form a column of the menu's table.
 * @param {Send} send
 */
function makeDirection(send) {
  /** @type {LinkState} */
  let link;
  const name = html("span");
  const toggle = button("", { onclick: () => sendChange(send, link, { up: !link.up }) });
  const numbers = makeLinkNumbers(send);

  /** @param {LinkState} newLink */
  function update(newLink) {
    link = newLink;
    const direction = `${link.source} → ${link.target}`;
    const verb = link.up ? LINK_MENU.cutOne : LINK_MENU.restoreOne;
    setAttributes(name, { text: direction });
    setAttributes(toggle, { text: verb, "aria-label": `${verb} ${direction}` });
    numbers.update(link);
  }

  return { name, toggle, numbers, update };
}
