// The texts of the command bar.
//
// A list holds wordings from longest to shortest, and the view shows the first one that fits.

export const FAULTS = {
  crash: "Crash a server, or restart one",
  partition: "Split the network in two",
  healthy: "All links are healthy",
  noLeader: "there is none",
  choose: "Choose the sides …",
  howToChoose: "Click a server to move it across the line.",
  howToPlaceClients: "Click a client to keep it on one side.",
  places: { above: "above the line", below: "below the line", between: "on neither side" },
  split: "Split",
};

export const COMMANDS = {
  client:
    "The client that sends the command. If it is still waiting for an earlier answer, another " +
    "client with the same links and region sends the command, or else the command has to wait.",
  submit: "Send the command (Enter)",
  example: "SET mykey myvalue",
  examples: "Examples",
  /** @param {string[]} names */
  invitations: (names) => {
    const invitation = `Submit a command: ${names.slice(0, -1).join(", ")} or ${names.at(-1)}.`;
    return [`${invitation} Its answer appears here.`, invitation];
  },
  invalid: "This is not a valid command.",
  /** @param {string} client */
  whyWaits: (client) => `Why does\n${client} wait?`,
  through: "The server that gets the command first",
  toLeader: {
    text: "to leader",
    title:
      "The server marked L; if there are two, the one in the later term. Without one, the client guesses.",
  },
  toGuess: {
    text: "client's guess",
    title:
      "The server that the client takes for the leader. It follows redirects, and retries elsewhere.",
  },
  whyWaiting: "What is it waiting for?",
};
