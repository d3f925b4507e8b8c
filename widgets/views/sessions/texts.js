// The texts of the sessions panel.

export const SESSIONS = {
  about:
    "With sessions, every server remembers each client's latest command and its result, " +
    "so a command that arrives twice is applied once (thesis 6.3).",
  /** @param {SessionState} session */
  session: ({ number, sequence_num }) => `session ${number}, latest command ${sequence_num}`,
  /** @param {SessionState} session */
  details: ({ left_ms, differing }) =>
    (left_ms > 0 ? `expires in ${(left_ms / 1000).toFixed(1)} s` : "expired") +
    (differing.length ? `; differs on ${differing.join(", ")}` : ""),
  none: "Sessions appear here while there is a leader that has some.",
  readsAbout:
    "A leader answers a read without a log entry if it is sure that it still leads (thesis 6.4).",
  noReads: "New reads that bypass the log appear here.",
  lease: "rest of the leader's lease",
  leaseAbout:
    "Until its lease ends, the leader answers reads alone. That is safe if clocks are nearly " +
    "equal, and no server is made to time out early (thesis 6.4.1).",
  noLease: "No server has a lease now.",
};
