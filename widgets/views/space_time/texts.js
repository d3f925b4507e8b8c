// The texts of the space-time panel.

export const SPACE_TIME = {
  diagram: "messages between servers over time; arrows select one, Enter goes to its moment",
  hint:
    "Colour: term. Point at a message or an event: " +
    "thick lines led to it, coloured ones follow from it.",
  clients: "clients",
  lost: "lost",
  held: "held",
  inFlight: "in flight",
};
