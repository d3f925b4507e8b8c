// The texts of the tree of runs.

export const FORKS = {
  about: "Show or delete a run",
  difference: "the first difference between the two runs",
  remove: "Delete this run and its forks",
};
