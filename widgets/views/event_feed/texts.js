// The texts of the event feed.

export const EVENTS = {
  list: "events, newest first; arrows select one, Enter goes there",
  why: "Explain this refusal by its rule",
  kind: "Show or hide events of this kind",
  server: "Show only the events of one server",
};
