// The texts of an exported page.

export const PAGE = {
  play: "Play",
  pause: "Pause",
  readOnly: "This is a recorded run: it can't be changed.",
  copied: "Copied.",
  selected: "The text is selected: copy it yourself.",
  tooOld: "This browser is too old for this page: it needs a version from mid-2024 or later.",
};
