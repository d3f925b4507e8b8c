// The actions that the user can apply to a message, and the other texts of the messages panel.

import { CONTROL_TEXTS } from "./controls.js";

export const DELAY_MS = 50;

/** The texts of each type of action, in the order of their buttons. The ring's menu has the same. */
export const MESSAGE_ACTIONS = {
  ReleaseMessage: CONTROL_TEXTS.release_message,
  HoldMessage: CONTROL_TEXTS.hold_message,
  DropMessage: CONTROL_TEXTS.drop_message,
  DuplicateMessage: CONTROL_TEXTS.duplicate_message,
  DelayMessage: CONTROL_TEXTS.delay_message,
};

export const MESSAGES = {
  list: "messages that have not arrived",
  none: "No message is on its way.",
  pauseFirst: "Pause to catch a message.",
  folded: {
    label: (/** @type {number} */ count) => `${count} folded away`,
    about:
      "Show or hide the messages that are outdated, can't reach their receiver now, " +
      "or repeat a listed one.",
  },
  holdAll: { label: "Hold all", about: "Hold every message that is on its way now." },
  releaseAll: {
    label: "Deliver all held",
    about: "Let all held messages arrive now, in the order in which they were sent.",
  },
  byHand: {
    label: "Deliver by hand",
    about:
      "Let every new message between servers wait here until you deliver it: " +
      "each link takes 100 s.",
  },
  isHeld: "This message is already held.",
  held: "held",
  waits: "waits",
};
