// The arcs of election timers and leases. They change all the time, and any change of an SVG node
// makes the browser paint the page again. So they have a canvas, below the servers.

import { html } from "../../js/nodes.js";
import { positionOf } from "./geometry.js";
import { beginFrame } from "./message_canvas.js";

/** @import { Size } from "./geometry.js" */
/** @import { Layout } from "./layout.js" */

/** One grey suits both themes. */
export const ARC = { colour: "#8b9198", timerWidth: 2.4, leaseWidth: 1.2 };
const TOP = -Math.PI / 2;

export class TimerArcs {
  constructor() {
    this.node = html("canvas", { class: "rl-arcs" });
    this.context = /** @type {CanvasRenderingContext2D} */ (this.node.getContext("2d"));
  }

  /**
   * An arc is as long as what remains of the election timeout, or of a leader's lease.
   * @param {ServerState[]} servers @param {Layout} ring @param {number} now_ms
   * @param {{ size: Size, density: number }} screen
   */
  draw(servers, ring, now_ms, screen) {
    const { context } = this;
    beginFrame(context, screen);
    context.strokeStyle = ARC.colour;
    for (const { id, timer, lease } of servers) {
      const span = timer ?? lease;
      if (!span) continue;
      const [begin, end] = span;
      const remainingShare = Math.max(0, Math.min(1, (end - now_ms) / (end - begin || 1)));
      const { x, y } = positionOf(ring, id);
      context.lineWidth = timer ? ARC.timerWidth : ARC.leaseWidth;
      context.beginPath();
      context.arc(x, y, ring.edge - ARC.timerWidth / 2, TOP, TOP + 2 * Math.PI * remainingShare);
      context.stroke();
    }
  }
}
