// The texts of the playback bar and its menus.

export const PLAYBACK = {
  save: "Write the run to files beside this notebook",
  play: "Play",
  pause: "Pause time",
  pauseFirst: "pause first: then one event at a time",
  recordingEnds: "the recording ends here",
  atBeginning: "this is the beginning",
  forward: "Go to the next event (→)",
  back: "Go back by one event (←)",
  more: "Recipes, fork, share, workload, faults and keys",
  maximise: "Maximise",
  maximiseAbout: "Fill the window. Escape returns.",
  realTime: "Live servers run in real time. Go to an earlier moment to choose a speed",
  speedTitle: "How much simulated time passes in one second",
  undo: (/** @type {string} */ action) => `Take back: ${action} (z)`,
  settings: (/** @type {string} */ settings) => `Unlike the paper's Raft: ${settings}`,
  liveUndo: "what live servers have done can't be taken back",
  nothingToUndo: "There is nothing to take back",
  fork: "Start a second run from this moment; this one does not change",
  load: "Clients write and read by themselves: commands per simulated second",
  faults: "Faults come and go by themselves, one at a time, in simulated time",
  readOnly: "a recording takes no actions; fork it first",
};

export const RECIPES = {
  title: "Start from a situation worth watching",
  note: "what to watch",
  close: "Close this note",
};

export const SCRUBBER = {
  zoomIn: {
    "aria-label": "Scrubber: zoom in",
    title: "Scrubber: zoom in, to reach each moment (+)",
  },
  zoomOut: { "aria-label": "Scrubber: zoom out", title: "Scrubber: zoom out (−)" },
};

export const HELP = {
  name: "Keyboard shortcuts and shapes",
  shapes: [
    { label: "colour", about: "the term, the same everywhere" },
    { label: "dashed", about: "log entry: not known to be committed" },
    { label: "●", about: "log entry: the leader counts this copy" },
    { label: "*", about: "log entry: not synced" },
    { label: "▬", about: "on the scrubber: a term, pale while no leader has a majority" },
    { label: "▼", about: "on the scrubber: a fault" },
    { label: "◆", about: "on the scrubber: an invariant is violated" },
  ],
};

export const SHARE = {
  link: "A link that opens the run at this moment",
  fragment: "The end of a link that opens the run at this moment",
  code: "Python that repeats the run up to this moment",
  test:
    "A pytest function that also asserts who leads, what is committed, " +
    "and what clients were told",
  title: "Share the run: as a link, as code or as a test",
  copied: "Copied. Run it in a notebook to repeat the run.",
  copiedLink: "Copied. The link opens the run at this moment.",
  copiedFragment:
    "Copied the end of a link. Put it after the address of the lab's page on a site, " +
    "or give it to Cluster.from_url.",
  refused: "The browser did not let the page copy. Copy the text below yourself.",
  caption: "A caption for the link, such as a task (optional)",
};
