// The texts of the checks panel.

export const CHECKS = {
  hint: "A tick: holds so far. A dash: not exercised yet. Click one to read it.",
  comparedColumns: ["What differs", "Yours", "Raft's"],
  givenColumns: ["It was given", "Value"],
};
