// The button that reveals what will happen, and hides it again. A story has it beside Next, and the
// whole lab in its status line.

import { REVEAL } from "../text/controls.js";
import { button, setAttributes } from "./nodes.js";

/** @import { Send } from "./runtime.js" */

export class RevealButton {
  /** @type {boolean | null} */
  isCovered = null;

  /** @param {Send} send */
  constructor(send) {
    this.node = button(REVEAL.reveal, {
      "data-do": "reveal",
      onclick: () => send({ type: "CoverFates", is_covered: !this.isCovered }),
    });
  }

  /** @param {boolean | null} isCovered Null if nothing is to be hidden here. */
  update(isCovered) {
    this.isCovered = isCovered;
    this.node.classList.toggle("rl-main", isCovered === true);
    setAttributes(this.node, {
      hidden: isCovered === null,
      text: isCovered ? REVEAL.reveal : REVEAL.hide,
      title: isCovered ? REVEAL.aboutReveal : REVEAL.aboutHide,
    });
  }
}
