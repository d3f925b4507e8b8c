// The clients. A dotted line joins each to the server that has its request, or that answered it.

import { reconcile, setAttributes, svg } from "../../js/nodes.js";
import { CLIENT, pathBetween, pointOn, positionOf, textWidth, translateTo } from "./geometry.js";
import { isAvailable } from "./server_controls.js";

/** @import { Layout } from "./layout.js" */

/** Those that have sent a command or are cut off, and C1 if a person can use it. @param {RingState} state */
export function shownClients(state) {
  return state.clients.filter(
    ({ id, status, reaches }) =>
      status !== "idle" ||
      reaches.length < state.servers.length ||
      (id === "C1" && isAvailable(state, "Submit")),
  );
}

/** @param {Element} layer @param {RingState} state @param {Layout} ring */
export function updateClients(layer, state, ring) {
  reconcile(
    layer,
    shownClients(state),
    ({ id }) => id,
    makeClient,
    (node, { id, status, labels, about, server, reaches }) => {
      const [line, box] = node.children;
      setAttributes(node, { class: status });
      // Without a partition, it is enough that an answer names its server.
      const hasLine = status === "waiting" || ring.sides.length > 1;
      setAttributes(line, {
        d: hasLine && server && reaches.includes(server) && curveTo(ring, id, server),
      });
      setAttributes(box, { transform: translateTo(positionOf(ring, id)), "aria-label": about });
      const text = labels.find((label) => textWidth(label) <= CLIENT.width - 2) ?? "client";
      setAttributes(box.children[1], { text });
    },
  );
}

/** @param {ClientState} client */
function makeClient({ id }) {
  const box = svg(
    "g",
    { role: "img", "data-client": id },
    svg("rect", { ...CLIENT, x: -CLIENT.width / 2, y: -CLIENT.height / 2, rx: 6 }),
    svg("text", { y: 4 }),
  );
  return svg("g", {}, svg("path"), box);
}

/**
 * It bends towards the middle if that passes a server in between. Behind one, it looks like a link.
 * @param {Layout} ring @param {string} client @param {string} server
 */
export function curveTo(ring, client, server) {
  const path = pathBetween(ring, client, server);
  const { from, unit, end } = path;
  const side = Math.sign(unit.x * (ring.height / 2 - from.y) - unit.y * (ring.width / 2 - from.x));
  const isBlocked = [...ring.positions].some(([id, at]) => {
    const along = (at.x - from.x) * unit.x + (at.y - from.y) * unit.y;
    const across = (at.y - from.y) * unit.x - (at.x - from.x) * unit.y;
    return id !== server && along > 0 && along < end && Math.abs(across) < ring.edge;
  });
  const bend = pointOn(path, 0.3, isBlocked ? side * Math.min(0.9 * end, 3 * ring.edge) : 0);
  const to = pointOn({ ...path, end: end + ring.edge }, 1);
  return `M${from.x} ${from.y}Q${bend.x} ${bend.y} ${to.x} ${to.y}`;
}
