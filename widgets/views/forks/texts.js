// The texts of the tree of runs.

export const FORKS = {
  goThere: "Go to the first difference between the two runs",
  about: "Show or delete a run",
  difference: "the first difference between the two runs",
  remove: "Delete…",
};
