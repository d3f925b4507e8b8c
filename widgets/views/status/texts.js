// The texts of the status line.

export const STATUS = {
  whyNoLeader: "Why does no server lead with a majority?",
  noLeader: "Why no leader?",
  noMajority: "Why no majority?",
  toNow: "Back to now",
  fullSpeed: "Full speed",
  slowMotion:
    "Your code runs the cluster only as fast as the lab plays, and other cells wait for it. " +
    "Full speed lasts until the cell ends.",
};
