// The sides of a partition: a shaded area behind each, and a line between them.

import { reconcile, setAttributes, svg } from "../../js/nodes.js";
import { apart, positionOf, round } from "./geometry.js";

/** @import { Point } from "./geometry.js" */
/** @import { Layout } from "./layout.js" */

/** @param {Element} layer @param {string[][]} sides @param {Layout} ring */
export function updateSides(layer, sides, ring) {
  const areas = sides.map((side) => ({
    class: "side",
    d: outline(side, ring),
    "stroke-width": 2 * ring.edge + 8,
  }));
  const divider = { class: "divider", d: dividerOf(ring) };
  /** @type {Record<string, unknown>[]} */
  const paths = sides.length > 1 ? [...areas, divider] : [];
  reconcile(
    layer,
    paths,
    (path) => path.d,
    () => svg("path"),
    setAttributes,
  );
}

/** @param {Point} point */
function pointText({ x, y }) {
  return `${round(x)} ${round(y)}`;
}

/** @param {string[]} side @param {Layout} ring */
function outline(side, ring) {
  const clockwise = [...ring.positions.keys()].filter((id) => side.includes(id));
  return `M${clockwise.map((id) => pointText(positionOf(ring, id))).join("L")}Z`;
}

/**
 * From the middle of all gaps through each of them, to the border of the room.
 * @param {Layout} ring
 */
function dividerOf({ gaps, width, height }) {
  const mean = (/** @type {"x" | "y"} */ axis) =>
    gaps.reduce((sum, gap) => sum + gap[axis], 0) / gaps.length;
  const middle = { x: mean("x"), y: mean("y") };
  const rays = gaps.map((gap) => {
    const [right, down] = [gap.x - middle.x, gap.y - middle.y].map(
      (part) => part / (apart(gap, middle) || 1),
    );
    const toSide = ((right > 0 ? width - middle.x : middle.x) - 4) / Math.abs(right);
    const toEnd = ((down > 0 ? height - middle.y : middle.y) - 4) / Math.abs(down);
    const way = Math.min(toSide, toEnd, width);
    const end = { x: middle.x + right * way, y: middle.y + down * way };
    return `M${pointText(middle)}L${pointText(end)}`;
  });
  return rays.join("");
}
