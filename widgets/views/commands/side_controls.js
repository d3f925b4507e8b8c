// The controls of "Choose the sides". A server is above or below the line. A client may also stay
// between the sides, and then the partition does not name it.

import { button, html, setAttributes } from "../../js/nodes.js";
import { FAULTS } from "./texts.js";

/** @typedef {keyof typeof FAULTS.places} Place */

/** The places in the current partition, whose first side is above. @param {CommandBarState} state */
function currentPlaces({ servers, sides, reachable_servers }) {
  /** @type {Record<string, Place>} */
  const places = {};
  for (const { id } of servers) places[id] = sides[0].includes(id) ? "above" : "below";
  for (const [client, ids] of Object.entries(reachable_servers)) {
    const reachablePlaces = new Set(ids.map((id) => places[id]));
    const isOnOneSide = sides.length > 1 && reachablePlaces.size === 1;
    places[client] = isOnOneSide ? places[ids[0]] : "between";
  }
  return places;
}

/** @param {Place} place @param {boolean} isClient @returns {Place} */
function nextPlace(place, isClient) {
  if (place === "below") return "above";
  return place === "above" && isClient ? "between" : "below";
}

/** @param {CommandBarState} state @param {(groups: string[][]) => void} onSplit */
export function sideControls(state, onSplit) {
  const places = currentPlaces(state);
  const ids = Object.keys(places);
  const group = (/** @type {Place} */ place) => ids.filter((id) => places[id] === place);
  const buttons = ids.map(makeButton);
  const split = button(FAULTS.split, {
    class: "rl-main",
    onclick: () => onSplit([group("below"), group("above")]),
  });

  /** @param {string} id */
  function makeButton(id) {
    const isClient = state.clients.includes(id);
    const move = () => {
      places[id] = nextPlace(places[id], isClient);
      draw();
    };
    return button(id, { value: id, "data-is-client": isClient, onclick: move });
  }

  function draw() {
    for (const node of buttons) {
      const place = places[node.value];
      const label = `${node.value}, ${FAULTS.places[place]}`;
      setAttributes(node, { "data-side": place, "aria-label": label });
    }
    const serverPlaces = new Set(state.servers.map(({ id }) => places[id]));
    split.disabled = serverPlaces.size < 2;
  }

  draw();
  return [
    html("div", {}, FAULTS.howToChoose),
    html("div", {}, FAULTS.howToPlaceClients),
    html("div", { class: "rl-sides" }, ...buttons),
    split,
  ];
}
