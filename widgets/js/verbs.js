// Written by `python -m widgets.js.write_types` from vocabulary/commands.py. Do not edit.
export const VERBS = ["SET", "GET", "DELETE", "APPEND", "CAS"];
