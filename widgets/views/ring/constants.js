// Written by `make tidy` from constants.py. Do not edit.

/** @type {Record<string, string>} */
export const MEMBER_NOTES = {"voter": "", "learner": "learner", "outsider": "not a member"};
export const PAUSED_NOTE = "paused";
export const CAN_WIN = "can win";
export const CANNOT_WIN = "can't win";
