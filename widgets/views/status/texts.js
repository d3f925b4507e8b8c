// The texts of the status line.

export const STATUS = {
  whyNoLeader: "Why does no server lead with a majority?",
  toNow: "Back to now",
};
