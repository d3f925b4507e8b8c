// The texts of a story's caption.

/** A story is a guided tour of a run, in steps with captions. */
export const STORY = {
  back: "Back",
  next: "Next",
  leave: "Open the whole lab",
  leaveForReplay: "Open the replay",
  resume: "Back to the story",
  /** @param {number} step @param {number} steps */
  count: (step, steps) => `${step} of ${steps}`,
  /** @param {number} step @param {number} steps */
  place: (step, steps) => `Step ${step} of ${steps}.`,
};
