// The texts of the links panel.

export const SHAPES = {
  healed: { label: "All connected", about: "Restore all links (Heal)." },
  isolated: {
    label: "One alone",
    about:
      "Cut this server off from all others. With check-quorum, " +
      "a leader without a majority steps down (thesis 6.2).",
  },
  minority: {
    label: "Minority",
    about:
      "Put this server on the smaller side. Only a side with a majority of the voters " +
      "can elect a leader and commit (§5.2).",
  },
  one_way: {
    label: "One-way",
    about: "This server can send, but receives nothing from the other servers.",
  },
  ring: {
    label: "Circle",
    about: "Each server reaches only its two neighbours. Can one of them win a majority of votes?",
  },
  star: {
    label: "Star",
    about: "All links lead to this server; the others can't reach each other.",
  },
  bridge: {
    label: "Bridge",
    about: "Two halves that can't reach each other, and this server, which reaches both.",
  },
  slow: {
    label: "Slow server",
    about: "This server's links get ten times the usual latency and jitter.",
  },
  flapping: {
    label: "Flapping link",
    about:
      "Cut the link from this server to the next one for 100 ms, restore it for 100 ms, " +
      "five times.",
  },
};

export const LINKS = {
  matrix: "links between servers",
  legend: "Rows send, columns receive.",
  signs: { up: "·", cut: "/", faulty: "~" },
  distance: "Distance adds to a link's delay.",
  shapesTitle: "Shapes",
  open: "Click to change it.",
  shapes: "shapes of the network",
  around: "around",
  server: "the server in the centre of a shape",
  leader: "the leader",
  cut: "Cut it",
  restore: "Restore it",
  close: "Close the numbers",
};

/** @param {keyof typeof SHAPES} name @param {string} server */
export function shapeText(name, server) {
  return name === "healed"
    ? "heal all links"
    : `arrange the links as “${SHAPES[name].label}” around ${server}`;
}

/** @param {string} server @param {boolean} isCut */
export function sendingText(server, isCut) {
  return isCut
    ? `Let ${server} send again`
    : `Cut everything that ${server} sends to other servers`;
}

/** @param {string} server @param {boolean} isCut */
export function hearingText(server, isCut) {
  return isCut ? `Let ${server} hear again` : `Cut everything that other servers send to ${server}`;
}
