// The texts of the lab as a whole.

export const SPLITTERS = {
  row: "height of the top row",
  column: "width of the left column",
  about: "Drag to resize. Double-click to reset.",
};

export const VIEW_MENU = "Views";

/** The titles of the views' cards. */
export const VIEW_TITLES = {
  ring: "Cluster",
  plot: "Commit index",
  logs: "Logs",
  stores: "kvStore",
};

export const ENLARGE = {
  ring: "Enlarge the cluster",
  plot: "Enlarge the commit plot",
  logs: "Enlarge the logs",
  stores: "Enlarge kvStore",
  restore: "Show the other views",
};

export const LAB = {
  paneClosed: "You have closed the lab's pane. Its run is kept.",
  reopenPane: "Open the lab again",
  waitingForCell: "Your click is waiting for the running cell. Let the cell end, or interrupt it.",
  kernelStopped: "The kernel stopped. Run the cell again for a new lab.",
  kernelSilent:
    "The kernel does not answer. The lab will continue when it does. Check your network. " +
    "If one of your rules never returns, restart the kernel, which loses the run.",
};

/** The button beside a sentence that is too long for its row. */
export const READ_ALL = "Read all";
