// The texts of the title above a compared run.

export const RUN_TITLE = {
  about: "Move this run to the left. Commands, timeline and events belong to the left run.",
  select: "Activate",
  alone: "Show one run",
  parts: { logs: "Logs", stores: "kvStore", plot: "Plot" },
};
