// Arrows for transfers of leadership, and the two groups of a joint configuration.

import { html, reconcile, setAttributes, setHidden, svg } from "../../js/nodes.js";
import { ASIDE, degrees, lineEnds, pathBetween, pointOn, translateTo } from "./geometry.js";

/** @import { Layout } from "./layout.js" */

/** Arrows run beside the link, clear of its messages. */
const ARROW_OFFSET = -ASIDE - 7;

/** @param {Element} layer @param {ServerState[]} leaders @param {Layout} ring */
export function updateTransfers(layer, leaders, ring) {
  const transfers = leaders.flatMap(({ id, transfer }) =>
    transfer && ring.positions.has(transfer) ? [{ id, target: transfer }] : [],
  );
  reconcile(
    layer,
    transfers,
    (transfer) => transfer.id,
    () => svg("g", { class: "transfer" }, svg("line"), svg("path", { d: "M-9 -6 2 0 -9 6" })),
    (node, { id, target }) => {
      const path = pathBetween(ring, id, target);
      const end = pointOn(path, 1, ARROW_OFFSET);
      setAttributes(node.children[0], lineEnds(pointOn(path, 0, ARROW_OFFSET), end));
      setAttributes(node.children[1], {
        transform: `${translateTo(end)} rotate(${degrees(path)})`,
      });
    },
  );
}

/**
 * Shows a line for each group of a joint configuration, since each needs its own majority (§6).
 * @param {HTMLElement} node @param {MembershipState} membership
 */
export function updateQuorums(node, membership) {
  setHidden(node, membership.groups.length === 0);
  reconcile(
    node,
    membership.groups,
    (group) => group.name,
    (group) =>
      html(
        "div",
        { class: "rl-quorum" },
        html("b", {}, group.name),
        html("span", { class: "rl-chips" }),
        html("span"),
      ),
    updateQuorum,
  );
}

/** @param {Element} line @param {QuorumState} group */
function updateQuorum(line, group) {
  const [, chips, text] = line.children;
  reconcile(
    chips,
    group.servers,
    (server) => server.id,
    (server) => html("span", {}, server.id),
    (chip, server) => setAttributes(chip, { class: server.counts ? "rl-counts" : null }),
  );
  setAttributes(text, { text: group.tally, class: group.is_met ? null : "rl-unmet" });
  setAttributes(line, { title: `In the ${group.name} configuration, ${group.text}.` });
}
