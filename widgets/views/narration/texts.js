// The texts of the narration's buttons.

export const NARRATION = {
  previous: "Previous notable event",
  next: "Next notable event",
  atBeginning: "this is the beginning",
  atEnd: "nothing notable follows",
};
