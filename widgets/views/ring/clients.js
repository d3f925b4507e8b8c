// The clients in the corners. A dotted line joins a waiting one to the server that has its request.

import { reconcile, setAttributes, svg } from "../../js/nodes.js";
import { clientPosition, pathBetween, pointOn, translateTo } from "./geometry.js";
import { CLIENT } from "./layout.js";
import { isAvailable } from "./server_controls.js";

/** @import { Layout } from "./layout.js" */

const LETTERS_THAT_FIT = 8;

/** @param {Element} layer @param {RingState} state @param {Layout} ring */
export function updateClients(layer, state, ring) {
  reconcile(
    layer,
    state.clients.filter(({ status }) => status !== "idle" || isAvailable(state, "Submit")),
    ({ id }) => id,
    makeClient,
    (node, { id, status, label, about, server }) => {
      const [line, box] = node.children;
      setAttributes(node, { class: status });
      setAttributes(line, { d: server && curveTo(ring, id, server) });
      setAttributes(box, { transform: translateTo(clientPosition(ring, id)), "aria-label": about });
      const textLength = label.length > LETTERS_THAT_FIT && CLIENT.width - 4;
      setAttributes(box.children[1], { text: label, textLength });
    },
  );
}

/** @param {ClientState} client */
function makeClient({ id }) {
  const box = svg(
    "g",
    { role: "img", "data-client": id },
    svg("rect", { ...CLIENT, x: -CLIENT.width / 2, y: -CLIENT.height / 2, rx: 4 }),
    svg("text", { y: 4, lengthAdjust: "spacingAndGlyphs" }),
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
    return id !== server && along < end && Math.abs(across) < ring.edge;
  });
  const bend = pointOn(path, 0.3, isBlocked ? side * Math.min(0.9 * end, 3 * ring.edge) : 0);
  const to = pointOn({ ...path, end: end + ring.edge }, 1);
  return `M${from.x} ${from.y}Q${bend.x} ${bend.y} ${to.x} ${to.y}`;
}
