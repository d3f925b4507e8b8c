// Every key that works in the lab, as "?" lists them. Only the keys of LAB_KEYS are offered to the
// views.

/**
 * @typedef {object} KeyHelp
 * @property {string[]} keys The keys, as a keyboard event names them.
 * @property {string} label
 * @property {string} about
 * @property {boolean} [acts] Whether the key changes the run, which an exported page can't do.
 */

/** Keys that work wherever the focus is in the lab. @type {KeyHelp[]} */
export const SHORTCUTS = [
  { keys: [" "], label: "Space", about: "play, or pause time" },
  { keys: ["ArrowLeft", "ArrowRight"], label: "← →", about: "one event back or forward" },
  { keys: [..."123456789"], label: "1–9", about: "select a server" },
  { keys: ["c"], label: "c", about: "crash the selected servers", acts: true },
  { keys: ["r"], label: "r", about: "restart them", acts: true },
  { keys: ["p"], label: "p", about: "pause or resume them", acts: true },
  { keys: ["t"], label: "t", about: "end their election timeout now", acts: true },
  { keys: ["i"], label: "i", about: "isolate them from all other servers", acts: true },
  { keys: ["s"], label: "s", about: "make them take a snapshot", acts: true },
  { keys: ["l"], label: "l", about: "make the selected server the leader", acts: true },
  { keys: ["h"], label: "h", about: "heal: restore all links", acts: true },
  { keys: ["a"], label: "a", about: "add a server", acts: true },
  { keys: ["m"], label: "m", about: "more controls: membership, clocks, disks", acts: true },
  { keys: ["z"], label: "z", about: "undo: take back the latest action", acts: true },
  { keys: ["?"], label: "?", about: "this list" },
];

/** Keys of a single control, which work while it has the focus. @type {Omit<KeyHelp, "keys">[]} */
export const CONTROL_KEYS = [
  { label: "Tab", about: "to the next control; Enter or Space uses it" },
  { label: "← → ↑ ↓", about: "from server to server, or from button to button" },
  { label: "↓", about: "in the command field: examples of all commands", acts: true },
  { label: "Home End", about: "on the scrubber: to the beginning or the end" },
  { label: "Page ↑ ↓", about: "on the scrubber: to the next or previous notable event" },
  { label: "+ − 0", about: "on the scrubber and on the timeline: zoom in, zoom out, show all" },
  { label: "Enter", about: "on a line between the views: reset it; the arrows move it" },
  { label: "Esc", about: "close what is open" },
];

export const LAB_KEYS = new Set(SHORTCUTS.flatMap(({ keys }) => keys));
