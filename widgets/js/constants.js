// Written by `make tidy` from constants.py. Do not edit.

export const BY_HAND_MS = 100000.0;
export const FRAMES_PER_CONFIRMATION = 3;
export const LONGEST_CAPTION = 500;
export const PANE_TITLE = "Raft lab";
export const TERM_COLOURS = 12;
